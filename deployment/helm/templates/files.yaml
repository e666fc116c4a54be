{{- include "hypersync.defaults" . -}}
{{- $name := include "hypersync.name" . }}
# The scripts are part of the chart, so they work with every image and release, and without the vendor's registry.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- /* Flux would otherwise substitute the scripts' variables. */}}
  {{- include "hypersync.metadata" (dict "root" . "name" (print $name "-rollout") "annotations" (dict "kustomize.toolkit.fluxcd.io/substitute" "disabled")) }}
data:
  node.json: {{ include "hypersync.nodeValues" . | toJson }}
  {{- (.Files.Glob "files/*").AsConfig | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "hypersync.metadata" (dict "root" . "name" (print $name "-node-files")) }}
{{- with include "hypersync.files" . | fromJson }}
data: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.license }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "hypersync.metadata" (dict "root" $ "name" (include "hypersync.licenseSecret" $)) }}
data: { license.jwt: {{ b64enc . | quote }} }
{{- end }}
