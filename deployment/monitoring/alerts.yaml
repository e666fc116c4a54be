# Alerting rules for the metrics that nodes, forges and agents export at /metrics. Each description gives the impact and a first step.
# increase() extrapolates a little, so "more than 5" is written > 5.5.
# If one job scrapes several clusters, add a "cluster" label to their targets. chart.ts adapts these rules for the Helm chart.
# promtool check rules alerts.yaml; promtool test rules alerts*.test.yaml
groups:
  - name: hypersync-cluster
    rules:
      - alert: HyperSyncNodeDown
        expr: up{job="hypersync"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: "The process has stopped or is unreachable. The cluster stays available while a quorum remains. Check the node's log and restart it; it recovers from its data directory."

      # Service discovery drops the target of a pod that is gone, so its series end and "up" never becomes 0. This rule
      # therefore remembers each cluster for a week. Silence it for a cluster that you have removed.
      - alert: HyperSyncClusterDown
        expr: >-
          group by (job, cluster, namespace) (last_over_time(up{job="hypersync"}[7d]))
          unless group by (job, cluster, namespace) (up{job="hypersync"} == 1)
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "No member of {{ or $labels.cluster $labels.job }} answers"
          description: "The cluster is down, or Prometheus cannot scrape it, so no other alert can report on it. Check that its pods or hosts run, and then the targets of Prometheus."

      - alert: HyperSyncMembersMissing
        expr: >-
          max by (job, cluster, namespace) (hypersync_members)
          - count by (job, cluster, namespace) (up{job="hypersync"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Prometheus has no target for {{ $value }} of the members of {{ or $labels.cluster $labels.job }}"
          description: "A pod is gone or cannot be scheduled, or a host is not among the targets. hypersync status names the members that are down."

      - alert: HyperSyncNoQuorum
        expr: hypersync_quorum_failure_tolerance < 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot reach a quorum"
          description: "The node cannot commit writes. No acknowledged write is lost. Restore the members or the network; hypersync_member_up shows which members are down."

      - alert: HyperSyncNoSpareMember
        expr: hypersync_quorum_failure_tolerance == 0 and hypersync_members > 2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The cluster cannot tolerate another member failure ({{ $labels.instance }})"
          description: "Restore the unreachable member, or replace it if its host is lost. hypersync status names it."

      - alert: HyperSyncNotReady
        expr: hypersync_ready == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot make progress"
          description: "The node is stalled or behind, or has no leader or no quorum; GET /readyz gives the reason. Load balancers that check readiness send it no traffic."

      # Excludes mechanisms that rotate the leader by design, also just after a migration away from one.
      - alert: HyperSyncLeaderChangesOften
        expr: >-
          increase(hypersync_leader_changes_total[15m]) > 5.5
          unless on (job, cluster, namespace, instance) last_over_time(hypersync_node_info{mechanism=~"simple-bft|proof-of-stake|tendermint|hotstuff"}[15m])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The leader of {{ $labels.instance }} changes frequently"
          description: "The usual cause is a slow disk, an overloaded machine or an unreliable network. Compare hypersync_storage_sync_duration_seconds and hypersync_peer_round_trip_seconds with the election timeout."

      - alert: HyperSyncMigrationStuck
        expr: hypersync_migration_active == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A migration has been running for more than 15 minutes ({{ $labels.instance }})"
          description: "hypersync_migration_lag_members counts the members that have not entered the new epoch. Run hypersync migrate status to list them."

  - name: hypersync-speed
    rules:
      # Excludes proof-of-stake, where a commit takes several seconds if its slots follow the clock.
      - alert: HyperSyncCommitsSlow
        expr: >-
          histogram_quantile(0.99, rate(hypersync_commit_duration_seconds_bucket[5m])) > 1
          unless on (job, cluster, namespace, instance) hypersync_node_info{mechanism="proof-of-stake"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The p99 commit latency exceeds 1 s on {{ $labels.instance }}"
          description: "Check fsync latency (hypersync_storage_sync_duration_seconds), then the network, then the load."

      - alert: HyperSyncProposalsUnanswered
        expr: rate(hypersync_proposals_total{outcome="unanswered"}[5m]) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Proposals to {{ $labels.instance }} are timing out"
          description: "A proposal that timed out may still be applied. A retry with the same session or Idempotency-Key is applied only once."

      - alert: HyperSyncDiskSlow
        expr: histogram_quantile(0.99, rate(hypersync_storage_sync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The p99 fsync latency of {{ $labels.instance }} exceeds 100 ms"
          description: "Every commit waits for fsync. Put the data directory on a dedicated disk with power-loss protection."

  - name: hypersync-faults
    rules:
      - alert: HyperSyncMechanismFailed
        expr: hypersync_mechanism_failed == 1 or increase(hypersync_mechanism_failures_total[10m]) > 2.5
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The mechanism plugin of {{ $labels.instance }} is failing"
          description: "Find the error code in the node.failed log event and look it up with hypersync explain. The node restarts the plugin automatically, with backoff."

      # The counter exists only under Byzantine mechanisms, so its first sample after a migration may already be 1.
      - alert: HyperSyncMemberLies
        expr: >-
          increase(fork_detector_forks_detected_total[1h]) > 0
          or (fork_detector_forks_detected_total > 0 unless last_over_time(fork_detector_forks_detected_total[1d] offset 1h))
        labels: { severity: critical }
        annotations:
          summary: "A member provably sent conflicting messages ({{ $labels.instance }})"
          description: "The member.misbehaved event identifies the member. Remove it from the cluster, preserve its disk, and investigate who had access to its key."

      - alert: HyperSyncMultiSignaturesStopped
        expr: hypersync_multisig_stopped == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} completes no multi-signature certificates"
          description: "Writes are not affected, but epochs that end meanwhile stay uncertified. hypersync status gives the reason and the next step."

      - alert: HyperSyncMemberStalled
        expr: hypersync_stalled == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is stalled"
          description: "Its disk hangs or its writes do not commit, so it does not count toward the quorum. Run hypersync status on it, and check its disk and network."

      - alert: HyperSyncSlowSyncs
        expr: increase(hypersync_storage_slow_syncs_total[10m]) > 2.5
        labels: { severity: warning }
        annotations:
          summary: "Syncs on {{ $labels.instance }} repeatedly take more than a second"
          description: "Writes pause, and the member may lose its leadership. Look for other users of its disk and for a throttled volume."

      - alert: HyperSyncDiskSpaceLow
        expr: hypersync_storage_space_low == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full"
          description: "The member stops taking part once the disk is full. Enlarge the volume or free space; hypersync_storage_free_bytes shows what is left."

      - alert: HyperSyncStateNearlyFull
        expr: hypersync_state_size_bytes / hypersync_state_quota_bytes > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The state of {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota"
          description: "Writes that grow the state are refused at the quota. Delete keys, or raise the quota with hypersync quota."

      - alert: HyperSyncDamageFound
        expr: sum without (kind) (hypersync_state_damage_total) > 0 unless sum without (kind) (hypersync_state_damage_total) == sum without (kind) (hypersync_state_damage_total offset 1h)
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has found damaged or diverged data in the last hour"
          description: "The state.damaged and state.repaired events say what it found and whether it is repaired. Check the disk and the memory of the machine."

      - alert: HyperSyncDamageNotRepaired
        expr: hypersync_state_unrepaired > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has not repaired damage of kind {{ $labels.kind }}"
          description: "Run hypersync status on the node for the cause and the steps, and hypersync check to compare all members."

      - alert: HyperSyncIdentityAlarm
        expr: hypersync_identity_alarms > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has met a peer that is not who it should be"
          description: "A peer belongs to another cluster with the same names, runs twice, or claims an epoch without proof. Run hypersync status on the node for the peer and the steps."

      - alert: HyperSyncNotRejoining
        expr: hypersync_rejoining > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has lost its data and has not been readmitted"
          description: "Run hypersync status on the node for the cause and the steps."

      - alert: HyperSyncAuditNotWritten
        expr: hypersync_audit_failing == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The audit log of {{ $labels.instance }} cannot be written"
          description: "Administrative operations are rejected until the audit log is writable. Free disk space or check the disk."

  - name: hypersync-upgrades
    rules:
      - alert: HyperSyncUpgradeStuck
        expr: hypersync_upgrade_stuck == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reports that an upgrade is stuck"
          description: "The upgrade was stopped, but a member cannot go back. Run hypersync upgrade status to see what it waits for, and start the member or updater that is down."

      # It ends after a day, or when the next upgrade starts.
      - alert: HyperSyncDataKeysMissing
        expr: hypersync_personal_values_missing_key > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} lacks the data keys of {{ $value }} personal values"
          description: "Enable personal data on every member, and run hypersync personal-data keys restore with the newest key backup."

      - alert: HyperSyncUpgradeFailed
        expr: hypersync_upgrade_state{state=~"cancelled|rolled-back|stopped"} == 1 and ignoring (state) time() - hypersync_upgrade_ended_timestamp_seconds < 86400
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} reports that the latest upgrade ended in the state {{ $labels.state }}"
          description: "Run hypersync upgrade status for the reason and the release of each member. After the state stopped, their releases may differ."

      # The scheduler plans every ten minutes, so this takes two plans in a row.
      - alert: HyperSyncUpgradeBlocked
        expr: hypersync_upgrade_blocked == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot start an unattended upgrade that is due"
          description: "Run hypersync upgrade auto for the reason, such as a host without an updater. Until it is fixed, the cluster gets no new release."

  - name: hypersync-backups
    rules:
      # A member that has never had a backup reports the time 0. The delay lets a host that was off make up for it.
      - alert: HyperSyncBackupOverdue
        expr: time() - hypersync_backup_last_success_timestamp_seconds > 2 * hypersync_backup_interval_seconds
        for: 30m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no recent backup"
          description: "No backup has succeeded for two intervals. Run hypersync status on that host for the cause, and check that its hypersync-backup timer is active."

      - alert: HyperSyncBackupFailing
        expr: hypersync_backup_failing == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The scheduled backups of {{ $labels.instance }} are failing"
          description: "Its earlier backups are kept. Run hypersync status on that host for the cause, and hypersync backups run to try again."

  - name: hypersync-security
    rules:
      # Members differ for a while whenever changed files are rolled out.
      - alert: HyperSyncSecuritySettingsDiffer
        expr: hypersync_security_peer_differs > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The security settings of {{ $labels.instance }} differ from those of {{ $labels.peer }}"
          description: "A client gets different rights from different members. Run hypersync status for the settings, then correct the files. Except for token files, hypersync access adopt also ends the difference."

      - alert: HyperSyncSecurityProblem
        expr: hypersync_security_problem == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has the security problem {{ $labels.kind }}"
          description: "Run hypersync status on that host for the cause and the next step."

  - name: hypersync-expiry
    rules:
      - alert: HyperSyncCertificateExpires
        expr: hypersync_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The certificate {{ $labels.certificate }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Replace the certificate file and send SIGHUP to the node. Existing connections stay open."

      - alert: HyperSyncCertificateNeedsRenewal
        expr: min without (instance, pod) (hypersync_certificate_due_timestamp_seconds)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The certificate of the {{ $labels.kind }} {{ $labels.name }} is valid only until {{ $value | humanizeTimestamp }}"
          description: "To renew it, {{ $labels.renewal }}."

      - alert: HyperSyncQuarantined
        expr: hypersync_quarantined == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is running a quarantined plugin or runtime"
          description: "Run hypersync status for the reason. Do not restart the node before hyper-install upgrade has installed a replacement or the cluster has migrated to another mechanism."

      - alert: HyperSyncLicenseUnusable
        expr: hypersync_license_unusable == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot start again with its license"
          description: "Its license is missing, revoked or too small. Do not restart the node. Run hyper-install license FILE with a new license, or the command that hypersync status prints."

      - alert: HyperSyncLicenseExpires
        expr: hypersync_license_expiry_timestamp_seconds - time() < 30 * 86400
        for: 1h
        labels: { severity: info }
        annotations:
          summary: "The license of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "The running cluster is not affected. After the grace period, it can no longer grow or upgrade. Run hyper-install license FILE with a renewed license on each host, or the command that hypersync status prints."

      - alert: HyperSyncReleasesDiffer
        expr: count by (job, cluster, namespace) (count by (job, cluster, namespace, release) (hypersync_generation_info)) > 1
        for: 1d
        labels: { severity: info }
        annotations:
          summary: "Nodes have been running different releases for more than a day"
          description: "An upgrade may be incomplete. Run hyper-install generations on each host to find those on the older release."

  # These metrics come from hypersync federation forge and hypersync federation agent.
  - name: hypersync-federation
    rules:
      # A split brain often heals between two scrapes, so the counter is checked as well.
      - alert: HyperSyncFederationSplitBrain
        expr: hypersync_federation_split_brain == 1 or increase(hypersync_federation_split_brains_total[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "More than one agent has acted as the leader of {{ $labels.environment }}"
          description: "Run hypersync federation history, and check what each leader deployed. The consensus-lease method prevents this."

      - alert: HyperSyncFederationNoLeader
        expr: hypersync_federation_has_leader == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The environment {{ $labels.environment }} has no leader"
          description: "Deploys are refused, and running containers are not affected. Check that an agent runs and can reach the forge or the cluster."

      # Like HyperSyncClusterDown, this rule remembers each environment for a week.
      - alert: HyperSyncFederationDown
        expr: >-
          group by (environment) (last_over_time(hypersync_federation_has_leader[7d]))
          unless group by (environment) (hypersync_federation_has_leader)
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "Nothing reports on the environment {{ $labels.environment }}"
          description: "Its forge is down, or Prometheus cannot scrape it, so a lost leader would go unnoticed. Check the forge, and then the targets of Prometheus."

      - alert: HyperSyncFederationLeaderChanges
        expr: increase(hypersync_federation_leader_changes_total[15m]) > 3.5
        labels: { severity: warning }
        annotations:
          summary: "The leader of {{ $labels.environment }} changed more than three times in 15 minutes"
          description: "An agent may be restarting repeatedly or losing its network. Run hypersync federation history to find it."

      - alert: HyperSyncFederationStalePeers
        expr: hypersync_federation_stale_peers > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} of the agents of {{ $labels.environment }} stopped sending heartbeats"
          description: "A stale agent cannot take over. Run hypersync federation status to find it."

      - alert: HyperSyncFederationForgeUnreachable
        expr: hypersync_federation_agent_forge_reachable == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The agent {{ $labels.instance }} cannot reach the forge"
          description: "With the highest-epoch method, the agent cannot lead for long without the forge. Its log gives the cause."
