{{/* The fields of the two containers that copy the pod's files out of the shared Secrets, ending with their mounts. */}}
{{- define "hypersync.identityContainer" -}}
{{ include "hypersync.container" . }}
env:
  - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
resources:
  requests: { cpu: 5m, memory: 16Mi }
  limits: { cpu: 500m, memory: 32Mi }
volumeMounts:
  - { name: identities, mountPath: /identities, readOnly: true }
  {{- if include "hypersync.mayGenerate" . }}
  - { name: generated, mountPath: /generated, readOnly: true }
  {{- end }}
  {{- if .Values.certManager.issuer.name }}
  - { name: certificates, mountPath: /certificates, readOnly: true }
  {{- end }}
  - { name: identity, mountPath: /etc/hypersync }
{{- end }}

{{/* Takes a list: the root, and the container's own variables as YAML. An entry of extraEnv replaces one of them. */}}
{{- define "hypersync.env" -}}
{{- $values := (index . 0).Values }}
{{- $taken := list }}
{{- range $values.extraEnv }}{{ $taken = append $taken .name }}{{ end -}}
env:
  {{- range index . 1 | fromYamlArray }}
  {{- if not (has .name $taken) }}
  {{- $taken = append $taken .name }}
  - {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- range $values.extraEnv }}
  - {{ toJson . }}
  {{- end }}
{{- with $values.extraEnvFrom }}
envFrom: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The mounts of every container that runs the installer or the runtime. */}}
{{- define "hypersync.sharedMounts" -}}
- { name: settings, mountPath: /settings, readOnly: true }
{{- range .Values.extraVolumeMounts }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "hypersync.installEnv" -}}
{{- $release := .Values.release | default "" }}
{{- if not (kindIs "string" $release) }}{{ $release = $release | int64 | toString }}{{ end }}
{{- $channel := .Values.channel | default "" }}
{{- $entry := printf "revision-%d-%s" (int64 .Values.revision) (list .Values.tier $release $channel | toJson | sha256sum | trunc 8) }}
- { name: HYPERSYNC_TIER, value: {{ .Values.tier | quote }} }
- { name: HYPERSYNC_REVISION, value: {{ .Values.revision | int64 | quote }} }
- { name: HYPERSYNC_RELEASE, value: {{ $release | quote }} }
- { name: HYPERSYNC_CHANNEL, value: {{ $channel | quote }} }
- name: HYPERSYNC_REVISION_RELEASE
  valueFrom: { configMapKeyRef: { name: "{{ include "hypersync.name" . }}-releases", key: {{ $entry }}, optional: true } }
# A change of tier keeps the release, also in a pod that has lost its installation and is the first of the new tier.
- name: HYPERSYNC_CLUSTER_RELEASE
  {{- $entry = printf "revision-%d-%s" (int64 .Values.revision) (list $release $channel | toJson | sha256sum | trunc 8) }}
  valueFrom: { configMapKeyRef: { name: "{{ include "hypersync.name" . }}-releases", key: {{ $entry }}, optional: true } }
# The rollout reads the release from the container's termination message.
- { name: HYPERSYNC_RELEASE_FILE, value: /dev/termination-log }
- { name: HYPERSYNC_ALLOW_LOSS, value: {{ .Values.allowLoss | quote }} }
{{- if include "hypersync.licenseSecret" . }}
- { name: HYPERSYNC_LICENSE, value: /license/license.jwt }
{{- end }}
{{- include "hypersync.sourceEnv" . }}
{{- end }}

{{/* Where the installer finds the vendor's files. */}}
{{- define "hypersync.sourceEnv" -}}
{{- with .Values.install }}
{{- $files := dict "HYPERSYNC_CA" (and .ca "/settings/files/extra-ca.crt") "HYPERSYNC_TOKEN_FILE" (and .tokenSecret "/mirror/token") }}
{{- range $name, $value := merge $files (dict "HYPERSYNC_REGISTRY" .registry "HYPERSYNC_OFFLINE" .offline "HTTPS_PROXY" .proxy "NO_PROXY" .noProxy) }}
{{- if $value }}
- { name: {{ $name }}, value: {{ toJson $value }} }
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The mounts of the containers that change the installation. */}}
{{- define "hypersync.installMounts" -}}
volumeMounts:
  - { name: installation, mountPath: /var/lib/hypersync }
  # The installer refuses a change with which a node that it finds here could not start.
  - { name: data, mountPath: /var/lib/hypersync-nodes/node, readOnly: true }
  - { name: tmp, mountPath: /tmp }
  {{- if include "hypersync.licenseSecret" . }}
  - { name: license, mountPath: /license, readOnly: true }
  {{- end }}
  {{- if .Values.install.tokenSecret }}
  - { name: mirror, mountPath: /mirror, readOnly: true }
  {{- end }}
  {{- include "hypersync.sharedMounts" . | nindent 2 }}
{{- end }}

