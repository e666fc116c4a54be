# promtool test rules alerts-federation.test.yaml
# These cases follow the conventions of alerts.test.yaml.
rule_files: [alerts.yaml]
evaluation_interval: 15s
tests:
  - name: HyperSyncFederationSplitBrain
    interval: 15s
    input_series:
      - { series: 'hypersync_federation_split_brain{environment="production"}', values: "0x3 1" }
      - { series: 'hypersync_federation_split_brain{environment="near"}', values: "0x4" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncFederationSplitBrain, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncFederationSplitBrain
        exp_alerts:
          - exp_labels: { severity: critical, environment: production }
            exp_annotations:
              summary: "More than one agent has acted as the leader of production"
              description: "Run hypersync federation history, and check what each leader deployed. The consensus-lease method prevents this."

  - name: A split brain that healed between two scrapes
    interval: 15s
    input_series:
      - { series: 'hypersync_federation_split_brain{environment="production"}', values: "0x4" }
      - { series: 'hypersync_federation_split_brains_total{environment="production"}', values: "0x3 1" }
      - { series: 'hypersync_federation_split_brains_total{environment="near"}', values: "2x4" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncFederationSplitBrain, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncFederationSplitBrain
        exp_alerts:
          - exp_labels: { severity: critical, environment: production }
            exp_annotations:
              summary: "More than one agent has acted as the leader of production"
              description: "Run hypersync federation history, and check what each leader deployed. The consensus-lease method prevents this."

  - name: HyperSyncFederationNoLeader
    interval: 15s
    input_series:
      - { series: 'hypersync_federation_has_leader{environment="production"}', values: "0x4" }
      - { series: 'hypersync_federation_has_leader{environment="near"}', values: "0x3 1" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncFederationNoLeader, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncFederationNoLeader
        exp_alerts:
          - exp_labels: { severity: critical, environment: production }
            exp_annotations:
              summary: "The environment production has no leader"
              description: "Deploys are refused, and running containers are not affected. Check that an agent runs and can reach the forge or the cluster."

  - name: HyperSyncFederationLeaderChanges
    interval: 15s
    input_series:
      - { series: 'hypersync_federation_leader_changes_total{environment="production"}', values: "1x59 2 3 4 5" }
      - { series: 'hypersync_federation_leader_changes_total{environment="near"}', values: "1x59 2 3 4 4" }
    alert_rule_test:
      - { eval_time: 15m30s, alertname: HyperSyncFederationLeaderChanges, exp_alerts: [] }
      - eval_time: 15m45s
        alertname: HyperSyncFederationLeaderChanges
        exp_alerts:
          - exp_labels: { severity: warning, environment: production }
            exp_annotations:
              summary: "The leader of production changed more than three times in 15 minutes"
              description: "An agent may be restarting repeatedly or losing its network. Run hypersync federation history to find it."

  - name: HyperSyncFederationStalePeers
    interval: 15s
    input_series:
      - { series: 'hypersync_federation_stale_peers{environment="production"}', values: "2x4" }
      - { series: 'hypersync_federation_stale_peers{environment="near"}', values: "1x3 0" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncFederationStalePeers, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncFederationStalePeers
        exp_alerts:
          - exp_labels: { severity: warning, environment: production }
            exp_annotations:
              summary: "2 of the agents of production stopped sending heartbeats"
              description: "A stale agent cannot take over. Run hypersync federation status to find it."

  - name: HyperSyncFederationForgeUnreachable
    interval: 15s
    input_series:
      - { series: 'hypersync_federation_agent_forge_reachable{instance="web-1"}', values: "0x4" }
      - { series: 'hypersync_federation_agent_forge_reachable{instance="near"}', values: "0x3 1" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncFederationForgeUnreachable, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncFederationForgeUnreachable
        exp_alerts:
          - exp_labels: { severity: warning, instance: web-1 }
            exp_annotations:
              summary: "The agent web-1 cannot reach the forge"
              description: "With the highest-epoch method, the agent cannot lead for long without the forge. Its log gives the cause."
