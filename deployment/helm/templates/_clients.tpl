{{/* The role of each client, as JSON. */}}
{{- define "hypersync.clients" -}}
{{- $clients := dict }}
{{- if and .Values.podMonitor.enabled (not .Values.podMonitor.credentialsSecret) }}{{ $_ := set $clients "metrics" "read" }}{{ end }}
{{- range $client, $role := .Values.clients }}{{ if ne $role "none" }}{{ $_ := set $clients $client $role }}{{ end }}{{ end }}
{{- toJson $clients }}
{{- end }}

{{/* SecretSettings of owned.ts in the rollout package, as JSON. */}}
{{- define "hypersync.secretSettings" -}}{}{{- end }}
