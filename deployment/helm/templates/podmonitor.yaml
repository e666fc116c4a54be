{{- include "hypersync.defaults" . -}}
{{- if .Values.podMonitor.enabled }}
{{- $name := include "hypersync.name" . }}
{{- $secret := .Values.podMonitor.credentialsSecret | default (print $name "-client-metrics") | quote }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- include "hypersync.metadata" (dict "root" . "name" (print $name "-members") "labels" .Values.podMonitor.labels) }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{ include "hypersync.selector" (list . "hypersync") }}
  podMetricsEndpoints:
    - port: api
      scheme: https
      interval: {{ .Values.podMonitor.interval }}
      authorization:
        credentials: { name: {{ $secret }}, key: token }
      tlsConfig:
        ca: { secret: { name: {{ $secret }}, key: ca.crt } }
        # Prometheus connects to a pod's address, and needs one name that all certificates have.
        serverName: {{ if .Values.certManager.issuer.name }}{{ $name }}-client{{ else }}localhost{{ end }}
      relabelings:
        - { action: replace, targetLabel: cluster, replacement: {{ include "hypersync.clusterLabel" . | quote }} }
        - { action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance }
{{- end }}
