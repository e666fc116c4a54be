{{/* The image's reference, by the same rules as in the cluster's chart. */}}
{{- define "registry.image" -}}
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
{{- $repository }}{{ if or (not $digests) (contains "@" $image.tag) }}:{{ $tag }}{{ end }}{{ range $digests }}@{{ . }}{{ end }}
{{- end }}
