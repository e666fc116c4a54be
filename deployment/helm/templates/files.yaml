{{- include "hypersync.defaults" . -}}
{{- $name := include "hypersync.name" . }}
{{- /* Flux would otherwise substitute the programs' variables. */}}
{{- $verbatim := dict "kustomize.toolkit.fluxcd.io/substitute" "disabled" }}
# The programs are part of the chart, so they work with every image and release, and without the vendor's registry.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "hypersync.metadata" (dict "root" . "name" (print $name "-rollout") "annotations" $verbatim) }}
data:
  node.json: {{ include "hypersync.nodeValues" . | toJson }}
  {{- include "hypersync.scripts" . | nindent 2 }}
{{- if .Values.rollout.job }}
{{- range $path, $_ := .Files.Glob "generated/controller/*" }}
---
# One file of the rollout's controller. Together they would not fit the annotation of kubectl apply.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "hypersync.metadata" (dict "root" $ "name" (include "hypersync.controllerMap" (list $ $path)) "annotations" $verbatim) }}
data: {{- ($.Files.Glob $path).AsConfig | nindent 2 }}
{{- end }}
{{- end }}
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
