apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name | quote }}
  labels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
