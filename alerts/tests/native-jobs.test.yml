# Which scrape jobs feed the rules on etcd's own metrics.
rule_files: [../etcd-native.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-targets, etcd-disk, etcd-network, etcd-process, etcd-requests]
tests:
  - name: one of two clusters is not scraped
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_up{etcd_cluster="prod"}
        values: '1x60'
      - series: >-
          etcdwarden_up{etcd_cluster="test"}
        values: '1x60'
      - series: >-
          etcd_server_has_leader{job="etcd", etcd_cluster="test"}
        values: '1x60'
      - series: >-
          etcd_server_has_leader{job="other"}
        values: '1x60'
    alert_rule_test:
      - {eval_time: 29m, alertname: EtcdMetricsMissing, exp_alerts: []}
      - eval_time: 30m
        alertname: EtcdMetricsMissing
        exp_alerts:
          - exp_labels: {severity: info, etcd_cluster: prod}
            exp_annotations:
              summary: >-
                Prometheus has none of etcd's own metrics for etcd cluster prod
              description: >-
                etcd-native.rules.yml is loaded, but no scrape job provides its metrics. Scrape the
                members, directly or through etcd-warden, or remove the file.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMetricsMissing.md

  - name: the job of kube-prometheus-stack has no names
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_cluster_members{etcd_cluster="prod", role="voter"}
        values: '3x60'
      - series: >-
          etcd_server_has_leader{job="kube-etcd", instance="node-1:2381"}
        values: '1x60'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="kube-etcd", instance="node-1:2381", le="0.75"}
        values: '0x60'
      - series: >-
          etcd_disk_wal_fsync_duration_seconds_bucket{job="kube-etcd", instance="node-1:2381", le="+Inf"}
        values: '0+60x60'
    alert_rule_test:
      - {eval_time: 40m, alertname: EtcdMetricsMissing, exp_alerts: []}
      - eval_time: 20m
        alertname: EtcdWalFsyncSlow
        exp_alerts:
          - exp_labels: {severity: warning, instance: "node-1:2381", job: kube-etcd}
            exp_annotations:
              summary: >-
                member node-1:2381 has slow WAL fsyncs
              description: >-
                1% of the fsyncs take over 750ms. The cluster is available, but requests may be
                slow. First step: check for I/O contention with `iostat -x 1`; etcd needs fsync
                latency below 10 ms.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWalFsyncSlow.md

  - name: a member without a leader pages when the daemon is gone
    interval: 1m
    input_series:
      - {series: 'etcdwarden_up{etcd_cluster="prod",job="warden",instance="a"}', values: '1x4 stale'}
      - {series: 'etcd_server_has_leader{job="etcd",instance="10.0.0.11:2381"}', values: '0x9'}
      - {series: 'etcd_server_has_leader{job="etcd",instance="10.0.0.12:2381"}', values: '1x9'}
      - {series: 'etcd_server_has_leader{job="other",instance="10.0.0.13:2381"}', values: '0x9'}
      - series: 'etcdwarden_diagnosis_ready{etcd_cluster="prod",job="warden",instance="a"}'
        values: '1x4 stale'
    alert_rule_test:
      - {eval_time: 5m, alertname: EtcdNoLeader, exp_alerts: []}
      - eval_time: 6m
        alertname: EtcdNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, instance: '10.0.0.11:2381', job: etcd}
            exp_annotations:
              summary: member 10.0.0.11:2381 has no leader
              description: >-
                The member cannot serve writes or linearizable reads because it is partitioned or
                quorum is lost. No diagnosis is available while etcd-warden is not scraped. First
                step: run `etcd-warden status` on the member's host.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdNoLeader.md
