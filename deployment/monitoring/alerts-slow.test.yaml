# Like alerts.test.yaml, for rules that span hours. Evaluating them in 15-second steps would be slow.
rule_files: [alerts.yaml]
evaluation_interval: 5m
tests:
  - name: HyperSyncMemberLies
    interval: 5m
    input_series:
      - { series: 'fork_detector_forks_detected_total{job="hypersync",instance="n1"}', values: "0x14 1x15" }
      - { series: 'fork_detector_forks_detected_total{job="hypersync",instance="n2"}', values: "_x15 1x15" }
      - { series: 'fork_detector_forks_detected_total{job="hypersync",instance="near"}', values: "0x30" }
    alert_rule_test:
      - { eval_time: 70m, alertname: HyperSyncMemberLies, exp_alerts: [] }
      - eval_time: 75m
        alertname: HyperSyncMemberLies
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "A member provably sent conflicting messages (n1)"
              description: "The member.misbehaved event identifies the member. Remove it from the cluster, preserve its disk, and investigate who had access to its key."
          - exp_labels: { severity: critical, job: hypersync, instance: n2 }
            exp_annotations:
              summary: "A member provably sent conflicting messages (n2)"
              description: "The member.misbehaved event identifies the member. Remove it from the cluster, preserve its disk, and investigate who had access to its key."
      - { eval_time: 140m, alertname: HyperSyncMemberLies, exp_alerts: [] }

  - name: HyperSyncCertificateExpires
    interval: 4m
    input_series:
      # Time starts at 0. The series expire one second before and one second after the 14-day threshold.
      - { series: 'hypersync_certificate_expiry_timestamp_seconds{job="hypersync",instance="n1",certificate="peers"}', values: "1209599x16" }
      - { series: 'hypersync_certificate_expiry_timestamp_seconds{job="hypersync",instance="near",certificate="peers"}', values: "1209601x16" }
    alert_rule_test:
      - { eval_time: 55m, alertname: HyperSyncCertificateExpires, exp_alerts: [] }
      - eval_time: 1h
        alertname: HyperSyncCertificateExpires
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1, certificate: peers }
            exp_annotations:
              summary: "The certificate peers of n1 expires in 13d 22h 59m 59s"
              description: "Replace the certificate file and send SIGHUP to the node. Existing connections stay open."

  - name: HyperSyncLicenseExpires
    interval: 4m
    input_series:
      - { series: 'hypersync_license_expiry_timestamp_seconds{job="hypersync",instance="n1"}', values: "2591999x16" }
      - { series: 'hypersync_license_expiry_timestamp_seconds{job="hypersync",instance="near"}', values: "2592001x16" }
    alert_rule_test:
      - { eval_time: 55m, alertname: HyperSyncLicenseExpires, exp_alerts: [] }
      - eval_time: 1h
        alertname: HyperSyncLicenseExpires
        exp_alerts:
          - exp_labels: { severity: info, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "The license of n1 expires in 29d 22h 59m 59s"
              description: "The running cluster is not affected. After the grace period, it can no longer grow or upgrade. Run hyper-install license FILE with a renewed license on each host, or the command that hypersync status prints."

  - name: HyperSyncReleasesDiffer
    interval: 4m
    input_series:
      - { series: 'hypersync_generation_info{job="hypersync",instance="n1",cluster="shop",release="1"}', values: "1x360" }
      - { series: 'hypersync_generation_info{job="hypersync",instance="n2",cluster="shop",release="2"}', values: "1x360" }
      # This cluster runs a single release in different generations. It differs from the other cluster's release.
      - { series: 'hypersync_generation_info{job="hypersync",instance="n3",cluster="near",release="3",generation="1"}', values: "1x360" }
      - { series: 'hypersync_generation_info{job="hypersync",instance="n4",cluster="near",release="3",generation="2"}', values: "1x360" }
    alert_rule_test:
      - { eval_time: 23h55m, alertname: HyperSyncReleasesDiffer, exp_alerts: [] }
      - eval_time: 1d
        alertname: HyperSyncReleasesDiffer
        exp_alerts:
          - exp_labels: { severity: info, job: hypersync, cluster: shop }
            exp_annotations:
              summary: "Nodes have been running different releases for more than a day"
              description: "An upgrade may be incomplete. Run hyper-install generations on each host to find those on the older release."

  - name: HyperSyncBackupOverdue
    interval: 4m
    input_series:
      - { series: 'hypersync_backup_last_success_timestamp_seconds{job="hypersync",instance="n1"}', values: "0x20" }
      - { series: 'hypersync_backup_interval_seconds{job="hypersync",instance="n1"}', values: "600x20" }
      # This member's backup is always exactly two intervals old, or younger.
      - { series: 'hypersync_backup_last_success_timestamp_seconds{job="hypersync",instance="near"}', values: "-960+240x20" }
      - { series: 'hypersync_backup_interval_seconds{job="hypersync",instance="near"}', values: "600x20" }
      # This member's schedule is off.
      - { series: 'hypersync_backup_last_success_timestamp_seconds{job="hypersync",instance="off"}', values: "0x20" }
    alert_rule_test:
      - { eval_time: 45m, alertname: HyperSyncBackupOverdue, exp_alerts: [] }
      - eval_time: 1h
        alertname: HyperSyncBackupOverdue
        exp_alerts:
          - exp_labels: { severity: critical, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "n1 has no recent backup"
              description: "No backup has succeeded for two intervals. Run hypersync status on that host for the cause, and check that its hypersync-backup timer is active."

  - name: HyperSyncBackupFailing
    interval: 4m
    input_series:
      - { series: 'hypersync_backup_failing{job="hypersync",instance="n1"}', values: "1x10" }
      - { series: 'hypersync_backup_failing{job="hypersync",instance="near"}', values: "1x5 0x4" }
    alert_rule_test:
      - { eval_time: 25m, alertname: HyperSyncBackupFailing, exp_alerts: [] }
      - eval_time: 30m
        alertname: HyperSyncBackupFailing
        exp_alerts:
          - exp_labels: { severity: warning, job: hypersync, instance: n1 }
            exp_annotations:
              summary: "The scheduled backups of n1 are failing"
              description: "Its earlier backups are kept. Run hypersync status on that host for the cause, and hypersync backups run to try again."
