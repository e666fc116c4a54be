{{- include "hypersync.defaults" . -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name | quote }}
  labels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
spec:
  # The quorum of one or two members depends on each of them.
  maxUnavailable: {{ ternary 1 0 (or (gt (int .Values.replicas) 2) .Values.rollout.allowDowntime) }}
  selector:
    matchLabels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
