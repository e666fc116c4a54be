{{/*
Adds the defaults that are missing after helm upgrade --reuse-values from a chart that did not have these values. A
template cannot read values.yaml, so generated/defaults.json is a copy of it.
*/}}
{{- define "hypersync.defaults" -}}
{{- include "hypersync.dropNulls" .Values }}
{{- $defaults := .Files.Get "generated/defaults.json" | fromJson }}
{{- range $key, $default := $defaults }}
{{- $given := get $.Values $key }}
{{- if not (hasKey $.Values $key) }}
{{- $_ := set $.Values $key $default }}
{{- else if and (kindIs "map" $default) (not (has $key (list "clients" "resources" "podSecurityContext" "securityContext"))) }}
{{- range $field, $value := $default }}{{ if not (hasKey $given $field) }}{{ $_ := set $given $field $value }}{{ end }}{{ end }}
{{- end }}
{{- end }}
{{- $_ := merge .Values.certManager.issuer $defaults.certManager.issuer }}
{{- end }}

{{/* Helm drops a null only if the key has a default. */}}
{{- define "hypersync.dropNulls" -}}
{{- range $key, $value := . }}
{{- if kindIs "invalid" $value }}{{ $_ := unset $ $key }}{{ else if kindIs "map" $value }}{{ include "hypersync.dropNulls" $value }}{{ end }}
{{- end }}
{{- end }}
