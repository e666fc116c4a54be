# promtool test rules alerts-vanished.test.yaml
# Series that end, as those of a deleted pod do. The conventions are those of alerts.test.yaml.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: HyperSyncClusterDown
    interval: 1m
    input_series:
      - { series: 'up{job="hypersync",cluster="shop/store",instance="store-0"}', values: "1x9 stale" }
      - { series: 'up{job="hypersync",cluster="shop/store",instance="store-1"}', values: "1x9 stale" }
      # The pods of this cluster fail their scrapes, vanish and come back.
      - { series: 'up{job="hypersync",cluster="back",instance="store-0"}', values: "1x9 0 0 stale _x7 1x70" }
      - { series: 'up{job="hypersync",cluster="near",instance="store-0"}', values: "1x9 stale" }
      - { series: 'up{job="hypersync",cluster="near",instance="store-1"}', values: "1x90" }
      - { series: 'up{job="another",instance="n9"}', values: "1x9 stale" }
    alert_rule_test:
      - { eval_time: 12m, alertname: HyperSyncClusterDown, exp_alerts: [] }
      - eval_time: 13m
        alertname: HyperSyncClusterDown
        exp_alerts:
          - &store
            exp_labels: { severity: critical, job: hypersync, cluster: shop/store }
            exp_annotations:
              summary: "No member of shop/store answers"
              description: &down "The cluster is down, or Prometheus cannot scrape it, so no other alert can report on it. Check that its pods or hosts run, and then the targets of Prometheus."
          - exp_labels: { severity: critical, job: hypersync, cluster: back }
            exp_annotations: { summary: "No member of back answers", description: *down }
      - { eval_time: 90m, alertname: HyperSyncClusterDown, exp_alerts: [*store] }

  - name: HyperSyncMembersMissing
    interval: 1m
    input_series:
      - { series: 'hypersync_members{job="hypersync",cluster="a",instance="n1"}', values: "3x20" }
      - { series: 'up{job="hypersync",cluster="a",instance="n1"}', values: "1x20" }
      - { series: 'up{job="hypersync",cluster="a",instance="n2"}', values: "1x9 stale" }
      - { series: 'up{job="hypersync",cluster="a",instance="n3"}', values: "1x9 stale" }
      # This cluster shrinks, and HyperSyncNodeDown covers its member that fails.
      - { series: 'hypersync_members{job="hypersync",cluster="near",instance="n1"}', values: "3x8 2x11" }
      - { series: 'up{job="hypersync",cluster="near",instance="n1"}', values: "1x20" }
      - { series: 'up{job="hypersync",cluster="near",instance="n2"}', values: "0x20" }
      - { series: 'up{job="hypersync",cluster="near",instance="n3"}', values: "1x9 stale" }
    alert_rule_test:
      - { eval_time: 14m, alertname: HyperSyncMembersMissing, exp_alerts: [] }
      - eval_time: 15m
        alertname: HyperSyncMembersMissing
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, cluster: a }
            exp_annotations:
              summary: "Prometheus has no target for 2 of the members of a"
              description: "A pod is gone or cannot be scheduled, or a host is not among the targets. hypersync status names the members that are down."

  - name: HyperSyncFederationDown
    interval: 1m
    input_series:
      - { series: 'hypersync_federation_has_leader{environment="prod",instance="a"}', values: "1x9 stale" }
      - { series: 'hypersync_federation_has_leader{environment="near",instance="a"}', values: "1x9 stale" }
      - { series: 'hypersync_federation_has_leader{environment="near",instance="b"}', values: "_x9 1x10" }
    alert_rule_test:
      - { eval_time: 12m, alertname: HyperSyncFederationDown, exp_alerts: [] }
      - eval_time: 13m
        alertname: HyperSyncFederationDown
        exp_alerts:
          - exp_labels: { severity: critical, environment: prod }
            exp_annotations:
              summary: "Nothing reports on the environment prod"
              description: "Its forge is down, or Prometheus cannot scrape it, so a lost leader would go unnoticed. Check the forge, and then the targets of Prometheus."

  - name: A cluster does not silence one whose pods have the same names
    interval: 1m
    input_series:
      - { series: 'hypersync_leader_changes_total{job="hypersync",cluster="a",instance="n1"}', values: "0+1x20" }
      - { series: 'hypersync_node_info{job="hypersync",cluster="b",instance="n1",mechanism="simple-bft"}', values: "1x20" }
    alert_rule_test:
      - eval_time: 20m
        alertname: HyperSyncLeaderChangesOften
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, cluster: a, instance: n1 }
            exp_annotations:
              summary: "The leader of n1 changes frequently"
              description: "The usual cause is a slow disk, an overloaded machine or an unreliable network. Compare hypersync_storage_sync_duration_seconds and hypersync_peer_round_trip_seconds with the election timeout."
