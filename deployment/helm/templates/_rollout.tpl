{{/*
Not empty if the manifests declare spec.replicas. Normally the rollout sets that field, and its settings are in the
annotation hypersync/desired. But a StatefulSet without the field starts at 1, and would delete the pods that it adopts
after `kubectl delete --cascade=orphan`. Kubernetes also resets the field when a release stops declaring it. So a Helm
release that has once declared it keeps the field and the annotation hypersync/rollout.
*/}}
{{- define "hypersync.declaresReplicas" -}}
{{- $name := include "hypersync.name" . }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $second := lookup "v1" "Pod" .Release.Namespace (print $name "-1") | dig "metadata" dict }}
{{- $adopts := and (not $installed) $second (not $second.ownerReferences) (not $second.deletionTimestamp) }}
{{- $hasDeclared := and $installed (not (dig "metadata" "annotations" "hypersync/desired" "" $installed)) }}
{{- if or $adopts $hasDeclared (not .Values.rollout.job) }}true{{ end }}
{{- end }}

{{/* The settings in the installed StatefulSet, as JSON. They are empty without a cluster to ask. */}}
{{- define "hypersync.installedSettings" -}}
{{- $annotations := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "hypersync.name" .) | dig "metadata" "annotations" dict }}
{{- get $annotations "hypersync/desired" | default (get $annotations "hypersync/rollout") | default "{}" }}
{{- end }}

{{/* Changes with the chart and with any of its values. */}}
{{- define "hypersync.valuesDigest" -}}
{{- list .Chart.Version (include "hypersync.name" .) .Values (include "hypersync.scriptsDigest" .) (include "hypersync.controllerDigest" .) | toJson | sha256sum | trunc 8 }}
{{- end }}