{{- define "hypersync.nodeEnv" -}}
- { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
- { name: POD_UID, valueFrom: { fieldRef: { fieldPath: metadata.uid } } }
# The kubelet probes from outside the pod. Listening on a non-loopback address requires API tokens.
- { name: CONSENSUS_API_ADDRESS, value: "[::]:8443" }
- { name: CONSENSUS_API_TOKENS, value: /etc/hypersync/api.tokens }
{{- if .Values.rollout.job }}
- { name: CONSENSUS_CLUSTER_FILE, value: /run/hypersync/cluster.json }
{{- end }}
{{- if .Values.endpointSlices }}
- { name: CONSENSUS_DISCOVERY, value: "kubernetes:{{ include "hypersync.name" . }}-peers" }
{{- end }}
{{- if .Values.etcd.enabled }}
- { name: CONSENSUS_ETCD_ADDRESS, value: "[::]:2379" }
{{- end }}
{{- if .Values.policy }}
- { name: CONSENSUS_ACCESS_POLICY, value: /etc/hypersync/policy.yaml }
{{- end }}
{{- if .Values.install.ca }}
- { name: NODE_EXTRA_CA_CERTS, value: /settings/files/extra-ca.crt }
{{- end }}
{{- end }}

{{/* Not empty if a new cluster looks for a backup before it serves. */}}
{{- define "hypersync.restores" -}}
{{- if and .Values.rollout.job (ne (.Values.restore.backup | default "") "none") (or .Values.backups.to .Values.restore.from) }}true{{ end }}
{{- end }}

{{- define "hypersync.bucketEnv" -}}
{{- with .Values.install.noProxy }}
# An HTTPS_PROXY in extraEnv applies to the bucket too.
- { name: NO_PROXY, value: {{ toJson . }} }
{{- end }}
{{- if not (include "hypersync.hasOwnStaging" .) }}
# The kubelet would evict the whole pod for a backup that is staged beyond this limit, so the backup fails instead.
- { name: HYPERSYNC_EPHEMERAL_STORAGE, valueFrom: { resourceFieldRef: { resource: limits.ephemeral-storage, divisor: "1" } } }
{{- end }}
{{- end }}

{{/*
The fields of a container that runs files/backups.sh, without its mounts. Takes a list: the root, the script's arguments,
and the container's own variables as YAML.
*/}}
{{- define "hypersync.backupCommand" -}}
{{- $ := index . 0 }}
{{- $arguments := index . 1 }}
{{- $env := index . 2 }}
{{- if regexMatch " --(to|from)=[^/]" (join " " $arguments) }}
{{- $env = print $env (include "hypersync.bucketEnv" $) }}
{{- with $.Values.backups.endpoint }}{{ $arguments = append $arguments (print "--endpoint=" .) }}{{ end }}
{{- with $.Values.backups.region }}{{ $arguments = append $arguments (print "--region=" .) }}{{ end }}
{{- end -}}
{{ include "hypersync.container" $ }}
command: {{ concat (list "sh" "/settings/backups.sh") $arguments | toJson }}
{{ include "hypersync.env" (list $ $env) }}
resources: {{ toJson $.Values.backups.resources }}
{{- end }}

{{/* The same beside a node, ending with the container's mounts. Takes a list: the root, and the script's arguments. */}}
{{- define "hypersync.backupContainer" -}}
{{- $ := index . 0 -}}
{{ include "hypersync.backupCommand" (append . (include "hypersync.nodeEnv" $)) }}
volumeMounts:
  - { name: installation, mountPath: /var/lib/hypersync, readOnly: true }
  # The schedule is stored beside node.yaml.
  - { name: identity, mountPath: /etc/hypersync }
  - { name: run, mountPath: /run/hypersync, readOnly: true }
  - { name: backup-staging, mountPath: /var/lib/hypersync-backups }
  - { name: tmp, mountPath: /tmp }
  {{- if $.Values.rollout.job }}
  - { name: record, mountPath: /record, readOnly: true }
  {{- end }}
  {{- if $.Values.backups.credentialsSecret }}
  - { name: bucket, mountPath: /bucket, readOnly: true }
  {{- end }}
  {{- include "hypersync.sharedMounts" $ | nindent 2 }}
{{- end }}
