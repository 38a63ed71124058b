# Copies of backups elsewhere; hours.test.yml has more.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
tests:
  - name: a copy is behind by more than the objective
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_objective_seconds{etcd_cluster="prod",instance="a"}'
        values: '3600x60'
      - series: 'etcdwarden_backup_objective_seconds{etcd_cluster="prod",instance="b"}'
        values: '1800x60'
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '6600x9 6601x50'
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="b"}'
        values: '60x60'
      - series: >-
          etcdwarden_backup_copy_last_success_timestamp_seconds{etcd_cluster="prod", instance="a",
          destination="s3-eu"}
        values: '3000x60'
      - series: >-
          etcdwarden_backup_copy_last_success_timestamp_seconds{etcd_cluster="prod", instance="b",
          destination="s3-eu"}
        values: '60x60'
      - series: >-
          etcdwarden_backup_copy_last_success_timestamp_seconds{etcd_cluster="prod", instance="a",
          destination="tape"}
        values: '0x60'
      - series: >-
          etcdwarden_backup_copy_last_success_timestamp_seconds{etcd_cluster="prod", instance="a",
          destination="vault"}
        values: '6600x60'
      - series: >-
          etcdwarden_backup_copy_pending{etcd_cluster="prod", instance="a", destination="s3-eu"}
        values: '1x60'
      - series: >-
          etcdwarden_backup_copy_pending{etcd_cluster="prod", instance="b", destination="s3-eu"}
        values: '0x60'
      - series: >-
          etcdwarden_backup_copy_pending{etcd_cluster="prod", instance="a", destination="tape"}
        values: '2x60'
      - series: >-
          etcdwarden_backup_copy_pending{etcd_cluster="prod", instance="a", destination="vault"}
        values: '1x60'
      # Nothing has changed since its newest copy, so there was nothing to send.
      - series: >-
          etcdwarden_backup_copy_last_success_timestamp_seconds{etcd_cluster="prod", instance="a",
          destination="same"}
        values: '60x60'
      - series: >-
          etcdwarden_backup_copy_pending{etcd_cluster="prod", instance="a", destination="same"}
        values: '0x60'
    alert_rule_test:
      # Nothing ever came to the tape, which is another matter.
      - {eval_time: 9m, alertname: EtcdBackupCopyTooOld, exp_alerts: []}
      - {eval_time: 24m, alertname: EtcdBackupCopyTooOld, exp_alerts: []}
      - eval_time: 25m
        alertname: EtcdBackupCopyTooOld
        exp_alerts:
          - exp_labels: {severity: critical, etcd_cluster: prod, destination: s3-eu}
            exp_annotations:
              summary: the newest copy of etcd cluster prod at s3-eu is too old
              description: >-
                The destination is 1h 0m 1s behind the latest local backup, and losing the backup
                host would lose all newer ones. First step: test an upload with `etcd-warden doctor
                --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupCopyTooOld.md

  - name: where there is nothing to copy no copy is behind
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '0x60'
      - series: >-
          etcdwarden_backup_copy_last_success_timestamp_seconds{etcd_cluster="prod", instance="a",
          destination="s3-eu"}
        values: '0x60'
    alert_rule_test:
      - {eval_time: 59m, alertname: EtcdBackupCopyTooOld, exp_alerts: []}
