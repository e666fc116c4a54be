{{- include "hypersync.defaults" . -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "hypersync.metadata" (dict "root" . "name" (include "hypersync.name" .)) }}
spec:
  {{- if .Values.rollout.job }}
  # The rollout sets maxUnavailable from the members' health. Until it has, no ready pod can be evicted.
  {{- else }}
  # The quorum of one or two members depends on each of them.
  maxUnavailable: {{ ternary 1 0 (or (gt (int .Values.replicas) 2) .Values.rollout.allowDowntime) }}
  {{- end }}
  {{- if semverCompare ">=1.27.0-0" .Capabilities.KubeVersion.Version }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  {{- end }}
  selector:
    matchLabels: {{ include "hypersync.selector" (list . "hypersync") }}
