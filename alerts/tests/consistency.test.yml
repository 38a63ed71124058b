# Members with different data, sizes or versions.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
tests:
  - name: the check never succeeds
    interval: 1m
    input_series:
      - series: 'etcdwarden_hashkv_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '0x61'
      - series: 'etcdwarden_hashkv_interval_seconds{etcd_cluster="prod",instance="a"}'
        values: '600x61'
      # The other replica would check more often.
      - series: 'etcdwarden_hashkv_interval_seconds{etcd_cluster="prod",instance="b"}'
        values: '300x61'
    alert_rule_test:
      # At 30m three intervals are over.
      - {eval_time: 30m, alertname: EtcdHashCheckStale, exp_alerts: []}
      - {eval_time: 60m, alertname: EtcdHashCheckStale, exp_alerts: []}
      - eval_time: 61m
        alertname: EtcdHashCheckStale
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations: &EtcdHashCheckStale
              summary: >-
                the consistency check of etcd cluster prod is overdue
              description: >-
                No check has succeeded recently, so inconsistent data could go unnoticed. The check
                needs HashKV responses from a quorum, and the root role if authentication is
                enabled. First step: run `etcd-warden endpoint hashkv --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdHashCheckStale.md

  - name: a restart does not hide that the checks have stopped
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_hashkv_last_success_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="prod"}
        values: '60x19 0x80'
      - series: 'etcdwarden_hashkv_interval_seconds{job="warden",instance="a",etcd_cluster="prod"}'
        values: '600x99'
      - {series: 'process_start_time_seconds{job="warden",instance="a"}', values: '1x19 1200x80'}
      # The other replica has run for longer, and its check never succeeded.
      - series: >-
          etcdwarden_hashkv_last_success_timestamp_seconds{job="warden", instance="b",
          etcd_cluster="prod"}
        values: '0x99'
      - {series: 'process_start_time_seconds{job="warden",instance="b"}', values: '1x99'}
    alert_rule_test:
      # Three intervals after the last success, at 31m.
      - {eval_time: 31m, alertname: EtcdHashCheckStale, exp_alerts: []}
      - {eval_time: 61m, alertname: EtcdHashCheckStale, exp_alerts: []}
      - eval_time: 62m
        alertname: EtcdHashCheckStale
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations: *EtcdHashCheckStale

  - name: the last success of before counts, if it is later than the start
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_hashkv_last_success_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="prod"}
        values: '0x9 600x70'
      - series: 'etcdwarden_hashkv_interval_seconds{job="warden",instance="a",etcd_cluster="prod"}'
        values: '600x80'
      - {series: 'process_start_time_seconds{job="warden",instance="a"}', values: '300x80'}
      - series: >-
          etcdwarden_hashkv_last_success_timestamp_seconds{job="warden", instance="b",
          etcd_cluster="prod"}
        values: '0x80'
      - {series: 'process_start_time_seconds{job="warden",instance="b"}', values: '400x80'}
    alert_rule_test:
      - {eval_time: 40m, alertname: EtcdHashCheckStale, exp_alerts: []}
      - {eval_time: 70m, alertname: EtcdHashCheckStale, exp_alerts: []}
      - eval_time: 71m
        alertname: EtcdHashCheckStale
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations: *EtcdHashCheckStale
