# Disks, by etcd's own metrics. Buckets that etcd does not have put a percentile
# exactly on the threshold: all that is above the last bound counts as that.
rule_files: [../etcd-native.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-targets, etcd-disk, etcd-network, etcd-process, etcd-requests]
tests:
  - name: fsync takes half a second for twenty minutes
    interval: 1m
    input_series:
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="0.256"}
        values: '0x60'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="0.512"}
        values: '0x9 60+60x20 1260x30'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="+Inf"}
        values: '0x9 60+60x20 1260x30'
      # Exactly half a second.
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a2", member="m2", le="0.5"}
        values: '0x60'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a2", member="m2", le="+Inf"}
        values: '0+60x60'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="other",instance="c",le="8"}'
        values: '0x60'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="other",instance="c",le="+Inf"}'
        values: '0+60x60'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdWalFsyncSlow, exp_alerts: []}
      - {eval_time: 19m, alertname: EtcdWalFsyncSlow, exp_alerts: []}
      - eval_time: 20m
        alertname: EtcdWalFsyncSlow
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations: &EtcdWalFsyncSlow
              summary: member m1 of etcd cluster prod has slow WAL fsyncs
              description: >-
                1% of the fsyncs take over 509.4ms. The cluster is available, but requests may be
                slow. First step: check for I/O contention with `iostat -x 1`; etcd needs fsync
                latency below 10 ms.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWalFsyncSlow.md
      - eval_time: 33m
        alertname: EtcdWalFsyncSlow
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations: *EtcdWalFsyncSlow
      - {eval_time: 35m, alertname: EtcdWalFsyncSlow, exp_alerts: []}
      - {eval_time: 30m, alertname: EtcdWalFsyncVerySlow, exp_alerts: []}

  - name: two calls of a hundred are slow, and then one of two hundred
    interval: 1m
    input_series:
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="0.512"}
        values: '0+98x60'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="1.024"}
        values: '0+100x60'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="+Inf"}
        values: '0+100x60'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a2", member="m2", le="0.256"}
        values: '0+199x60'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a2", member="m2", le="8.192"}
        values: '0+200x60'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a2", member="m2", le="+Inf"}
        values: '0+200x60'
    alert_rule_test:
      - eval_time: 60m
        alertname: EtcdWalFsyncSlow
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations:
              summary: member m1 of etcd cluster prod has slow WAL fsyncs
              description: >-
                1% of the fsyncs take over 768ms. The cluster is available, but requests may be
                slow. First step: check for I/O contention with `iostat -x 1`; etcd needs fsync
                latency below 10 ms.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWalFsyncSlow.md

  - name: fsync takes a second for twenty minutes
    interval: 1m
    input_series:
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="0.512"}
        values: '0x60'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="1.024"}
        values: '0x9 60+60x20 1260x30'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="+Inf"}
        values: '0x9 60+60x20 1260x30'
      # Exactly a second.
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a2", member="m2", le="1"}
        values: '0x60'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a2", member="m2", le="+Inf"}
        values: '0+60x60'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdWalFsyncVerySlow, exp_alerts: []}
      - {eval_time: 19m, alertname: EtcdWalFsyncVerySlow, exp_alerts: []}
      - eval_time: 20m
        alertname: EtcdWalFsyncVerySlow
        exp_alerts:
          - exp_labels: {severity: critical, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations: &EtcdWalFsyncVerySlow
              summary: member m1 of etcd cluster prod waits 1.019s for its disk
              description: >-
                The 99th percentile of WAL fsync latency is high enough to cause missed heartbeats
                and leader elections. First step: check the member's disk with `iostat -x 1`. If the
                member is the leader, move leadership to another one.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWalFsyncVerySlow.md
      - eval_time: 33m
        alertname: EtcdWalFsyncVerySlow
        exp_alerts:
          - exp_labels: {severity: critical, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations: *EtcdWalFsyncVerySlow
      - {eval_time: 35m, alertname: EtcdWalFsyncVerySlow, exp_alerts: []}
      - eval_time: 30m
        alertname: EtcdWalFsyncSlow
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations:
              summary: member m1 of etcd cluster prod has slow WAL fsyncs
              description: >-
                1% of the fsyncs take over 1.019s. The cluster is available, but requests may be
                slow. First step: check for I/O contention with `iostat -x 1`; etcd needs fsync
                latency below 10 ms.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWalFsyncSlow.md
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a2, member: m2, job: etcd}
            exp_annotations:
              summary: member m2 of etcd cluster prod has slow WAL fsyncs
              description: >-
                1% of the fsyncs take over 1s. The cluster is available, but requests may be slow.
                First step: check for I/O contention with `iostat -x 1`; etcd needs fsync latency
                below 10 ms.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWalFsyncSlow.md

  - name: commits take a quarter of a second for twenty minutes
    interval: 1m
    input_series:
      - series: >-
          etcd_disk_backend_commit_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="0.128"}
        values: '0x60'
      - series: >-
          etcd_disk_backend_commit_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="0.256"}
        values: '0x9 60+60x20 1260x30'
      - series: >-
          etcd_disk_backend_commit_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="+Inf"}
        values: '0x9 60+60x20 1260x30'
      # Exactly a quarter of a second.
      - series: >-
          etcd_disk_backend_commit_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a2", member="m2", le="0.25"}
        values: '0x60'
      - series: >-
          etcd_disk_backend_commit_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a2", member="m2", le="+Inf"}
        values: '0+60x60'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdBackendCommitSlow, exp_alerts: []}
      - {eval_time: 19m, alertname: EtcdBackendCommitSlow, exp_alerts: []}
      - eval_time: 20m
        alertname: EtcdBackendCommitSlow
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations: &EtcdBackendCommitSlow
              summary: member m1 of etcd cluster prod is slow to commit to its database
              description: >-
                1% of the commits take over 254.7ms. The cluster is available, but requests may be
                slow. First step: check for I/O contention with `iostat -x 1`; etcd needs fsync
                latency below 10 ms.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackendCommitSlow.md
      - eval_time: 33m
        alertname: EtcdBackendCommitSlow
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations: *EtcdBackendCommitSlow
      - {eval_time: 35m, alertname: EtcdBackendCommitSlow, exp_alerts: []}

  - name: a restart sets the counters to nothing
    interval: 1m
    input_series:
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="0.001"}
        values: '0+59x20 0+59x20'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="8.192"}
        values: '0+59x20 0+59x20'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", le="+Inf"}
        values: '0+59x20 0+59x20'
      - series: >-
          etcd_server_slow_apply_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1"}
        values: '900x20 3x20'
      - series: >-
          etcd_network_peer_sent_failures_total{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", To="a2"}
        values: '900x20 3x20'
      - series: >-
          etcd_server_proposals_failed_total{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1"}
        values: '900x20 3x20'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 15m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 21m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 25m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 40m
        exp_samples: []

  - name: six slow applications a minute are not too many, and a few more in an hour are
    interval: 1m
    input_series:
      - series: >-
          etcd_server_slow_apply_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1"}
        values: '0x9 6.1+6.1x20 128.1x30'
      - series: >-
          etcd_server_slow_apply_total{job="etcd", etcd_cluster="prod", member_id="a2", member="m2"}
        values: '0+6x60'
    alert_rule_test:
      # The average of five minutes is above the threshold at 14m.
      - {eval_time: 23m, alertname: EtcdSlowApplies, exp_alerts: []}
      - eval_time: 24m
        alertname: EtcdSlowApplies
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations: &EtcdSlowApplies
              summary: >-
                member m1 of etcd cluster prod handles requests slowly
              description: >-
                0.10 requests per second take over 100ms. The cluster is available, but requests may
                be slow. First step: search the member's log for "took too long".
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdSlowApplies.md
      - eval_time: 30m
        alertname: EtcdSlowApplies
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations: *EtcdSlowApplies
      - {eval_time: 31m, alertname: EtcdSlowApplies, exp_alerts: []}
