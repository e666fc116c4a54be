{{- include "hypersync.defaults" . -}}
{{- if .Values.certManager.issuer.name }}
{{- $name := include "hypersync.name" . }}
{{- $services := concat (list (print $name "-client")) (ternary (list) (list (print $name "-peers")) .Values.service.enabled) }}
{{- $marks := include "hypersync.commonMarks" . | fromJson }}
{{- /* cert-manager refuses its own annotations in a template. */}}
{{- range $key, $_ := $marks.annotations }}{{ if hasPrefix "cert-manager.io/" $key }}{{ $_ := unset $marks.annotations $key }}{{ end }}{{ end }}
{{- range until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" $name . }}
---
# Each pod has its own certificate, because a certificate identifies exactly one member.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "hypersync.metadata" (dict "root" $ "name" $pod) }}
spec:
  secretName: {{ $pod }}-tls
  {{- if or $marks.labels $marks.annotations }}
  secretTemplate: {{ toJson $marks }}
  {{- end }}
  issuerRef: {{ toJson $.Values.certManager.issuer }}
  commonName: {{ $pod | quote }}
  dnsNames:
    - {{ $pod | quote }}
    {{- range $host := prepend $services (printf "%s.%s-peers" $pod $name) }}
    - {{ $host | quote }}
    - {{ $host }}.{{ $.Release.Namespace }}
    - {{ $host }}.{{ $.Release.Namespace }}.svc
    - {{ $host }}.{{ $.Release.Namespace }}.svc.{{ include "hypersync.clusterDomain" $ }}
    {{- end }}
    {{- $addresses := list }}
    {{- range $.Values.certificates.dnsNames }}
    {{- if regexMatch "^[0-9.]+$|:" . }}{{ $addresses = append $addresses . }}{{ else }}
    - {{ quote . }}
    {{- end }}
    {{- end }}
  {{- with $addresses }}
  ipAddresses: {{ toJson . }}
  {{- end }}
  {{- if $.Values.certManager.uri }}
  uris: ["urn:hypersync:node:{{ $pod }}"]
  {{- end }}
  # A node both accepts and opens connections.
  usages: [digital signature, server auth, client auth]
  duration: {{ $.Values.certManager.duration | quote }}
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
{{- end }}
{{- end }}
