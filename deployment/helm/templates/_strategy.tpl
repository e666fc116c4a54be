{{/*
Not empty if the installed StatefulSet uses RollingUpdate, as the first chart did. Server-side apply cannot change that
to OnDelete, so the chart pauses the RollingUpdate instead, and the rollout changes the strategy.
*/}}
{{- define "hypersync.convertsStrategy" -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "hypersync.name" .) }}
{{- if eq (dig "spec" "updateStrategy" "type" "" $installed) "RollingUpdate" }}true{{ end }}
{{- end }}
