{{/*
Adds the defaults that are missing after helm upgrade --reuse-values from a chart that did not have these values. A
template cannot read values.yaml, so those that are not empty are repeated here.
*/}}
{{- define "hypersync.defaults" -}}
{{- include "hypersync.dropNulls" .Values }}
{{- range $key, $default := include "hypersync.laterValues" . | fromYaml }}
{{- $given := get $.Values $key }}
{{- if not (hasKey $.Values $key) }}
{{- $_ := set $.Values $key $default }}
{{- else if and (kindIs "map" $default) (not (has $key (list "clients" "podSecurityContext" "securityContext"))) }}
{{- range $field, $value := $default }}{{ if not (hasKey $given $field) }}{{ $_ := set $given $field $value }}{{ end }}{{ end }}
{{- end }}
{{- end }}
{{- $_ := merge .Values.certManager.issuer (dict "kind" "Issuer" "group" "cert-manager.io") }}
{{- end }}

{{/* Helm drops a null only if the key has a default. */}}
{{- define "hypersync.dropNulls" -}}
{{- range $key, $value := . }}
{{- if kindIs "invalid" $value }}{{ $_ := unset $ $key }}{{ else if kindIs "map" $value }}{{ include "hypersync.dropNulls" $value }}{{ end }}
{{- end }}
{{- end }}

{{- define "hypersync.laterValues" -}}
install: {}
etcd: {}
prometheusRule: {}
grafanaDashboard: {}
serviceAccount: {}
clients: { admin: admin }
certificates: { lifetime: 365d, dnsNames: [] }
certManager: { issuer: {}, uri: true, duration: 2160h, clusterDomain: cluster.local }
rollout:
  job: true
  allowDowntime: false
  minReadySeconds: 5
  resources: { requests: { cpu: 10m, memory: 96Mi }, limits: { cpu: 500m, memory: 192Mi } }
backups:
  every: 1d
  keep: 7
  resources: { requests: { cpu: 10m, memory: 32Mi }, limits: { cpu: "1", memory: 512Mi } }
restore: { args: [--exact] }
service: { enabled: true, type: ClusterIP }
podMonitor: { interval: 30s }
networkPolicy: { clients: [{ podSelector: {} }] }
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
terminationGracePeriodSeconds: 300
{{- end }}