{{/*
Identifies one change of the release. A Job runs once and cannot be changed, so its name ends with this. Helm leaves the
Job of a failed upgrade behind, and would take its result for that of another attempt with the same values. An upgrade
with the installed values is a change too if the cluster does not match them, as after `kubectl scale` or a failure.
The result is kept in .Release, because the cluster may change while the templates are rendered.
*/}}
{{- define "hypersync.change" -}}
{{- $name := include "hypersync.name" . }}
{{- $key := print "hypersync/change/" $name }}
{{- if not (hasKey .Release $key) }}
{{- $change := include "hypersync.valuesDigest" . }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $isSameValues := eq (include "hypersync.installedSettings" . | fromJson | dig "values" "") $change }}
{{- $state := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-cluster") | dig "data" "state" "" }}
{{- if and $isSameValues (eq $state "done") (eq (int $installed.spec.replicas) (int .Values.replicas)) }}
{{- $change = get $installed.metadata.annotations "hypersync/change" }}
{{- else if or $isSameValues (lookup "batch/v1" "Job" .Release.Namespace (print (include "hypersync.jobPrefix" .) $change)) }}
{{- $change = print $change .Release.Revision | sha256sum | trunc 8 }}
{{- end }}
{{- $_ := set .Release $key $change }}
{{- end }}
{{- get .Release $key }}
{{- end }}

{{- define "hypersync.jobPrefix" -}}{{ include "hypersync.name" . | trunc 46 }}-rollout-{{- end }}

{{- define "hypersync.job" -}}{{ include "hypersync.jobPrefix" . }}{{ include "hypersync.change" . }}{{- end }}

{{/* NodeValues of configure.ts in the rollout package. */}}
{{- define "hypersync.nodeValues" -}}
{{- $name := include "hypersync.name" . }}
{{- $domain := printf "%s-peers.%s.svc.%s" $name .Release.Namespace (include "hypersync.clusterDomain" .) }}
{{- dict "name" $name "tier" .Values.tier "domain" $domain "config" (.Values.config | default dict) | toJson }}
{{- end }}

{{/* Settings of record.ts in the rollout package. Only the templates read the entries values and chart. */}}
{{- define "hypersync.rolloutSettings" -}}
name: {{ include "hypersync.name" . | quote }}
replicas: {{ .Values.replicas }}
values: {{ include "hypersync.valuesDigest" . | quote }}
chart: {{ dir .Template.BasePath | quote }}
job: {{ include "hypersync.job" . }}
allowDowntime: {{ .Values.rollout.allowDowntime }}
minReadySeconds: {{ .Values.rollout.minReadySeconds }}
identitiesSecret: {{ .Values.identitiesSecret | quote }}
mayGenerate: {{ include "hypersync.mayGenerate" . | empty | not }}
usesCertManager: {{ .Values.certManager.issuer.name | empty | not }}
licenseSecret: {{ include "hypersync.licenseSecret" . | quote }}
clusterDomain: {{ include "hypersync.clusterDomain" . | quote }}
certificates: {{ toJson .Values.certificates }}
clients: {{ include "hypersync.clients" . }}
secrets: {{ include "hypersync.secretSettings" . }}
consensus:
  {{- $config := .Values.config | default dict }}
  mechanism: {{ .Values.mechanism | default (dig "protocol" "type" "" $config) | quote }}
  allowWeaker: {{ .Values.allowWeaker | default "" | quote }}
  config: {{ dig "protocol" "config" dict $config | toJson }}
  state: {{ dig "state" dict $config | toJson }}
volumes: {{ include "hypersync.volumes" . }}
restores: {{ include "hypersync.restores" . | empty | not }}
{{- end }}

{{/* A pod that runs a program from its volume chart. Takes a list: the root, the program and the account. */}}
{{- define "hypersync.rolloutPod" -}}
{{- $ := index . 0 }}
{{- $name := include "hypersync.name" $ -}}
{{ include "hypersync.pod" $ }}
serviceAccountName: {{ index . 2 | quote }}
automountServiceAccountToken: true
{{- with ($.Values.affinity | default dict).nodeAffinity }}
affinity: { nodeAffinity: {{ toJson . }} }
{{- end }}
containers:
  - name: rollout
    {{- include "hypersync.container" $ | nindent 4 }}
    command: [node, /chart/{{ index . 1 }}, {{ quote $name }}]
    resources: {{ toJson $.Values.rollout.resources }}
    volumeMounts:
      - { name: chart, mountPath: /chart, readOnly: true }
{{- end }}

{{/* Refuses a change that the installed cluster cannot make. */}}
{{- define "hypersync.changeChecks" -}}
{{- $name := include "hypersync.name" . }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if and .Release.IsUpgrade (not $installed) }}
{{- $chart := dir .Template.BasePath }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $annotations := .metadata.annotations | default dict }}
{{- $settings := get $annotations "hypersync/desired" | default (get $annotations "hypersync/rollout") | default "{}" | fromJson }}
{{- /* A parent chart may hold further clusters under other aliases. */}}
{{- $isOurs := or (not (contains "/charts/" $chart)) (eq ($settings.chart | default "") $chart) }}
{{- if and $isOurs (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name) (eq (dig "metadata" "labels" "app.kubernetes.io/name" "" .) "hypersync") }}
{{- fail (printf "The name %s would replace the cluster %s with an empty one. Set fullnameOverride to %s, or install another release." $name .metadata.name .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
{{- $replicas := int .Values.replicas }}
{{- if and .Values.rollout.job (gt $replicas 0) (lt $replicas (dig "spec" "replicas" 0 $installed | int)) }}
{{- $refusals := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-cluster") | dig "data" "refusals" "{}" | fromJson }}
{{- $reason := get $refusals (toString $replicas) }}
{{- $rollout := lookup "apps/v1" "Deployment" .Release.Namespace (print $name "-rollout") }}
{{- if not (dig "status" "readyReplicas" 0 $rollout) }}{{ $reason = printf "The pod of deployment/%s-rollout is not running." $name }}{{ end }}
{{- if not (include "hypersync.installedSettings" . | fromJson) }}{{ $reason = "Its pods run an earlier chart. Upgrade that first." }}{{ end }}
{{- with $reason }}{{ fail (printf "The cluster cannot shrink to %d replicas now. %s" $replicas .) }}{{ end }}
{{- end }}
{{- end }}
