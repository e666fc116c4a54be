{{/* Settings of files/record.ts. */}}
{{- define "hypersync.rolloutSettings" -}}
name: {{ include "hypersync.name" . | quote }}
replicas: {{ .Values.replicas }}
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
restores: {{ .Values.restore.backup | empty | not }}
{{- end }}

{{/* The spec of a pod that runs one of the chart's programs. Takes a list: the root, the program and the account. */}}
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
volumes:
  - { name: chart, configMap: { name: {{ $name }}-rollout } }
{{- end }}
