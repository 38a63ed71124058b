# Everyday situations, and which of them notify anyone.
rule_files: [../etcd-warden.rules.yml, ../etcd-native.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook,
  etcd-targets, etcd-disk, etcd-network, etcd-process, etcd-requests]
tests:
  - name: a one-day certificate warns once, below 20% of its lifetime
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="server_leaf"}
        values: '17280x12'
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod",
          use="server_chain"}
        values: '17280x12'
      - series: 'etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="server_leaf"}'
        values: '86400x12'
    promql_expr_test:
      - {expr: &firing "count by (alertname, severity) (ALERTS{alertstate=\"firing\", alertname!~\"Watchdog|.*Absent\"})", eval_time: 10m, exp_samples: []}
      - expr: *firing
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="EtcdCertificateExpiring", severity="warning"}', value: 1}

  - name: a one-day certificate pages once, below 5% of its lifetime
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="server_leaf"}
        values: '4320x12'
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod",
          use="server_chain"}
        values: '4320x12'
      - series: 'etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="server_leaf"}'
        values: '86400x12'
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: []}
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="EtcdCertificateExpiringSoon", severity="critical"}', value: 1}
      - expr: *firing
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="EtcdCertificateExpiring", severity="warning"}', value: 1}
          - {labels: '{alertname="EtcdCertificateExpiringSoon", severity="critical"}', value: 1}

  - name: a full backup disk is one alert
    interval: 1m
    input_series:
      - {series: 'etcdwarden_backup_store_full{etcd_cluster="prod"}', values: '1x20'}
      - {series: 'etcdwarden_backup_store_free_bytes{etcd_cluster="prod"}', values: '0x20'}
      - series: 'etcdwarden_archive_covered_timestamp_seconds{etcd_cluster="prod"}'
        values: '1x20'
      - series: 'etcdwarden_backup_next_run_timestamp_seconds{etcd_cluster="prod"}'
        values: '1x20'
      - series: 'etcdwarden_alert_suppressed{etcd_cluster="prod", alert="EtcdArchiveBehind"}'
        values: '1x20'
      - series: 'etcdwarden_alert_suppressed{etcd_cluster="prod", alert="EtcdBackupScheduleLate"}'
        values: '1x20'
    promql_expr_test:
      - expr: *firing
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="EtcdBackupStoreLow", severity="warning"}', value: 1}
    alert_rule_test:
      - eval_time: 1m
        alertname: EtcdBackupStoreLow
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: the backup disk of etcd cluster prod has 0B of free space
              description: >-
                The disk is full or nearly full, or old backups were just given up to make room.
                Backups and the archive stop before the disk fills up. First step: add space, or see
                what retention keeps with `etcd-warden backup prune --dry-run --explain --cluster
                prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupStoreLow.md

  - name: a smaller backup matters only if it has also lost keys
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_size_bytes{etcd_cluster="prod"}'
        values: '1000 100x30'
      - series: 'etcdwarden_backup_resource_keys{etcd_cluster="prod", resource="other"}'
        values: '100 50x2 49x30'
    promql_expr_test:
      - {expr: *firing, eval_time: 18m, exp_samples: []}
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="EtcdBackupShrunk", severity="info"}', value: 1}

  - name: canceled Lock and Campaign calls are not errors
    interval: 1m
    input_series:
      - series: >-
          grpc_server_handled_total{job="etcd", grpc_type="unary", grpc_method="Lock",
          grpc_code="Unknown"}
        values: '0+600x20'
      - series: >-
          grpc_server_handled_total{job="etcd", grpc_type="unary", grpc_method="Campaign",
          grpc_code="Unknown"}
        values: '0+600x20'
    promql_expr_test:
      - {expr: *firing, eval_time: 13m, exp_samples: []}
