# Backups. The time at the start is 0; hours.test.yml and days.test.yml have more.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
tests:
  - name: there never was a backup
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '0x75'
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="b"}'
        values: '0x75'
      - series: 'etcdwarden_backup_last_attempt_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '0x75'
      - {series: 'etcdwarden_backup_in_progress{etcd_cluster="prod",instance="a"}', values: '0x75'}
      - series: 'etcdwarden_backup_objective_seconds{etcd_cluster="prod",instance="a"}'
        values: '3600x75'
    alert_rule_test:
      - {eval_time: 14m, alertname: EtcdBackupMissing, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdBackupMissing
        exp_alerts:
          - exp_labels: {severity: warning, backup: 'true', etcd_cluster: prod}
            exp_annotations:
              summary: etcd cluster prod has no backup
              description: >-
                There is no backup to restore from. First step: run `etcd-warden backup take
                --cluster prod`, and fix any error that it reports.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupMissing.md
      # What does not exist is not old.
      - {eval_time: 75m, alertname: EtcdBackupTooOld, exp_alerts: []}
      - {eval_time: 75m, alertname: EtcdBackupLost, exp_alerts: []}
      - {eval_time: 75m, alertname: EtcdBackupFailing, exp_alerts: []}

  - name: one replica has a backup, within the objective, and soon not any more
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x75'
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="b"}'
        values: '0x75'
      - series: 'etcdwarden_backup_objective_seconds{etcd_cluster="prod",instance="a"}'
        values: '3600x75'
      # The other one wants more of itself.
      - series: 'etcdwarden_backup_objective_seconds{etcd_cluster="prod",instance="b"}'
        values: '1800x75'
    alert_rule_test:
      - {eval_time: 75m, alertname: EtcdBackupMissing, exp_alerts: []}
      # At 61m it is exactly as old as it may be.
      - {eval_time: 61m, alertname: EtcdBackupTooOld, exp_alerts: []}
      - {eval_time: 66m, alertname: EtcdBackupTooOld, exp_alerts: []}
      - eval_time: 67m
        alertname: EtcdBackupTooOld
        exp_alerts:
          - exp_labels: {severity: critical, backup: 'true', etcd_cluster: prod}
            exp_annotations:
              summary: the newest backup of etcd cluster prod is 1h 6m 0s old
              description: >-
                That is more than the objective or the schedule allows. First step: run `etcd-warden
                backup take --cluster prod`, and fix any error that it reports.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupTooOld.md

  - name: without an objective the schedule says how old the newest may be
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x75'
      # The run at the half hour has had time to succeed after 60 minutes.
      - series: 'etcdwarden_backup_due_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '0x59 1800x15'
      # Another etcd-warden has a rarer schedule.
      - series: 'etcdwarden_backup_due_timestamp_seconds{etcd_cluster="prod",instance="b"}'
        values: '0x75'
    alert_rule_test:
      - {eval_time: 64m, alertname: EtcdBackupTooOld, exp_alerts: []}
      - eval_time: 65m
        alertname: EtcdBackupTooOld
        exp_alerts:
          - exp_labels: {severity: critical, backup: 'true', etcd_cluster: prod}
            exp_annotations:
              summary: the newest backup of etcd cluster prod is 1h 4m 0s old
              description: >-
                That is more than the objective or the schedule allows. First step: run `etcd-warden
                backup take --cluster prod`, and fix any error that it reports.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupTooOld.md

  - name: a backup every half hour
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x29 1860x29 3660x29 5460x29'
      - series: 'etcdwarden_backup_last_attempt_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '1x29 1801x29 3601x29 5401x29'
      - series: 'etcdwarden_backup_objective_seconds{etcd_cluster="prod",instance="a"}'
        values: '3600x119'
      - series: 'etcdwarden_backup_next_run_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '1800x29 3600x29 5400x29 7200x29'
      - {series: 'etcdwarden_backup_in_progress{etcd_cluster="prod",instance="a"}', values: '0x119'}
      - series: 'etcdwarden_backup_verification_level{etcd_cluster="prod",instance="a"}'
        values: '2x119'
      - {series: 'etcdwarden_backup_damaged{etcd_cluster="prod",instance="a"}', values: '0x119'}
      - {series: 'etcdwarden_backup_quarantined{etcd_cluster="prod",instance="a"}', values: '0x119'}
      - series: 'etcdwarden_backup_store_free_bytes{etcd_cluster="prod",instance="a"}'
        values: '30000x119'
      - series: 'etcdwarden_backup_last_success_size_bytes{etcd_cluster="prod",instance="a"}'
        values: '1000x119'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 29m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 60m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 90m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 119m
        exp_samples: []

  - name: a backup fails, and the next one works
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x39 2500x20'
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="b"}'
        values: '30x59'
      - series: 'etcdwarden_backup_last_attempt_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x9 600x29 2400x20'
      - series: 'etcdwarden_backup_last_attempt_timestamp_seconds{etcd_cluster="prod",instance="b"}'
        values: '30x59'
      - {series: 'etcdwarden_backup_in_progress{etcd_cluster="prod",instance="a"}', values: '0x59'}
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdBackupFailing, exp_alerts: []}
      - {eval_time: 14m, alertname: EtcdBackupFailing, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdBackupFailing
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: the last backup of etcd cluster prod failed
              description: >-
                The backup started at 1970-01-01 00:10:00 +0000 UTC failed or was quarantined.
                Earlier backups are kept. First step: fix the cause, which `etcd-warden doctor
                --cluster prod` helps to find, and then run `etcd-warden backup take --cluster
                prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupFailing.md
      - {eval_time: 41m, alertname: EtcdBackupFailing, exp_alerts: []}
      - {eval_time: 59m, alertname: EtcdBackupFailing, exp_alerts: []}

  - name: ten minutes late are not too late
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_next_run_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '600x60'
      - series: 'etcdwarden_backup_next_run_timestamp_seconds{etcd_cluster="prod",instance="b"}'
        values: '9999x60'
    alert_rule_test:
      - {eval_time: 20m, alertname: EtcdBackupScheduleLate, exp_alerts: []}
      - {eval_time: 25m, alertname: EtcdBackupScheduleLate, exp_alerts: []}
      - eval_time: 26m
        alertname: EtcdBackupScheduleLate
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: a scheduled backup of etcd cluster prod is 16m 0s late
              description: >-
                The backup could not be queued. The backup directory is not writable, or the queue
                is full. First step: run `etcd-warden doctor --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupScheduleLate.md

  - name: five seconds more than ten minutes are too late
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_next_run_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '595x30'
    alert_rule_test:
      - eval_time: 25m
        alertname: EtcdBackupScheduleLate
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: a scheduled backup of etcd cluster prod is 15m 5s late
              description: >-
                The backup could not be queued. The backup directory is not writable, or the queue
                is full. First step: run `etcd-warden doctor --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupScheduleLate.md

  - name: nobody looked at all of the newest backup
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_verification_level{etcd_cluster="prod",instance="a"}'
        values: '2x9 1x80'
      - series: 'etcdwarden_backup_verification_level{etcd_cluster="prod",instance="b"}'
        values: '0x90'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdBackupVerificationWeak, exp_alerts: []}
      - {eval_time: 69m, alertname: EtcdBackupVerificationWeak, exp_alerts: []}
      - eval_time: 70m
        alertname: EtcdBackupVerificationWeak
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: the newest backup of etcd cluster prod is verified only to level 1
              description: >-
                Backups below level 2 have not had every page and record verified.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupVerificationWeak.md

  - name: room for three more is enough, and a byte less is not
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_store_free_bytes{etcd_cluster="prod",instance="a"}'
        values: '3072x9 3071x30'
      - series: 'etcdwarden_backup_store_free_bytes{etcd_cluster="prod",instance="b"}'
        values: '9000x40'
      - series: 'etcdwarden_backup_last_success_size_bytes{etcd_cluster="prod",instance="a"}'
        values: '1024x40'
      - series: 'etcdwarden_backup_last_success_size_bytes{etcd_cluster="prod",instance="b"}'
        values: '900x40'
      - series: 'etcdwarden_backup_store_low_bytes{etcd_cluster="prod",instance="a"}'
        values: '3072x40'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdBackupStoreLow, exp_alerts: []}
      - {eval_time: 24m, alertname: EtcdBackupStoreLow, exp_alerts: []}
      - eval_time: 25m
        alertname: EtcdBackupStoreLow
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: the backup disk of etcd cluster prod has 2.999kiB of free space
              description: >-
                The disk is full or nearly full, or old backups were just given up to make room.
                Backups and the archive stop before the disk fills up. First step: add space, or see
                what retention keeps with `etcd-warden backup prune --dry-run --explain --cluster
                prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupStoreLow.md

  - name: each replica's free space is compared with its own watermark
    interval: 1m
    input_series:
      - {series: 'etcdwarden_backup_store_free_bytes{etcd_cluster="prod",instance="a"}', values: '8192x19 8191x20'}
      - {series: 'etcdwarden_backup_store_low_bytes{etcd_cluster="prod",instance="a"}', values: '8192x40'}
      - {series: 'etcdwarden_backup_last_success_size_bytes{etcd_cluster="prod",instance="a"}', values: '1024x40'}
      - {series: 'etcdwarden_backup_store_free_bytes{etcd_cluster="prod",instance="b"}', values: '90000x40'}
      - {series: 'etcdwarden_backup_store_low_bytes{etcd_cluster="prod",instance="b"}', values: '50000x40'}
      - {series: 'etcdwarden_backup_last_success_size_bytes{etcd_cluster="prod",instance="b"}', values: '1024x40'}
    alert_rule_test:
      - {eval_time: 34m, alertname: EtcdBackupStoreLow, exp_alerts: []}
      - eval_time: 35m
        alertname: EtcdBackupStoreLow
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: the backup disk of etcd cluster prod has 7.999kiB of free space
              description: >-
                The disk is full or nearly full, or old backups were just given up to make room.
                Backups and the archive stop before the disk fills up. First step: add space, or see
                what retention keeps with `etcd-warden backup prune --dry-run --explain --cluster
                prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupStoreLow.md

  - name: giving up history notifies for an hour, although the disk has room again
    interval: 1m
    input_series:
      - {series: 'etcdwarden_backup_store_free_bytes{etcd_cluster="prod"}', values: '90000x70'}
      - {series: 'etcdwarden_backup_store_thinned_timestamp_seconds{etcd_cluster="prod"}', values: '-86400x9 600x60'}
    promql_expr_test:
      - {expr: &thinned 'count(ALERTS{alertname="EtcdBackupStoreLow", alertstate="firing"})', eval_time: 10m, exp_samples: []}
      - {expr: *thinned, eval_time: 11m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: *thinned, eval_time: 69m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: *thinned, eval_time: 70m, exp_samples: []}

  - name: all backups are gone, in the only catalogue that had any
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x9 0x30'
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="b"}'
        values: '0x39'
      - {series: 'etcdwarden_backup_in_progress{etcd_cluster="prod",instance="a"}', values: '0x39'}
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdBackupLost, exp_alerts: []}
      - {eval_time: 14m, alertname: EtcdBackupLost, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdBackupLost
        exp_alerts:
          - exp_labels: {severity: critical, backup: 'true', etcd_cluster: prod}
            exp_annotations:
              summary: all backups of etcd cluster prod are gone
              description: >-
                Backups existed within the last day, but none are usable now. They were deleted or
                quarantined, or their file system is not mounted. First step: check that the backup
                disk is mounted, and then run `etcd-warden backup list --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupLost.md
      - {eval_time: 39m, alertname: EtcdBackupUnknown, exp_alerts: []}
      - {eval_time: 39m, alertname: EtcdBackupMissing, exp_alerts: []}

  - name: the newest backup is deleted, and an older one is left
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x9 1x30'
    alert_rule_test:
      - {eval_time: 39m, alertname: EtcdBackupLost, exp_alerts: []}

  - name: a catalogue that cannot be read, which one replica says while it takes a backup
    interval: 1m
    input_series:
      - {series: 'etcdwarden_backup_in_progress{etcd_cluster="prod",instance="a"}', values: '0x40'}
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x9 stale'
      - series: 'etcdwarden_backup_in_progress{etcd_cluster="other",job="warden",instance="a"}'
        values: '0x40'
      - series: >-
          etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="other", job="warden",
          instance="a"}
        values: '60x40'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdBackupUnknown, exp_alerts: []}
      - {eval_time: 27m, alertname: EtcdBackupUnknown, exp_alerts: []}
      - eval_time: 28m
        alertname: EtcdBackupUnknown
        exp_alerts:
          - exp_labels: {severity: critical, etcd_cluster: prod}
            exp_annotations:
              summary: the backup directory of etcd cluster prod cannot be read
              description: >-
                The state of the backups is unknown. New backups fail, and the other backup alerts
                cannot fire. First step: check the disk or file server of the backup directory with
                `df` and `dmesg`, and the directory's permissions.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupUnknown.md
      - {eval_time: 40m, alertname: EtcdBackupLost, exp_alerts: []}
