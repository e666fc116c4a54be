# promtool test rules alerts.test.yaml alerts-slow.test.yaml
# One group per rule. Series labeled "near" stay just within the threshold; promtool fails if they alert.
# Each rule is also evaluated just before it is due to fire. ../test/monitoring.test.ts requires these cases.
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
              summary: "n1 is down"
              description: "The process has stopped or is unreachable. The cluster stays available while a quorum remains. Check the node's log and restart it; it recovers from its data directory."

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
              summary: "n1 cannot reach a quorum"
              description: "The node cannot commit writes. No acknowledged write is lost. Restore the members or the network; hypersync_member_up shows which members are down."

  - name: HyperSyncNoSpareMember
    interval: 1m
    input_series:
      - { series: 'hypersync_quorum_failure_tolerance{job="hypersync",instance="n1"}', values: "0x10" }
      - { series: 'hypersync_members{job="hypersync",instance="n1"}', values: "3x10" }
      - { series: 'hypersync_quorum_failure_tolerance{job="hypersync",instance="near"}', values: "1x10" }
      - { series: 'hypersync_members{job="hypersync",instance="near"}', values: "3x10" }
      # Two members never tolerate a failure, and HyperSyncNoQuorum covers a lost quorum.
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
              summary: "The cluster cannot tolerate another member failure (n1)"
              description: "Restore the unreachable member, or replace it if its host is lost. hypersync status names it."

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
              description: "The node is stalled or behind, or has no leader or no quorum; GET /readyz gives the reason. Load balancers that check readiness send it no traffic."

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
              summary: "The leader of n1 changes frequently"
              description: "The usual cause is a slow disk, an overloaded machine or an unreliable network. Compare hypersync_storage_sync_duration_seconds and hypersync_peer_round_trip_seconds with the election timeout."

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
              summary: "A migration has been running for more than 15 minutes (n1)"
              description: "hypersync_migration_lag_members counts the members that have not entered the new epoch. Run hypersync migrate status to list them."

  - name: HyperSyncCommitsSlow
    interval: 1m
    input_series:
      # 1.1 % of commits are slow in one series, and 0.9 % in the other.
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
              summary: "The p99 commit latency exceeds 1 s on n1"
              description: "Check fsync latency (hypersync_storage_sync_duration_seconds), then the network, then the load."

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
              summary: "Proposals to n1 are timing out"
              description: "A proposal that timed out may still be applied. A retry with the same session or Idempotency-Key is applied only once."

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
              summary: "The p99 fsync latency of n1 exceeds 100 ms"
              description: "Every commit waits for fsync. Put the data directory on a dedicated disk with power-loss protection."

  - name: HyperSyncMechanismFailed
    interval: 1m
    input_series:
      # One plugin stays down. The other is up at every scrape but has failed three times.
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
              summary: "The mechanism plugin of n1 is failing"
              description: "Find the error code in the node.failed log event and look it up with hypersync explain. The node restarts the plugin automatically, with backoff."
          - exp_labels: { severity: critical, job: hypersync, instance: n2 }
            exp_annotations:
              summary: "The mechanism plugin of n2 is failing"
              description: "Find the error code in the node.failed log event and look it up with hypersync explain. The node restarts the plugin automatically, with backoff."

  - name: HyperSyncDamageFound
    interval: 1m
    input_series:
      # A node that finds damage while it starts never reports a zero.
      - { series: 'hypersync_state_damage_total{job="hypersync",instance="n1",kind="index"}', values: "1x70" }
      - { series: 'hypersync_state_damage_total{job="hypersync",instance="n2",kind="segment"}', values: "0x64 1x5" }
      - { series: 'hypersync_state_damage_total{job="hypersync",instance="near",kind="index"}', values: "0x70" }
    alert_rule_test:
      - eval_time: 1m
        alertname: HyperSyncDamageFound
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 has found damaged or diverged data in the last hour"
              description: "The state.damaged and state.repaired events say what it found and whether it is repaired. Check the disk and the memory of the machine."
      - { eval_time: 64m, alertname: HyperSyncDamageFound, exp_alerts: [] }
      - eval_time: 66m
        alertname: HyperSyncDamageFound
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n2 }
            exp_annotations:
              summary: "n2 has found damaged or diverged data in the last hour"
              description: "The state.damaged and state.repaired events say what it found and whether it is repaired. Check the disk and the memory of the machine."

  - name: HyperSyncDamageNotRepaired
    interval: 1m
    input_series:
      - { series: 'hypersync_state_unrepaired{job="hypersync",instance="n1",kind="segment"}', values: "1x5" }
      - { series: 'hypersync_state_unrepaired{job="hypersync",instance="near",kind="segment"}', values: "1 0x4" }
    alert_rule_test:
      - { eval_time: 4m, alertname: HyperSyncDamageNotRepaired, exp_alerts: [] }
      - eval_time: 5m
        alertname: HyperSyncDamageNotRepaired
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n1, kind: segment }
            exp_annotations:
              summary: "n1 has not repaired damage of kind segment"
              description: "Run hypersync status on the node for the cause and the steps, and hypersync check to compare all members."

  - name: HyperSyncIdentityAlarm
    interval: 1m
    input_series:
      - { series: 'hypersync_identity_alarms{job="hypersync",instance="n1"}', values: "0 1x3" }
      - { series: 'hypersync_identity_alarms{job="hypersync",instance="near"}', values: "0 1 0 0" }
    alert_rule_test:
      - { eval_time: 0m, alertname: HyperSyncIdentityAlarm, exp_alerts: [] }
      - eval_time: 3m
        alertname: HyperSyncIdentityAlarm
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 has met a peer that is not who it should be"
              description: "A peer belongs to another cluster with the same names, runs twice, or claims an epoch without proof. Run hypersync status on the node for the peer and the steps."

  - name: HyperSyncNotRejoining
    interval: 1m
    input_series:
      - { series: 'hypersync_rejoining{job="hypersync",instance="n1"}', values: "0 1x3" }
      - { series: 'hypersync_rejoining{job="hypersync",instance="near"}', values: "0 1 0 0" }
    alert_rule_test:
      - { eval_time: 2m, alertname: HyperSyncNotRejoining, exp_alerts: [] }
      - eval_time: 3m
        alertname: HyperSyncNotRejoining
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 has lost its data and has not been readmitted"
              description: "Run hypersync status on the node for the cause and the steps."

  - name: HyperSyncMultiSignaturesStopped
    interval: 1m
    input_series:
      - { series: 'hypersync_multisig_stopped{job="hypersync",instance="n1"}', values: "1x2" }
      - { series: 'hypersync_multisig_stopped{job="hypersync",instance="near"}', values: "1 1 0" }
    alert_rule_test:
      - { eval_time: 1m, alertname: HyperSyncMultiSignaturesStopped, exp_alerts: [] }
      - eval_time: 2m
        alertname: HyperSyncMultiSignaturesStopped
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 completes no multi-signature certificates"
              description: "Writes are not affected, but epochs that end meanwhile stay uncertified. hypersync status gives the reason and the next step."

  - name: HyperSyncStateNearlyFull
    interval: 1m
    input_series:
      - { series: 'hypersync_state_size_bytes{job="hypersync",instance="n1"}', values: "900x5" }
      - { series: 'hypersync_state_quota_bytes{job="hypersync",instance="n1"}', values: "1000x5" }
      - { series: 'hypersync_state_size_bytes{job="hypersync",instance="near"}', values: "800x5" }
      - { series: 'hypersync_state_quota_bytes{job="hypersync",instance="near"}', values: "1000x5" }
    alert_rule_test:
      - { eval_time: 4m, alertname: HyperSyncStateNearlyFull, exp_alerts: [] }
      - eval_time: 5m
        alertname: HyperSyncStateNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "The state of n1 uses 90% of its quota"
              description: "Writes that grow the state are refused at the quota. Delete keys, or raise the quota with hypersync quota."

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
              description: "Administrative operations are rejected until the audit log is writable. Free disk space or check the disk."

  - name: HyperSyncLicenseUnusable
    interval: 15s
    input_series:
      - { series: 'hypersync_license_unusable{job="hypersync",instance="n1"}', values: "0x3 1" }
      - { series: 'hypersync_license_unusable{job="hypersync",instance="near"}', values: "0x4" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncLicenseUnusable, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncLicenseUnusable
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 cannot start again with its license"
              description: "Its license is missing, revoked or too small. Do not restart the node. Run hyper-install license FILE with a new license, or the command that hypersync status prints."

  - name: HyperSyncQuarantined
    interval: 15s
    input_series:
      - { series: 'hypersync_quarantined{job="hypersync",instance="n1"}', values: "0x3 1" }
      - { series: 'hypersync_quarantined{job="hypersync",instance="near"}', values: "0x4" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncQuarantined, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncQuarantined
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 is running a quarantined plugin or runtime"
              description: "Run hypersync status for the reason. Do not restart the node before hyper-install upgrade has installed a replacement or the cluster has migrated to another mechanism."

  - name: HyperSyncUpgradeStuck
    interval: 15s
    input_series:
      - { series: 'hypersync_upgrade_stuck{job="hypersync",instance="n1"}', values: "1x4" }
      - { series: 'hypersync_upgrade_stuck{job="hypersync",instance="near"}', values: "1x3 0" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncUpgradeStuck, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncUpgradeStuck
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 reports that an upgrade is stuck"
              description: "The upgrade was stopped, but a member cannot go back. Run hypersync upgrade status to see what it waits for, and start the member or updater that is down."

  - name: HyperSyncSecuritySettingsDiffer
    interval: 1m
    input_series:
      - { series: 'hypersync_security_peer_differs{job="hypersync",instance="n2",peer="n3"}', values: "1x10" }
      - { series: 'hypersync_security_peer_differs{job="hypersync",instance="near",peer="n3"}', values: "1x9 0" }
    alert_rule_test:
      - { eval_time: 9m45s, alertname: HyperSyncSecuritySettingsDiffer, exp_alerts: [] }
      - eval_time: 10m
        alertname: HyperSyncSecuritySettingsDiffer
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n2, peer: n3 }
            exp_annotations:
              summary: "The security settings of n2 differ from those of n3"
              description: "A client gets different rights from different members. Run hypersync status for the settings, then correct the files. Except for token files, hypersync access adopt also ends the difference."

  - name: HyperSyncCertificateNeedsRenewal
    interval: 15s
    input_series:
      - { series: 'hypersync_certificate_due_timestamp_seconds{job="hypersync",instance="n1",kind="client",name="shop",renewal="run it"}', values: "600x4" }
      - { series: 'hypersync_certificate_due_timestamp_seconds{job="hypersync",instance="n2",kind="client",name="shop",renewal="run it"}', values: "600x4" }
      - { series: 'hypersync_certificate_due_timestamp_seconds{job="hypersync",instance="n1",kind="client",name="near",renewal="run it"}', values: "600x3 stale" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncCertificateNeedsRenewal, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncCertificateNeedsRenewal
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, kind: client, name: shop, renewal: run it }
            exp_annotations:
              summary: "The certificate of the client shop is valid only until 1970-01-01 00:10:00 +0000 UTC"
              description: "To renew it, run it."

  - name: HyperSyncSecurityProblem
    interval: 15s
    input_series:
      - { series: 'hypersync_security_problem{job="hypersync",instance="n1",kind="policy-refused"}', values: "1x4" }
      - { series: 'hypersync_security_problem{job="hypersync",instance="near",kind="policy-refused"}', values: "1x3 0" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncSecurityProblem, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncSecurityProblem
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1, kind: policy-refused }
            exp_annotations:
              summary: "n1 has the security problem policy-refused"
              description: "Run hypersync status on that host for the cause and the next step."

  - name: HyperSyncUpgradeBlocked
    interval: 1m
    input_series:
      - { series: 'hypersync_upgrade_blocked{job="hypersync",instance="n1"}', values: "1x15" }
      - { series: 'hypersync_upgrade_blocked{job="hypersync",instance="near"}', values: "1x14 0" }
    alert_rule_test:
      - { eval_time: 14m45s, alertname: HyperSyncUpgradeBlocked, exp_alerts: [] }
      - eval_time: 15m
        alertname: HyperSyncUpgradeBlocked
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 cannot start an unattended upgrade that is due"
              description: "Run hypersync upgrade auto for the reason, such as a host without an updater. Until it is fixed, the cluster gets no new release."

  - name: HyperSyncUpgradeFailed
    interval: 15s
    input_series:
      - { series: 'hypersync_upgrade_state{job="hypersync",instance="n1",state="rolled-back"}', values: "1x4" }
      - { series: 'hypersync_upgrade_ended_timestamp_seconds{job="hypersync",instance="n1"}', values: "0x4" }
      - { series: 'hypersync_upgrade_state{job="hypersync",instance="n2",state="cancelled"}', values: "1x4" }
      - { series: 'hypersync_upgrade_ended_timestamp_seconds{job="hypersync",instance="n2"}', values: "0x4" }
      - { series: 'hypersync_upgrade_state{job="hypersync",instance="n3",state="stopped"}', values: "1x4" }
      - { series: 'hypersync_upgrade_ended_timestamp_seconds{job="hypersync",instance="n3"}', values: "-86339x4" }
      # This one ended exactly a day before the last evaluation.
      - { series: 'hypersync_upgrade_state{job="hypersync",instance="near",state="rolled-back"}', values: "1x4" }
      - { series: 'hypersync_upgrade_ended_timestamp_seconds{job="hypersync",instance="near"}', values: "-86340x4" }
      - { series: 'hypersync_upgrade_state{job="hypersync",instance="upgraded",state="done"}', values: "1x4" }
      - { series: 'hypersync_upgrade_ended_timestamp_seconds{job="hypersync",instance="upgraded"}', values: "0x4" }
      - { series: 'hypersync_upgrade_state{job="hypersync",instance="upgraded",state="rolled-back"}', values: "0x4" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncUpgradeFailed, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncUpgradeFailed
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1, state: rolled-back }
            exp_annotations:
              summary: "n1 reports that the latest upgrade ended in the state rolled-back"
              description: "Run hypersync upgrade status for the reason and the release of each member. After the state stopped, their releases may differ."
          - exp_labels: { severity: warning, job: hypersync, instance: n2, state: cancelled }
            exp_annotations:
              summary: "n2 reports that the latest upgrade ended in the state cancelled"
              description: "Run hypersync upgrade status for the reason and the release of each member. After the state stopped, their releases may differ."
          - exp_labels: { severity: warning, job: hypersync, instance: n3, state: stopped }
            exp_annotations:
              summary: "n3 reports that the latest upgrade ended in the state stopped"
              description: "Run hypersync upgrade status for the reason and the release of each member. After the state stopped, their releases may differ."

  - name: HyperSyncMemberStalled
    interval: 15s
    input_series:
      - { series: 'hypersync_stalled{job="hypersync",instance="n1"}', values: "1x4" }
      - { series: 'hypersync_stalled{job="hypersync",instance="near"}', values: "0x4" }
    alert_rule_test:
      - { eval_time: 15s, alertname: HyperSyncMemberStalled, exp_alerts: [] }
      - eval_time: 30s
        alertname: HyperSyncMemberStalled
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 is stalled"
              description: "Its disk hangs or its writes do not commit, so it does not count toward the quorum. Run hypersync status on it, and check its disk and network."

  - name: HyperSyncSlowSyncs
    interval: 15s
    input_series:
      - { series: 'hypersync_storage_slow_syncs_total{job="hypersync",instance="n1"}', values: "0x40 1 2 3" }
      - { series: 'hypersync_storage_slow_syncs_total{job="hypersync",instance="near"}', values: "0x40 1 2 2" }
    alert_rule_test:
      - { eval_time: 10m30s, alertname: HyperSyncSlowSyncs, exp_alerts: [] }
      - eval_time: 10m45s
        alertname: HyperSyncSlowSyncs
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "Syncs on n1 repeatedly take more than a second"
              description: "Writes pause, and the member may lose its leadership. Look for other users of its disk and for a throttled volume."

  - name: HyperSyncDiskSpaceLow
    interval: 15s
    input_series:
      - { series: 'hypersync_storage_space_low{job="hypersync",instance="n1"}', values: "1x20" }
      - { series: 'hypersync_storage_space_low{job="hypersync",instance="near"}', values: "0x20" }
    alert_rule_test:
      - { eval_time: 4m45s, alertname: HyperSyncDiskSpaceLow, exp_alerts: [] }
      - eval_time: 5m
        alertname: HyperSyncDiskSpaceLow
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "The disk of n1 is nearly full"
              description: "The member stops taking part once the disk is full. Enlarge the volume or free space; hypersync_storage_free_bytes shows what is left."

  - name: HyperSyncDataKeysMissing
    interval: 15s
    input_series:
      - { series: 'hypersync_personal_values_missing_key{job="hypersync",instance="n1"}', values: "3x4" }
      - { series: 'hypersync_personal_values_missing_key{job="hypersync",instance="near"}', values: "0x4" }
    alert_rule_test:
      - { eval_time: 45s, alertname: HyperSyncDataKeysMissing, exp_alerts: [] }
      - eval_time: 1m
        alertname: HyperSyncDataKeysMissing
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 lacks the data keys of 3 personal values"
              description: "Enable personal data on every member, and run hypersync personal-data keys restore with the newest key backup."
