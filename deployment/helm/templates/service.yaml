{{- include "hypersync.defaults" . -}}
{{- $name := include "hypersync.name" . }}
# Headless Service that gives each pod a DNS name, such as {{ $name }}-0.{{ $name }}-peers.
apiVersion: v1
kind: Service
metadata: {{- include "hypersync.metadata" (dict "root" . "name" (print $name "-peers")) }}
spec:
  clusterIP: None
  # Members must find each other before any of them can be ready.
  publishNotReadyAddresses: true
  selector: {{ include "hypersync.selector" (list . "hypersync") }}
  ports:
    - { name: peers, port: 7000 }
    - { name: clients, port: 7100 }
    - { name: api, port: 8443 }
    {{- if .Values.etcd.enabled }}
    - { name: etcd, port: 2379 }
    {{- end }}
{{- if .Values.service.enabled }}
---
apiVersion: v1
kind: Service
metadata: {{- include "hypersync.metadata" (dict "root" . "name" (print $name "-client") "annotations" .Values.service.annotations) }}
spec:
  type: {{ .Values.service.type }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{ include "hypersync.selector" (list . "hypersync") }}
  ports:
    - { name: clients, port: 7100 }
    - { name: api, port: 8443 }
    {{- if .Values.etcd.enabled }}
    # By name, so that a pod which does not listen yet gets no connection.
    - { name: etcd, port: 2379, targetPort: etcd }
    {{- end }}
{{- end }}
