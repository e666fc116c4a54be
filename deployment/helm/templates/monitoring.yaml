{{- include "hypersync.defaults" . -}}
{{- $name := include "hypersync.name" . }}
{{- $cluster := include "hypersync.clusterLabel" . }}
{{- /* Flux would otherwise substitute the variables of Grafana. */}}
{{- $verbatim := dict "kustomize.toolkit.fluxcd.io/substitute" "disabled" }}
{{- if .Values.prometheusRule.enabled }}
{{- $applies := dict "HyperSyncClusterDown" (int .Values.replicas) "HyperSyncBackupsNotScheduled" (and .Values.backups.to (ne .Values.backups.every "off")) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "hypersync.metadata" (dict "root" . "name" (print $name "-alerts") "labels" .Values.prometheusRule.labels "annotations" $verbatim) }}
spec:
  groups:
    {{- range (.Files.Get "generated/alerts.json" | replace "@CLUSTER@" $cluster | fromJson).groups }}
    - name: {{ .name }}
      rules:
        {{- range .rules }}
        {{- if dig .alert true $applies }}
        {{- /* An AlertmanagerConfig receives only the alerts with the label of its namespace. */}}
        {{- $_ := set .labels "namespace" $.Release.Namespace }}
        {{- list . | toYaml | nindent 8 }}
        {{- end }}
        {{- end }}
    {{- end }}
{{- end }}
{{- if .Values.grafanaDashboard.enabled }}
{{- $labels := merge (dict) (.Values.grafanaDashboard.labels | default dict) (dict "grafana_dashboard" "1") }}
{{- $annotations := merge (dict) $verbatim (.Values.grafanaDashboard.annotations | default dict) }}
{{- $uid := print "hypersync-" (sha256sum $cluster | trunc 16) }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "hypersync.metadata" (dict "root" . "name" (print $name "-dashboard") "labels" $labels "annotations" $annotations) }}
data:
  # Grafana's sidecar writes the keys of all namespaces into one folder.
  {{ $uid }}.json: {{ .Files.Get "generated/dashboard.json" | replace "@CLUSTER@" $cluster | replace "@UID@" $uid | quote }}
{{- end }}
