# Rehearsed restores. The time at the start is 0; days.test.yml has more.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
tests:
  - name: no drill has ever succeeded since the configuration was read
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_drill_last_success_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="prod"}
        values: '0x120'
      - series: >-
          etcdwarden_drill_last_success_timestamp_seconds{job="warden", instance="b",
          etcd_cluster="prod"}
        values: '0x120'
      - series: 'etcdwarden_drill_interval_seconds{job="warden",instance="a",etcd_cluster="prod"}'
        values: '600x120'
      # The other one drills more often, and was started later.
      - series: 'etcdwarden_drill_interval_seconds{job="warden",instance="b",etcd_cluster="prod"}'
        values: '300x120'
      - series: >-
          etcdwarden_exporter_config_last_reload_success_timestamp_seconds{job="warden",
          instance="a"}
        values: '300x120'
      - series: >-
          etcdwarden_exporter_config_last_reload_success_timestamp_seconds{job="warden",
          instance="b"}
        values: '900x120'
      # Another cluster of the same etcd-warden has no schedule.
      - series: >-
          etcdwarden_drill_last_success_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="manual"}
        values: '0x120'
    alert_rule_test:
      # At 25m two intervals are over.
      - {eval_time: 25m, alertname: EtcdRestoreDrillOverdue, exp_alerts: []}
      - {eval_time: 55m, alertname: EtcdRestoreDrillOverdue, exp_alerts: []}
      - eval_time: 56m
        alertname: EtcdRestoreDrillOverdue
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: no restore drill of etcd cluster prod has succeeded for 5.1 intervals
              description: >-
                No drill has succeeded on schedule, so recent backups are untested. First step: run
                `etcd-warden drill latest --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdRestoreDrillOverdue.md

  - name: drills of one replica succeeded, and have stopped; the other never had one
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_drill_last_success_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="prod"}
        values: '1200x120'
      - series: >-
          etcdwarden_drill_last_success_timestamp_seconds{job="warden", instance="b",
          etcd_cluster="prod"}
        values: '0x120'
      - series: 'etcdwarden_drill_interval_seconds{job="warden",instance="a",etcd_cluster="prod"}'
        values: '600x120'
      - series: 'etcdwarden_drill_interval_seconds{job="warden",instance="b",etcd_cluster="prod"}'
        values: '600x120'
      # A restart does not make a success of before any newer.
      - series: >-
          etcdwarden_exporter_config_last_reload_success_timestamp_seconds{job="warden",
          instance="a"}
        values: '60x59 3600x60'
      - series: >-
          etcdwarden_exporter_config_last_reload_success_timestamp_seconds{job="warden",
          instance="b"}
        values: '60x120'
    alert_rule_test:
      - {eval_time: 40m, alertname: EtcdRestoreDrillOverdue, exp_alerts: []}
      - {eval_time: 70m, alertname: EtcdRestoreDrillOverdue, exp_alerts: []}
      - eval_time: 71m
        alertname: EtcdRestoreDrillOverdue
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: no restore drill of etcd cluster prod has succeeded for 5.1 intervals
              description: >-
                No drill has succeeded on schedule, so recent backups are untested. First step: run
                `etcd-warden drill latest --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdRestoreDrillOverdue.md

  - name: a restore takes as long as it may, and then a second more
    interval: 1m
    input_series:
      - series: 'etcdwarden_drill_last_duration_seconds{etcd_cluster="prod",instance="a"}'
        values: '600x9 601x20'
      - series: 'etcdwarden_drill_last_duration_seconds{etcd_cluster="prod",instance="b"}'
        values: '500x29'
      - series: 'etcdwarden_drill_objective_seconds{etcd_cluster="prod",instance="a"}'
        values: '600x29'
      - series: 'etcdwarden_drill_objective_seconds{etcd_cluster="prod",instance="b"}'
        values: '500x29'
      - series: 'etcdwarden_drill_last_duration_seconds{etcd_cluster="free",instance="a"}'
        values: '9999x29'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdRestoreTooSlow, exp_alerts: []}
      - eval_time: 10m
        alertname: EtcdRestoreTooSlow
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: a restore of etcd cluster prod takes 10m 1s
              description: >-
                The last successful drill exceeded `backup.drill.objective`, measured from writing
                the data directory until etcd served a read.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdRestoreTooSlow.md
