# promtool test rules alerts.test.yaml alerts-slow.test.yaml
# A group for each rule. Series labelled near are just on the good side and never alert: promtool fails on an alert that is not expected.
# Each rule is asked just before its time is up, too. ../test/monitoring.test.ts fails for a rule without these cases.
rule_files: [alerts.yaml]
evaluation_interval: 15s
tests:
  - name: HyperSyncNodeDown
    interval: 15s
    input_series:
      - { series: 'up{job="hypersync",instance="n1"}', values: "0x4" }
      - { series: 'up{job="hypersync",instance="near"}', values: "0x3 1" }
      - { series: 'up{job="another",instance="n9"}', values: "0x4" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncNodeDown, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncNodeDown
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 does not answer"
              description: "The process is gone or cannot be reached. The others go on while enough of them are left. Look at its log; start it again: it goes on from its own disk."

  - name: HyperSyncNoQuorum
    interval: 15s
    input_series:
      - { series: 'hypersync_quorum_failure_tolerance{job="hypersync",instance="n1"}', values: "0 -1 -1" }
      - { series: 'hypersync_quorum_failure_tolerance{job="hypersync",instance="near"}', values: "0 0 0" }
    alert_rule_test:
      - { eval_time: 15s, alertname: HyperSyncNoQuorum, exp_alerts: [] }
      - eval_time: 30s
        alertname: HyperSyncNoQuorum
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 sees too few members: nothing is decided"
              description: "Nothing that was acknowledged is lost. Bring members back, or the network between them; hypersync_peer_connected says whom each one misses."

  - name: HyperSyncNoSpareMember
    interval: 1m
    input_series:
      - { series: 'hypersync_quorum_failure_tolerance{job="hypersync",instance="n1"}', values: "0x10" }
      - { series: 'hypersync_members{job="hypersync",instance="n1"}', values: "3x10" }
      - { series: 'hypersync_quorum_failure_tolerance{job="hypersync",instance="near"}', values: "1x10" }
      - { series: 'hypersync_members{job="hypersync",instance="near"}', values: "3x10" }
      # Two never have one to spare; who has no quorum is told so by the rule before.
      - { series: 'hypersync_quorum_failure_tolerance{job="hypersync",instance="pair"}', values: "0x10" }
      - { series: 'hypersync_members{job="hypersync",instance="pair"}', values: "2x10" }
      - { series: 'hypersync_quorum_failure_tolerance{job="hypersync",instance="stopped"}', values: "-1x10" }
      - { series: 'hypersync_members{job="hypersync",instance="stopped"}', values: "3x10" }
    alert_rule_test:
      - { eval_time: 9m45s, alertname: HyperSyncNoSpareMember, exp_alerts: [] }
      - eval_time: 10m
        alertname: HyperSyncNoSpareMember
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "If one more member fails, the cluster stops (n1)"
              description: "Bring back the member that is away, or replace it: a new one joins by a migration with other members."

  - name: HyperSyncNotReady
    interval: 15s
    input_series:
      - { series: 'hypersync_ready{job="hypersync",instance="n1"}', values: "0x4" }
      - { series: 'hypersync_ready{job="hypersync",instance="near"}', values: "0x3 1" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncNotReady, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncNotReady
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 cannot make progress"
              description: "It sees no leader or no quorum. GET /readyz on the node says which; balancers send it nothing meanwhile."

  - name: HyperSyncLeaderChangesOften
    interval: 1m
    input_series:
      - { series: 'hypersync_leader_changes_total{job="hypersync",instance="n1"}', values: "0x15 6x10" }
      - { series: 'hypersync_node_info{job="hypersync",instance="n1",mechanism="raft"}', values: "1x25" }
      - { series: 'hypersync_leader_changes_total{job="hypersync",instance="near"}', values: "0x15 5x10" }
      - { series: 'hypersync_leader_changes_total{job="hypersync",instance="turns"}', values: "0+60x25" }
      - { series: 'hypersync_node_info{job="hypersync",instance="turns",mechanism="tendermint"}', values: "1x25" }
      - { series: 'hypersync_leader_changes_total{job="hypersync",instance="migrated"}', values: "0+60x14 840x10" }
      - { series: 'hypersync_node_info{job="hypersync",instance="migrated",mechanism="hotstuff"}', values: "1x14 stale" }
    alert_rule_test:
      - { eval_time: 20m45s, alertname: HyperSyncLeaderChangesOften, exp_alerts: [] }
      - eval_time: 21m
        alertname: HyperSyncLeaderChangesOften
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "The leader of n1 changes again and again"
              description: "Usually a slow disk, a busy machine or a bad network: compare hypersync_storage_sync_duration_seconds and hypersync_peer_round_trip_seconds with the election timeout."

  - name: HyperSyncMigrationStuck
    interval: 1m
    input_series:
      - { series: 'hypersync_migration_active{job="hypersync",instance="n1"}', values: "1x15" }
      - { series: 'hypersync_migration_active{job="hypersync",instance="near"}', values: "1x14 0" }
    alert_rule_test:
      - { eval_time: 14m45s, alertname: HyperSyncMigrationStuck, exp_alerts: [] }
      - eval_time: 15m
        alertname: HyperSyncMigrationStuck
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "A migration does not end (n1)"
              description: "hypersync_migration_lag_members says how many are not in the epoch yet; hypersync migrate status names them."

  - name: HyperSyncCommitsSlow
    interval: 1m
    input_series:
      # Eleven in a thousand, and nine.
      - { series: 'hypersync_commit_duration_seconds_bucket{job="hypersync",instance="n1",le="1"}', values: "0+989x12" }
      - { series: 'hypersync_commit_duration_seconds_bucket{job="hypersync",instance="n1",le="2.5"}', values: "0+1000x12" }
      - { series: 'hypersync_commit_duration_seconds_bucket{job="hypersync",instance="n1",le="+Inf"}', values: "0+1000x12" }
      - { series: 'hypersync_commit_duration_seconds_bucket{job="hypersync",instance="near",le="1"}', values: "0+991x12" }
      - { series: 'hypersync_commit_duration_seconds_bucket{job="hypersync",instance="near",le="2.5"}', values: "0+1000x12" }
      - { series: 'hypersync_commit_duration_seconds_bucket{job="hypersync",instance="near",le="+Inf"}', values: "0+1000x12" }
      - { series: 'hypersync_commit_duration_seconds_bucket{job="hypersync",instance="slots",le="1"}', values: "0+0x12" }
      - { series: 'hypersync_commit_duration_seconds_bucket{job="hypersync",instance="slots",le="2.5"}', values: "0+1000x12" }
      - { series: 'hypersync_commit_duration_seconds_bucket{job="hypersync",instance="slots",le="+Inf"}', values: "0+1000x12" }
      - { series: 'hypersync_node_info{job="hypersync",instance="slots",mechanism="proof-of-stake"}', values: "1x12" }
    alert_rule_test:
      - { eval_time: 10m45s, alertname: HyperSyncCommitsSlow, exp_alerts: [] }
      - eval_time: 11m
        alertname: HyperSyncCommitsSlow
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "One commit in a hundred takes longer than a second on n1"
              description: "Look at the disk (hypersync_storage_sync_duration_seconds), then at the network, then at the load."

  - name: HyperSyncProposalsUnanswered
    interval: 1m
    input_series:
      - { series: 'hypersync_proposals_total{job="hypersync",instance="n1",outcome="unanswered"}', values: "0+7x11" }
      - { series: 'hypersync_proposals_total{job="hypersync",instance="near",outcome="unanswered"}', values: "0+5x11" }
      - { series: 'hypersync_proposals_total{job="hypersync",instance="near",outcome="rejected"}', values: "0+600x11" }
    alert_rule_test:
      - { eval_time: 9m, alertname: HyperSyncProposalsUnanswered, exp_alerts: [] }
      - eval_time: 10m
        alertname: HyperSyncProposalsUnanswered
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1, outcome: unanswered }
            exp_annotations:
              summary: "Clients of n1 get no answer in time"
              description: "Their proposals may still take effect; repeated with the same session or Idempotency-Key they do so once."

  - name: HyperSyncDiskSlow
    interval: 1m
    input_series:
      - { series: 'hypersync_storage_sync_duration_seconds_bucket{job="hypersync",instance="n1",le="0.1"}', values: "0+989x12" }
      - { series: 'hypersync_storage_sync_duration_seconds_bucket{job="hypersync",instance="n1",le="0.25"}', values: "0+1000x12" }
      - { series: 'hypersync_storage_sync_duration_seconds_bucket{job="hypersync",instance="n1",le="+Inf"}', values: "0+1000x12" }
      - { series: 'hypersync_storage_sync_duration_seconds_bucket{job="hypersync",instance="near",le="0.1"}', values: "0+991x12" }
      - { series: 'hypersync_storage_sync_duration_seconds_bucket{job="hypersync",instance="near",le="0.25"}', values: "0+1000x12" }
      - { series: 'hypersync_storage_sync_duration_seconds_bucket{job="hypersync",instance="near",le="+Inf"}', values: "0+1000x12" }
    alert_rule_test:
      - { eval_time: 10m45s, alertname: HyperSyncDiskSlow, exp_alerts: [] }
      - eval_time: 11m
        alertname: HyperSyncDiskSlow
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "The disk of n1 takes longer than 100 ms to sync"
              description: "Every decision waits for it. Give the data folder a disk of its own, with a cache that survives a power cut."

  - name: HyperSyncMechanismFailed
    interval: 1m
    input_series:
      # One stays down; one is up whenever it is asked, and has failed three times.
      - { series: 'hypersync_mechanism_failed{job="hypersync",instance="n1"}', values: "0x9 1 1" }
      - { series: 'hypersync_mechanism_failed{job="hypersync",instance="n2"}', values: "0x11" }
      - { series: 'hypersync_mechanism_failures_total{job="hypersync",instance="n2"}', values: "0x9 3 3" }
      - { series: 'hypersync_mechanism_failed{job="hypersync",instance="near"}', values: "0x9 1 0" }
      - { series: 'hypersync_mechanism_failures_total{job="hypersync",instance="near"}', values: "0x9 2 2" }
    alert_rule_test:
      - { eval_time: 10m45s, alertname: HyperSyncMechanismFailed, exp_alerts: [] }
      - eval_time: 11m
        alertname: HyperSyncMechanismFailed
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "The plugin of n1 fails"
              description: "The log has the code (event node.failed); hypersync explain says what it means. The node starts it again by itself, later each time."
          - exp_labels: { severity: critical, job: hypersync, instance: n2 }
            exp_annotations:
              summary: "The plugin of n2 fails"
              description: "The log has the code (event node.failed); hypersync explain says what it means. The node starts it again by itself, later each time."

  - name: HyperSyncAuditNotWritten
    interval: 15s
    input_series:
      - { series: 'hypersync_audit_failing{job="hypersync",instance="n1"}', values: "1x4" }
      - { series: 'hypersync_audit_failing{job="hypersync",instance="near"}', values: "1x3 0" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncAuditNotWritten, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncAuditNotWritten
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "The audit log of n1 cannot be written"
              description: "Administrative acts are refused until it can. Free space, or check the disk."
