{{- include "hypersync.defaults" . -}}
{{- if .Values.certManager.issuer.name }}
{{- range until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" $.Release.Name . }}
{{- $host := printf "%s.%s-peers" $pod $.Release.Name }}
---
# Each pod has its own certificate, because a certificate identifies exactly one member.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $pod | quote }}
  labels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ $.Release.Name | quote }} }
spec:
  secretName: {{ $pod }}-tls
  issuerRef: {{ toJson $.Values.certManager.issuer }}
  commonName: {{ $pod | quote }}
  dnsNames:
    - {{ $pod | quote }}
    - {{ $host | quote }}
    - {{ $host }}.{{ $.Release.Namespace }}
    - {{ $host }}.{{ $.Release.Namespace }}.svc
    - {{ $host }}.{{ $.Release.Namespace }}.svc.{{ $.Values.certManager.clusterDomain }}
  {{- if $.Values.certManager.uri }}
  uris: ["urn:hypersync:node:{{ $pod }}"]
  {{- end }}
  # A node both accepts and opens connections.
  usages: [digital signature, server auth, client auth]
  duration: {{ $.Values.certManager.duration | quote }}
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
{{- end }}
{{- end }}
