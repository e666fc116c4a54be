# Alerts on what a node exports under /metrics. Each says what it means for people and what to do first.
# increase() extrapolates a little, so "more than 5" is written > 5.5.
# promtool check rules alerts.yaml; promtool test rules alerts*.test.yaml
groups:
  - name: hypersync-cluster
    rules:
      - alert: HyperSyncNodeDown
        expr: up{job="hypersync"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "The process is gone or cannot be reached. The others go on while enough of them are left. Look at its log; start it again: it goes on from its own disk."

      - alert: HyperSyncNoQuorum
        expr: hypersync_quorum_failure_tolerance < 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} sees too few members: nothing is decided"
          description: "Nothing that was acknowledged is lost. Bring members back, or the network between them; hypersync_peer_connected says whom each one misses."

      - alert: HyperSyncNoSpareMember
        expr: hypersync_quorum_failure_tolerance == 0 and hypersync_members > 2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "If one more member fails, the cluster stops ({{ $labels.instance }})"
          description: "Bring back the member that is away, or replace it: a new one joins by a migration with other members."

      - alert: HyperSyncNotReady
        expr: hypersync_ready == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot make progress"
          description: "It sees no leader or no quorum. GET /readyz on the node says which; balancers send it nothing meanwhile."

      # Not where members take turns by design, nor just after a migration from there.
      - alert: HyperSyncLeaderChangesOften
        expr: >-
          increase(hypersync_leader_changes_total[15m]) > 5.5
          unless on (job, instance) last_over_time(hypersync_node_info{mechanism=~"simple-bft|proof-of-stake|tendermint|hotstuff"}[15m])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The leader of {{ $labels.instance }} changes again and again"
          description: "Usually a slow disk, a busy machine or a bad network: compare hypersync_storage_sync_duration_seconds and hypersync_peer_round_trip_seconds with the election timeout."

      - alert: HyperSyncMigrationStuck
        expr: hypersync_migration_active == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A migration does not end ({{ $labels.instance }})"
          description: "hypersync_migration_lag_members says how many are not in the epoch yet; hypersync migrate status names them."

  - name: hypersync-speed
    rules:
      # Proof of stake needs several slots of a second for every commit.
      - alert: HyperSyncCommitsSlow
        expr: >-
          histogram_quantile(0.99, rate(hypersync_commit_duration_seconds_bucket[5m])) > 1
          unless on (job, instance) hypersync_node_info{mechanism="proof-of-stake"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "One commit in a hundred takes longer than a second on {{ $labels.instance }}"
          description: "Look at the disk (hypersync_storage_sync_duration_seconds), then at the network, then at the load."

      - alert: HyperSyncProposalsUnanswered
        expr: rate(hypersync_proposals_total{outcome="unanswered"}[5m]) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Clients of {{ $labels.instance }} get no answer in time"
          description: "Their proposals may still take effect; repeated with the same session or Idempotency-Key they do so once."

      - alert: HyperSyncDiskSlow
        expr: histogram_quantile(0.99, rate(hypersync_storage_sync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} takes longer than 100 ms to sync"
          description: "Every decision waits for it. Give the data folder a disk of its own, with a cache that survives a power cut."

  - name: hypersync-faults
    rules:
      - alert: HyperSyncMechanismFailed
        expr: hypersync_mechanism_failed == 1 or increase(hypersync_mechanism_failures_total[10m]) > 2.5
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The plugin of {{ $labels.instance }} fails"
          description: "The log has the code (event node.failed); hypersync explain says what it means. The node starts it again by itself, later each time."

      # The counter is there only where members may lie: after a migration to there, its first sample may be 1 already.
      - alert: HyperSyncMemberLies
        expr: >-
          increase(fork_detector_forks_detected_total[1h]) > 0
          or (fork_detector_forks_detected_total > 0 unless last_over_time(fork_detector_forks_detected_total[1d] offset 1h))
        labels: { severity: critical }
        annotations:
          summary: "A member contradicted itself, provably ({{ $labels.instance }})"
          description: "The event member.misbehaved names it. Take it out of the cluster, keep its disk, and look for who had its key."

      - alert: HyperSyncAuditNotWritten
        expr: hypersync_audit_failing == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The audit log of {{ $labels.instance }} cannot be written"
          description: "Administrative acts are refused until it can. Free space, or check the disk."

  - name: hypersync-expiry
    rules:
      - alert: HyperSyncCertificateExpires
        expr: hypersync_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The certificate {{ $labels.certificate }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Put the new one in its place and send SIGHUP: no connection is lost."

      - alert: HyperSyncLicenseExpires
        expr: hypersync_license_expiry_timestamp_seconds - time() < 30 * 86400
        for: 1h
        labels: { severity: info }
        annotations:
          summary: "The license of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "The cluster goes on; new installations and larger clusters need the next license."

      # Where one job scrapes several clusters, give their targets a label cluster.
      - alert: HyperSyncReleasesDiffer
        expr: count by (job, cluster) (count by (job, cluster, release) (hypersync_generation_info)) > 1
        for: 1d
        labels: { severity: info }
        annotations:
          summary: "Nodes run different releases since a day"
          description: "An upgrade stopped half-way: hyper-install generations on each host says where."
