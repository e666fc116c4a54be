{{- include "hypersync.defaults" . -}}
{{- if .Values.endpointSlices }}
{{- $name := include "hypersync.name" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "hypersync.metadata" (dict "root" . "name" $name) }}
rules:
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "hypersync.metadata" (dict "root" . "name" $name) }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ quote $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ include "hypersync.account" . | quote }} }
{{- end }}
