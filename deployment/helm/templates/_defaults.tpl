{{/* Adds the defaults that are missing after helm upgrade --reuse-values from a chart that did not have these values. */}}
{{- define "hypersync.defaults" -}}
{{- $rollout := dict "job" true "allowDowntime" false }}
{{- $issuer := dict "name" "" "kind" "Issuer" "group" "cert-manager.io" }}
{{- $certManager := dict "issuer" $issuer "uri" true "duration" "2160h" "clusterDomain" "cluster.local" }}
{{- $_ := set .Values "rollout" (mergeOverwrite $rollout (.Values.rollout | default dict)) }}
{{- $_ := set .Values "certManager" (mergeOverwrite $certManager (.Values.certManager | default dict)) }}
{{- end }}
