{{/* The fields that the two containers which run files/copy-identity.sh share. Takes a list: the root and the interval. */}}
{{- define "hypersync.copyIdentity" -}}
{{- $ := index . 0 -}}
image: "{{ $.Values.image.repository }}:{{ $.Values.image.tag }}"
imagePullPolicy: {{ $.Values.image.pullPolicy }}
command:
  - sh
  - -c
  # Kubernetes expands $(NAME) in a command, and turns $$ into $.
  - |
    {{- $.Files.Get "files/copy-identity.sh" | replace "$" "$$" | trim | nindent 4 }}
  - copy-identity.sh
  - /identities
  - {{ ternary "/certificates" "" (ne $.Values.certManager.issuer.name "") | quote }}
  - /etc/hypersync
  - {{ index . 1 | quote }}
env:
  - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
resources:
  requests: { cpu: 5m, memory: 16Mi }
  limits: { cpu: 100m, memory: 32Mi }
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: { drop: [ALL] }
volumeMounts:
  - { name: identities, mountPath: /identities, readOnly: true }
  {{- if $.Values.certManager.issuer.name }}
  - { name: certificates, mountPath: /certificates, readOnly: true }
  {{- end }}
  - { name: identity, mountPath: /etc/hypersync }
{{- end }}
