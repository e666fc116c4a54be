{{- include "hypersync.defaults" . -}}
{{- $name := include "hypersync.name" . }}
{{- $account := include "hypersync.account" . }}
{{- $metadata := include "hypersync.metadata" (dict "root" . "name" (print $name "-member")) }}
{{- if and (or .Values.rollout.job .Values.endpointSlices) (not .Values.serviceAccount.name) }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "hypersync.metadata" (dict "root" . "name" $account "annotations" .Values.serviceAccount.annotations) }}
{{- end }}
{{- if .Values.rollout.job }}
---
# The members can change nothing, and read no Secret.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata }}
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ quote $name }}], verbs: [get] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-cluster], verbs: [get] }
  - { apiGroups: [apps], resources: [deployments], resourceNames: [{{ $name }}-rollout], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-member }
subjects:
  - { kind: ServiceAccount, name: {{ quote $account }} }
{{- $metadata = include "hypersync.metadata" (dict "root" . "name" (print $name "-rollout") "app" "hypersync-rollout") }}
{{- $pods := list }}
{{- $claims := list }}
{{- $read := list .Values.identitiesSecret (include "hypersync.licenseSecret" .) | compact }}
{{- /* There are more pods than replicas while the cluster shrinks, and after kubectl scale. */}}
{{- range until (mul 2 .Values.replicas | max 32 | int) }}
{{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- $claims = concat $claims (list (printf "data-%s-%d" $name .) (printf "installation-%s-%d" $name .)) }}
{{- if $.Values.certManager.issuer.name }}{{ $read = append $read (printf "%s-%d-tls" $name .) }}{{ end }}
{{- end }}
{{- $generated := list (print $name "-authority") (print $name "-members") }}
{{- range $client, $_ := include "hypersync.clients" . | fromJson }}{{ $generated = append $generated (print $name "-client-" $client) }}{{ end }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata }}
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ quote $name }}], verbs: [get, patch] }
  - { apiGroups: [apps], resources: [deployments], resourceNames: [{{ $name }}-rollout], verbs: [get] }
  - { apiGroups: [policy], resources: [poddisruptionbudgets], resourceNames: [{{ quote $name }}], verbs: [get, patch] }
  - { apiGroups: [batch], resources: [jobs], resourceNames: [{{ include "hypersync.job" . }}], verbs: [get, delete] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-cluster, {{ $name }}-releases], verbs: [get, create, patch] }
  - { apiGroups: [""], resources: [secrets], resourceNames: {{ toJson $read }}, verbs: [get] }
  {{- if include "hypersync.mayGenerate" . }}
  - { apiGroups: [""], resources: [secrets], resourceNames: {{ toJson $generated }}, verbs: [get, create, patch] }
  {{- end }}
  - { apiGroups: [""], resources: [pods, persistentvolumeclaims], verbs: [list] }
  - { apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: {{ toJson $claims }}, verbs: [patch] }
  - { apiGroups: [""], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [patch, delete] }
  - { apiGroups: [""], resources: [pods/eviction], resourceNames: {{ toJson $pods }}, verbs: [create] }
  - { apiGroups: [""], resources: [events], verbs: [create, list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-rollout }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-rollout }
{{- end }}
