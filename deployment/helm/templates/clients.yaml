{{- include "hypersync.defaults" . -}}
{{- include "hypersync.clientChecks" . -}}
{{- include "hypersync.ownerChecks" . -}}
{{- $name := include "hypersync.name" . }}
{{- range $client, $details := include "hypersync.ownClients" . | fromJson }}
{{- /* No other part of the name has a dot, so releases in different namespaces never get the same name. */}}
{{- $copy := printf "%s-client-%s.%s" $name $client $.Release.Namespace }}
{{- $metadata := dict "root" $ "name" $copy "app" "hypersync-client" }}
{{- $installed := include "hypersync.installedSettings" $ | fromJson | dig "secrets" "clients" $client "namespaces" list }}
{{- range $namespace := $details.namespaces }}
{{- /* A namespace that has been deleted since must not fail the upgrade. A new entry that does not exist does fail it. */}}
{{- if or (not (has $namespace $installed)) (eq (lookup "v1" "Namespace" "" $namespace | dig "status" "phase" "") "Active") }}
---
# The rollout fills this copy of the client's Secret. The chart declares no data, so that upgrades keep it.
apiVersion: v1
kind: Secret
metadata: {{- include "hypersync.metadata" (merge (pick $details "labels" "annotations") $metadata) }}
  namespace: {{ quote $namespace }}
---
# It may not create the Secret, because one of another type could obtain the token of any account there.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "hypersync.metadata" $metadata }}
  namespace: {{ quote $namespace }}
rules:
  - { apiGroups: [""], resources: [secrets], resourceNames: [{{ $copy }}], verbs: [get, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "hypersync.metadata" $metadata }}
  namespace: {{ quote $namespace }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $copy }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-rollout, namespace: {{ quote $.Release.Namespace }} }
{{- end }}
{{- end }}
{{- end }}
