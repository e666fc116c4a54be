{{- define "hypersync.name" -}}{{ .Values.fullnameOverride | default .Release.Name }}{{- end }}

{{- define "hypersync.clusterDomain" -}}{{ .Values.clusterDomain | default .Values.certManager.clusterDomain }}{{- end }}

{{- define "hypersync.licenseSecret" -}}
{{- if .Values.license }}{{ include "hypersync.name" . }}-chart-license{{ else }}{{ .Values.licenseSecret }}{{ end }}
{{- end }}

{{/* Earlier charts had an account only with endpointSlices, and their running pods still need it. */}}
{{- define "hypersync.account" -}}
{{- .Values.serviceAccount.name | default (print (include "hypersync.name" .) (ternary "" "-member" .Values.endpointSlices)) }}
{{- end }}

{{/* Not empty if the rollout generates the identities unless it finds them in identitiesSecret. */}}
{{- define "hypersync.mayGenerate" -}}
{{- if and .Values.rollout.job (eq .Values.identitiesSecret "hypersync-identities") }}true{{ end }}
{{- end }}

{{/* The files that lie beside node.yaml, as JSON. */}}
{{- define "hypersync.files" -}}
{{- $files := deepCopy (.Values.files | default dict) }}
{{- with .Values.policy }}{{ $_ := set $files "policy.yaml" . }}{{ end }}
{{- with .Values.install.ca }}{{ $_ := set $files "extra-ca.crt" . }}{{ end }}
{{- toJson $files }}
{{- end }}

{{/* The scripts and programs that run in the members' pods and in the Job, as the data of a ConfigMap. */}}
{{- define "hypersync.scripts" -}}{{ (.Files.Glob "{files/*.sh,generated/pod/*}").AsConfig }}{{- end }}

{{- define "hypersync.scriptsDigest" -}}{{ include "hypersync.scripts" . | sha256sum }}{{- end }}

{{- define "hypersync.controllerDigest" -}}{{ (.Files.Glob "generated/controller/*").AsConfig | sha256sum }}{{- end }}

{{/* Takes a list: the root, and the path of one of the controller's files. */}}
{{- define "hypersync.controllerMap" -}}
{{- include "hypersync.name" (index . 0) }}-rollout-{{ index . 1 | base | regexFind "^[a-z0-9]+" }}
{{- end }}

{{/* Not empty if extraVolumes has the volume on which backups are staged. */}}
{{- define "hypersync.hasOwnStaging" -}}
{{- range .Values.extraVolumes }}{{ if eq .name "backup-staging" }}true{{ end }}{{ end }}
{{- end }}

{{/* Takes a list: the root, and the application's name. */}}
{{- define "hypersync.selector" -}}
{{- dict "app.kubernetes.io/name" (index . 1) "app.kubernetes.io/instance" (include "hypersync.name" (index . 0)) | toJson }}
{{- end }}

{{/*
Takes a dict: root, and optionally name, app, labels and annotations. A pod's template has no name. It gets no label
that describes the chart, because a new version of the chart would then replace the pods.
*/}}
{{- define "hypersync.metadata" -}}
{{- $own := include "hypersync.selector" (list .root (.app | default "hypersync")) | fromJson }}
{{- $metadata := dict "labels" (merge $own (.labels | default dict) (.root.Values.commonLabels | default dict)) }}
{{- if .name }}
{{- $chart := .root.Chart }}
{{- $about := dict "app.kubernetes.io/managed-by" .root.Release.Service "app.kubernetes.io/version" $chart.AppVersion }}
{{- $_ := set $about "helm.sh/chart" (print $chart.Name "-" $chart.Version | replace "+" "_" | trunc 63 | trimAll "-_.") }}
{{- $_ := set $about "app.kubernetes.io/component" (.app | default "member" | trimPrefix "hypersync-") }}
{{- $_ := merge $metadata.labels $about }}
{{- end }}
{{- with merge (dict) (.annotations | default dict) (.root.Values.commonAnnotations | default dict) }}{{ $_ := set $metadata "annotations" . }}{{ end }}
{{- range $entries := $metadata }}
{{- range $key, $value := $entries }}{{ if not (kindIs "string" $value) }}{{ $_ := set $entries $key (toJson $value) }}{{ end }}{{ end }}
{{- end }}
{{- with .name }}{{ $_ := set $metadata "name" . }}{{ end }}
{{- toYaml $metadata | nindent (ternary 2 6 (hasKey . "name")) }}
{{- end }}

{{/* The fields that all pods share. */}}
{{- define "hypersync.pod" -}}
{{- $secrets := list }}
{{- range concat (list .Values.image.pullSecret) ((.Values.global | default dict).imagePullSecrets | default list) | compact }}
{{- $secrets = append $secrets (ternary (dict "name" .) . (kindIs "string" .)) }}
{{- end -}}
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- with $secrets }}
imagePullSecrets: {{ uniq . | toJson }}
{{- end }}
{{- range $key := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{/* The image's reference. global.imageRegistry applies to a repository that names no host. */}}
{{- define "hypersync.image" -}}
{{- $image := .Values.image }}
{{- $repository := $image.repository | splitList "@" | first }}
{{- $tag := $image.tag | splitList "@" | first | default .Chart.AppVersion }}
{{- /* The repository NAME@sha256 takes the digits of its digest from the tag. */}}
{{- $places := list $image.digest $image.tag (ternary (print $image.repository ":" $tag) $image.repository (hasSuffix "@sha256" $image.repository)) }}
{{- $digests := regexFindAll "sha256:[0-9a-f]{64}" (join " " $places) -1 | uniq }}
{{- if gt (len $digests) 1 }}{{ fail "image.digest, image.tag and image.repository name different digests. Set only image.digest." }}{{ end }}
{{- if or (regexMatch ":[^/]*$" $repository) (and (contains "@" $image.repository) (not (regexMatch "@sha256:[0-9a-f]{64}$" (last $places)))) }}
{{- fail "image.repository must be only the image's name. Put its tag into image.tag, or its digest into image.digest." }}
{{- end }}
{{- $registry := (.Values.global | default dict).imageRegistry }}
{{- if and $registry (not (regexMatch "^(localhost|[^/]*[.:][^/]*)/" $repository)) }}{{ $registry }}/{{ end }}
{{- $repository }}{{ if or (not $digests) (contains "@" $image.tag) }}:{{ $tag }}{{ end }}{{ range $digests }}@{{ . }}{{ end }}
{{- end }}

{{/* The fields that all containers share. */}}
{{- define "hypersync.container" -}}
image: {{ include "hypersync.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{ toJson .Values.securityContext }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{/* The Service through which applications connect. */}}
{{- define "hypersync.service" -}}{{ include "hypersync.name" . }}{{ ternary "-client" "-peers" .Values.service.enabled }}{{- end }}

{{/* The value of the label cluster in Prometheus. */}}
{{- define "hypersync.clusterLabel" -}}{{ .Release.Namespace }}/{{ include "hypersync.name" . }}{{- end }}
