# Backups and drills: long-lasting states, evaluated every five minutes.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 5m
tests:
  - name: an objective counts more than the schedule
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x75'
      - series: 'etcdwarden_backup_objective_seconds{etcd_cluster="prod",instance="a"}'
        values: '7200x75'
      - series: 'etcdwarden_backup_due_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '1800x75'
    alert_rule_test:
      - {eval_time: 75m, alertname: EtcdBackupTooOld, exp_alerts: []}

  - name: a large backup takes an hour, and is no failure meanwhile
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x90'
      - series: 'etcdwarden_backup_last_attempt_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x9 600x80'
      - series: 'etcdwarden_backup_in_progress{etcd_cluster="prod",instance="a"}'
        values: '0x9 1x80'
      - {series: 'etcdwarden_backup_in_progress{etcd_cluster="prod",instance="b"}', values: '0x90'}
    alert_rule_test:
      - {eval_time: 15m, alertname: EtcdBackupFailing, exp_alerts: []}
      - {eval_time: 80m, alertname: EtcdBackupFailing, exp_alerts: []}

  - name: without a backup nobody knows how much room it takes
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_store_free_bytes{etcd_cluster="prod",instance="a"}'
        values: '0x40'
    alert_rule_test:
      - {eval_time: 40m, alertname: EtcdBackupStoreLow, exp_alerts: []}

  - name: after the time of the machine was set back nothing is old or late
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '90000x60'
      - series: 'etcdwarden_backup_last_attempt_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '89990x60'
      - series: 'etcdwarden_backup_objective_seconds{etcd_cluster="prod",instance="a"}'
        values: '3600x60'
      - series: 'etcdwarden_backup_next_run_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '93600x60'
      - {series: 'etcdwarden_backup_in_progress{etcd_cluster="prod",instance="a"}', values: '0x60'}
      - series: 'etcdwarden_hashkv_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '90000x60'
      - series: 'etcdwarden_hashkv_interval_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x60'
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="a"}'
        values: '90000x60'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 30m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 60m
        exp_samples: []

  - name: a schedule that was taken out is not waited for
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_drill_last_success_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="prod"}
        values: '60x120'
      - series: 'etcdwarden_drill_interval_seconds{job="warden",instance="a",etcd_cluster="prod"}'
        values: '600x9 stale'
    alert_rule_test:
      - {eval_time: 120m, alertname: EtcdRestoreDrillOverdue, exp_alerts: []}

  - name: drills without an etcd verify the files, and then they end
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_drill_last_success_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="prod"}
        values: '0x180'
      - series: >-
          etcdwarden_drill_files_only_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="prod"}
        values: '1+60x90 5401x89'
      - series: 'etcdwarden_drill_interval_seconds{job="warden",instance="a",etcd_cluster="prod"}'
        values: '600x180'
      - series: >-
          etcdwarden_exporter_config_last_reload_success_timestamp_seconds{job="warden",
          instance="a"}
        values: '1x180'
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname=~"EtcdRestoreDrill.*"})', eval_time: 90m, exp_samples: []}
      - expr: 'count by (alertname) (ALERTS{alertname=~"EtcdRestoreDrill.*", alertstate="firing"})'
        eval_time: 170m
        exp_samples: [{labels: '{alertname="EtcdRestoreDrillOverdue"}', value: 1}]

  - name: a drill each hour that succeeds, and then the clock is set back
    interval: 1m
    input_series:
      - {series: 'etcdwarden_drill_last_result{etcd_cluster="prod",instance="a"}', values: '1x240'}
      - series: >-
          etcdwarden_drill_last_success_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="prod"}
        values: '0x4 300x59 3900x59 99999x116'
      - series: 'etcdwarden_drill_interval_seconds{job="warden",instance="a",etcd_cluster="prod"}'
        values: '3600x240'
      - series: >-
          etcdwarden_exporter_config_last_reload_success_timestamp_seconds{job="warden",
          instance="a"}
        values: '1x240'
      - series: 'etcdwarden_drill_last_duration_seconds{etcd_cluster="prod",instance="a"}'
        values: '30x240'
      - series: 'etcdwarden_drill_objective_seconds{etcd_cluster="prod",instance="a"}'
        values: '600x240'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 60m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 120m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 240m
        exp_samples: []
