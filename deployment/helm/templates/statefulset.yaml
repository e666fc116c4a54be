{{- include "hypersync.defaults" . -}}
{{- $release := .Values.release | default "" }}
{{- if not (kindIs "string" $release) }}{{ $release = $release | int64 | toString }}{{ end }}
{{- $channel := .Values.channel | default "" }}
{{- $entry := printf "revision-%d-%s" (int64 .Values.revision) (list .Values.tier $release $channel | toJson | sha256sum | trunc 8) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name | quote }}
  labels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.replicas }}
  # Start pods in parallel, because none is ready without a quorum.
  podManagementPolicy: Parallel
  # With that policy, a RollingUpdate deletes a ready pod even while another is down. rollout.yaml replaces pods instead.
  {{- if include "hypersync.convertsStrategy" . }}
  updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: {{ .Values.replicas }} } }
  {{- else }}
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  {{- end }}
  selector:
    matchLabels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
  template:
    metadata:
      annotations: { kubectl.kubernetes.io/default-container: node }
      labels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
    spec:
      automountServiceAccountToken: {{ .Values.endpointSlices }}
      {{- if .Values.endpointSlices }}
      serviceAccountName: {{ .Release.Name | quote }}
      {{- end }}
      {{- if .Values.image.pullSecret }}
      imagePullSecrets: [{ name: {{ .Values.image.pullSecret | quote }} }]
      {{- end }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
      initContainers:
        # Copies this pod's keys out of the shared Secret, so the node container never sees other nodes' keys.
        - name: identity
          {{- include "hypersync.copyIdentity" (list . "") | nindent 10 }}
        - name: install
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [hypersync-install]
          env:
            - { name: HYPERSYNC_TIER, value: {{ .Values.tier | quote }} }
            - { name: HYPERSYNC_REVISION, value: {{ .Values.revision | int64 | quote }} }
            - { name: HYPERSYNC_RELEASE, value: {{ $release | quote }} }
            - { name: HYPERSYNC_CHANNEL, value: {{ $channel | quote }} }
            - name: HYPERSYNC_REVISION_RELEASE
              valueFrom: { configMapKeyRef: { name: "{{ .Release.Name }}-releases", key: {{ $entry }}, optional: true } }
            # The rollout reads the release from the container's termination message.
            - { name: HYPERSYNC_RELEASE_FILE, value: /dev/termination-log }
            - { name: HYPERSYNC_ALLOW_LOSS, value: {{ .Values.allowLoss | quote }} }
            {{- if .Values.licenseSecret }}
            - { name: HYPERSYNC_LICENSE, value: /license/license.jwt }
            {{- end }}
          # A ResourceQuota requires these on every container. Init containers run in sequence, so they add nothing.
          resources: &needed
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext: &confined
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: installation, mountPath: /var/lib/hypersync }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.licenseSecret }}
            - { name: license, mountPath: /license, readOnly: true }
            {{- end }}
      containers:
        - name: node
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [hypersync, serve]
          env:
            # The kubelet probes from outside the pod. Listening on a non-loopback address requires API tokens.
            - { name: CONSENSUS_API_ADDRESS, value: "[::]:8443" }
            - { name: CONSENSUS_API_TOKENS, value: /etc/hypersync/api.tokens }
            {{- if .Values.endpointSlices }}
            - { name: CONSENSUS_DISCOVERY, value: "kubernetes:{{ .Release.Name }}-peers" }
            {{- end }}
          ports:
            - { name: peers, containerPort: 7000 }
            - { name: clients, containerPort: 7100 }
            - { name: api, containerPort: 8443 }
          # Allows 30 minutes, because a node that joins a running cluster waits until it is added as a member.
          startupProbe:
            httpGet: { path: /startupz, port: api, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: { path: /livez, port: api, scheme: HTTPS }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: api, scheme: HTTPS }
            periodSeconds: 5
            timeoutSeconds: 5
          resources: *needed
          securityContext: *confined
          volumeMounts:
            - { name: installation, mountPath: /var/lib/hypersync, readOnly: true }
            - { name: data, mountPath: /var/lib/hypersync-node }
            - { name: identity, mountPath: /etc/hypersync, readOnly: true }
            - { name: tmp, mountPath: /tmp }
        # Copies renewed certificates and changed tokens. The node notices them and reloads.
        - name: identity-refresh
          {{- include "hypersync.copyIdentity" (list . "5") | nindent 10 }}
      volumes:
        # defaultMode 288 is octal 0440.
        - { name: identity, emptyDir: { medium: Memory } }
        - { name: tmp, emptyDir: {} }
        - { name: identities, secret: { secretName: {{ .Values.identitiesSecret | quote }}, defaultMode: 288 } }
        {{- if .Values.certManager.issuer.name }}
        - name: certificates
          projected:
            defaultMode: 288
            # The Secrets are optional, so that a pod does not depend on the certificates of the others.
            sources:
              {{- range until (int .Values.replicas) }}
              {{- $pod := printf "%s-%d" $.Release.Name . }}
              - secret:
                  name: {{ $pod }}-tls
                  optional: true
                  items:
                    - { key: tls.crt, path: {{ $pod }}.node.crt }
                    - { key: tls.key, path: {{ $pod }}.node.key }
                    - { key: ca.crt, path: {{ $pod }}.ca.crt }
              {{- end }}
        {{- end }}
        {{- if .Values.licenseSecret }}
        - { name: license, secret: { secretName: {{ .Values.licenseSecret | quote }}, defaultMode: 288 } }
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: installation }
      spec:
        accessModes: [ReadWriteOnce]
        {{- if .Values.storage.className }}
        storageClassName: {{ .Values.storage.className | quote }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.installation }} } }
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- if .Values.storage.className }}
        storageClassName: {{ .Values.storage.className | quote }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.data }} } }
