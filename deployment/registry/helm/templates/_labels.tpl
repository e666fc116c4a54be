{{- define "registry.labels" -}}
{ app.kubernetes.io/name: hyper-registry, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
{{- end -}}
