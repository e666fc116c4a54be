{{- include "hypersync.defaults" . -}}
{{- if .Values.networkPolicy.enabled }}
{{- $members := include "hypersync.selector" (list . "hypersync") }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "hypersync.metadata" (dict "root" . "name" (print (include "hypersync.name" .) "-members")) }}
spec:
  podSelector: { matchLabels: {{ $members }} }
  policyTypes: [Ingress]
  ingress:
    - from: [{ podSelector: { matchLabels: {{ $members }} } }]
    - from:
        - podSelector: { matchLabels: {{ include "hypersync.selector" (list . "hypersync-controller") }} }
        - podSelector: { matchLabels: {{ include "hypersync.selector" (list . "hypersync-test") }} }
        {{- range .Values.networkPolicy.monitors }}
        - {{ toJson . }}
        {{- end }}
      ports: [{ port: 8443 }]
    {{- /* The default admits the namespaces that have a client's Secret. A list of the user's is complete. */}}
    {{- $peers := .Values.networkPolicy.clients }}
    {{- if deepEqual $peers (list (dict "podSelector" dict)) }}
    {{- range include "hypersync.ownClients" . | fromJson }}
    {{- range .namespaces }}
    {{- $peers = append $peers (dict "namespaceSelector" (dict "matchLabels" (dict "kubernetes.io/metadata.name" .))) | uniq }}
    {{- end }}
    {{- end }}
    {{- end }}
    {{- /* A rule with an empty list would admit everyone. */}}
    {{- with $peers }}
    - from: {{ toJson . }}
      ports: [{ port: 7100 }, { port: 8443 }{{ if $.Values.etcd.enabled }}, { port: 2379 }{{ end }}]
    {{- end }}
{{- end }}
