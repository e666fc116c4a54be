# As alerts.test.yaml, for the rules that take hours: in steps of 15 seconds they would cost promtool seconds.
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
              summary: "A member contradicted itself, provably (n1)"
              description: "The event member.misbehaved names it. Take it out of the cluster, keep its disk, and look for who had its key."
          - exp_labels: { severity: critical, job: hypersync, instance: n2 }
            exp_annotations:
              summary: "A member contradicted itself, provably (n2)"
              description: "The event member.misbehaved names it. Take it out of the cluster, keep its disk, and look for who had its key."
      - { eval_time: 140m, alertname: HyperSyncMemberLies, exp_alerts: [] }

  - name: HyperSyncCertificateExpires
    interval: 4m
    input_series:
      # The clock begins at 0: a second under 14 days, and a second over.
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
              description: "Put the new one in its place and send SIGHUP: no connection is lost."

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
              description: "The cluster goes on; new installations and larger clusters need the next license."

  - name: HyperSyncReleasesDiffer
    interval: 4m
    input_series:
      - { series: 'hypersync_generation_info{job="hypersync",instance="n1",cluster="shop",release="1"}', values: "1x360" }
      - { series: 'hypersync_generation_info{job="hypersync",instance="n2",cluster="shop",release="2"}', values: "1x360" }
      # One release, though another than the shop has, and in other generations.
      - { series: 'hypersync_generation_info{job="hypersync",instance="n3",cluster="near",release="3",generation="1"}', values: "1x360" }
      - { series: 'hypersync_generation_info{job="hypersync",instance="n4",cluster="near",release="3",generation="2"}', values: "1x360" }
    alert_rule_test:
      - { eval_time: 23h55m, alertname: HyperSyncReleasesDiffer, exp_alerts: [] }
      - eval_time: 1d
        alertname: HyperSyncReleasesDiffer
        exp_alerts:
          - exp_labels: { severity: info, job: hypersync, cluster: shop }
            exp_annotations:
              summary: "Nodes run different releases since a day"
              description: "An upgrade stopped half-way: hyper-install generations on each host says where."
