{{- include "hypersync.defaults" . -}}
{{- /*
helm template prints hooks too, and kubectl would apply this one. Only a real cluster answers with a list, which it
does even for a namespace that does not exist yet.
*/}}
{{- if lookup "v1" "Service" .Release.Namespace "" }}
{{ include "hypersync.testPod" . }}
{{- end }}
