{{- include "hypersync.defaults" . -}}
# For each revision, the release that its first ready pod installed. A pod without an installation takes the same one.
# The rollout adds the entries. The chart declares no data, so that upgrades and rollbacks keep them.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "hypersync.metadata" (dict "root" . "name" (print (include "hypersync.name" .) "-releases")) }}
