{{- if .Values.endpointSlices }}
# The pods' service account may only list and watch the EndpointSlices of this namespace.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name | quote }}
  labels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Release.Name | quote }}
  labels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
rules:
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Name | quote }}
  labels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name | quote }} }
subjects:
  - { kind: ServiceAccount, name: {{ .Release.Name | quote }}, namespace: {{ .Release.Namespace | quote }} }
{{- end }}
