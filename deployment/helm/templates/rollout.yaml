{{- include "hypersync.defaults" . -}}
{{- if .Values.rollout.job }}
{{- $name := print (include "hypersync.name" .) "-rollout" }}
# Creates and renews the identities, changes the members, migrates, replaces outdated pods, expands volumes, and sets
# the disruption budget.
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "hypersync.metadata" (dict "root" . "name" $name "app" "hypersync-controller" "annotations" (dict "hypersync/change" (include "hypersync.change" .))) }}
spec:
  replicas: 1
  # The old pod stays until the new one runs, so that a bad image does not leave the cluster without one.
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
  # Helm, Argo CD and the Job report a pod that is not ready by then. An autoscaler may need minutes for its machine.
  progressDeadlineSeconds: 240
  selector:
    matchLabels: {{ include "hypersync.selector" (list . "hypersync-controller") }}
  template:
    metadata: {{- include "hypersync.metadata" (dict "root" . "app" "hypersync-controller" "annotations" (dict "hypersync/scripts" (include "hypersync.controllerDigest" .))) }}
    spec:
      {{- include "hypersync.rolloutPod" (list . "main.mjs" $name) | nindent 6 }}
          ports: [{ name: probes, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /readyz, port: probes }, periodSeconds: 3, timeoutSeconds: 5, failureThreshold: 10 }
          livenessProbe: { httpGet: { path: /livez, port: probes }, periodSeconds: 30, timeoutSeconds: 10, failureThreshold: 4 }
      volumes:
        - name: chart
          projected:
            sources:
              {{- range $path, $_ := .Files.Glob "generated/controller/*" }}
              - configMap: { name: {{ include "hypersync.controllerMap" (list $ $path) }} }
              {{- end }}
---
# Changes nothing. It ends when the rollout does, so that Helm and Argo CD can wait for that.
apiVersion: batch/v1
kind: Job
metadata: {{- include "hypersync.metadata" (dict "root" . "name" (include "hypersync.job" .) "app" "hypersync-rollout") }}
spec:
  backoffLimit: 2
  podFailurePolicy:
    rules:
      # The rollout is blocked, and the pod's last line says why.
      - { action: FailJob, onExitCodes: { operator: In, values: [69] } }
      - { action: Ignore, onPodConditions: [{ type: DisruptionTarget, status: "True" }] }
  template:
    # A service mesh's sidecar would keep the Job running. The Job talks only to the Kubernetes API, and needs none.
    {{- $labels := dict "sidecar.istio.io/inject" "false" "kuma.io/sidecar-injection" "disabled" }}
    {{- $annotations := dict "linkerd.io/inject" "disabled" "consul.hashicorp.com/connect-inject" "false" }}
    metadata: {{- include "hypersync.metadata" (dict "root" . "app" "hypersync-rollout" "labels" $labels "annotations" $annotations) }}
    spec:
      restartPolicy: Never
      {{- include "hypersync.rolloutPod" (list . "wait.mjs" (include "hypersync.account" .)) | nindent 6 }}
      volumes:
        - { name: chart, configMap: { name: {{ $name }} } }
{{- end }}
