{{- $args := list "serve" "--tree" .Values.tree "--host" "0.0.0.0" "--behind-proxy" "--usage-metrics" "0.0.0.0:9873" -}}
{{- with .Values.origin }}{{ $args = concat $args (list "--origin" .) }}{{ end -}}
{{- range .Values.rateLimits }}{{ $args = concat $args (list "--rate-limit" (toString .)) }}{{ end -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{ include "registry.labels" . }}
spec:
  replicas: {{ int .Values.replicas }}
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  selector:
    matchLabels: {{ include "registry.labels" . }}
  template:
    metadata:
      labels: {{ merge (include "registry.labels" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
    spec:
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{- /* The platform mounts a token of its own for an identity, so the pods need none for the API server. */}}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with .Values.image.pullSecret }}
      imagePullSecrets: [{ name: {{ quote . }} }]
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ include "registry.labels" . }}
      containers:
        - name: registry
          image: {{ include "registry.image" . | quote }}
          {{- /* Kubernetes expands $(NAME) in arguments, which could copy a credential into a public URL. */}}
          args: {{ concat $args .Values.extraArgs | toJson | replace "$" "$$" }}
          envFrom:
            - secretRef: { name: {{ quote .Values.storeSecret }} }
          ports:
            - { name: http, containerPort: 4873 }
            - { name: usage, containerPort: 9873 }
          startupProbe: { httpGet: { path: /-/health, port: http }, periodSeconds: 2, failureThreshold: 60 }
          readinessProbe: { httpGet: { path: /-/health, port: http }, periodSeconds: 5, timeoutSeconds: 3 }
          lifecycle:
            # Requests keep arriving until the pod has been removed from the Service everywhere.
            preStop: { exec: { command: [sleep, "5"] } }
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: [{ name: tmp, mountPath: /tmp }]
      volumes: [{ name: tmp, emptyDir: {} }]
