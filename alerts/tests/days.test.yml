# What takes days, looked at every hour.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1h
tests:
  - name: an upgrade, member by member, within a day
    interval: 5m
    input_series:
      - {series: 'etcdwarden_up{etcd_cluster="prod",instance="a"}', values: '1x400'}
      - series: 'etcdwarden_cluster_distinct_versions{etcd_cluster="prod",instance="a"}'
        values: '1x5 2x286 1x100'
      - series: 'etcdwarden_member_up{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x6 0x1 1x390'
      - series: 'etcdwarden_member_listed{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x400'
      - series: 'etcdwarden_cluster_client_urls_uncovered{etcd_cluster="prod",instance="a"}'
        values: '0x400'
      - series: 'etcdwarden_member_raft_term{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '7x100 8x298'
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x400'
      - {series: 'etcdwarden_diagnosis_ready{etcd_cluster="prod",instance="a"}', values: '1x400'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 12h
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 24h
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 25h
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 30h
        exp_samples: []

  - name: where no objective is configured a backup may be 26 hours old
    interval: 5m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '3600x400'
      # The other replica's catalogue has an older one.
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="b"}'
        values: '60x400'
    alert_rule_test:
      # At 27h it is exactly as old as it may be.
      - {eval_time: 27h, alertname: EtcdBackupTooOld, exp_alerts: []}
      - {eval_time: 28h, alertname: EtcdBackupTooOld, exp_alerts: []}
      - eval_time: 29h
        alertname: EtcdBackupTooOld
        exp_alerts:
          - exp_labels: {severity: critical, backup: 'true', etcd_cluster: prod}
            exp_annotations:
              summary: the newest backup of etcd cluster prod is 1d 4h 0m 0s old
              description: >-
                That is more than the objective or the schedule allows. First step: run `etcd-warden
                backup take --cluster prod`, and fix any error that it reports.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupTooOld.md

  - name: a few minutes more are too old
    interval: 5m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '3200x400'
    alert_rule_test:
      - eval_time: 28h
        alertname: EtcdBackupTooOld
        exp_alerts:
          - exp_labels: {severity: critical, backup: 'true', etcd_cluster: prod}
            exp_annotations:
              summary: the newest backup of etcd cluster prod is 1d 3h 6m 40s old
              description: >-
                That is more than the objective or the schedule allows. First step: run `etcd-warden
                backup take --cluster prod`, and fix any error that it reports.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupTooOld.md

  - name: after a week the large backup of before is forgotten
    interval: 5m
    input_series:
      - series: 'etcdwarden_backup_last_success_size_bytes{etcd_cluster="prod",instance="a"}'
        values: '2000x12 999x2100'
    alert_rule_test:
      - eval_time: 168h
        alertname: EtcdBackupShrunk
        exp_alerts:
          - exp_labels: {severity: info, etcd_cluster: prod}
            exp_annotations:
              summary: the newest backup of etcd cluster prod is much smaller than earlier backups
              description: >-
                Check for a mass deletion or endpoints
                that point to the wrong cluster.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupShrunk.md
      - {eval_time: 170h, alertname: EtcdBackupShrunk, exp_alerts: []}

  - name: what ended is told of for a day, and is not missed any more then
    interval: 5m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x12 0x330'
      - {series: 'up{job="warden",instance="a"}', values: '1x12 0x330'}
      - series: 'etcdwarden_up{etcd_cluster="prod",job="warden",instance="a"}'
        values: '1x12 stale'
      - series: 'etcdwarden_diagnosis_ready{etcd_cluster="prod",job="warden",instance="a"}'
        values: '1x12 stale'
    alert_rule_test:
      - eval_time: 20h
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
      - eval_time: 20h
        alertname: EtcdWardenDown
        exp_alerts:
          - exp_labels: {severity: critical, job: warden, instance: a, etcd_cluster: prod}
            exp_annotations:
              summary: 'the state of etcd is unknown for prod: etcd-warden at a cannot be scraped'
              description: >-
                No other instance monitors these clusters, and backups may have stopped. If the host
                is down, so is any etcd member on it. First step: run `etcd-warden status` on a
                member's host, and then check the etcd-warden service or pod and its log.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenDown.md
      - {eval_time: 27h, alertname: EtcdBackupLost, exp_alerts: []}
    promql_expr_test:
      # EtcdBackupMissing takes over before EtcdBackupLost resolves.
      - expr: &missing count(ALERTS{alertname=~"EtcdBackup(Lost|Missing)", alertstate="firing"})
        eval_time: 24h
        exp_samples: [{labels: '{}', value: 1}]
      - {expr: *missing, eval_time: 25h, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: *missing, eval_time: 26h, exp_samples: [{labels: '{}', value: 1}]}
      - expr: count(ALERTS{alertname="EtcdWardenDown", alertstate="firing"})
        eval_time: 27h
        exp_samples: [{labels: '{}', value: 1}]

  - name: a success counts for a week, though the daemon that had it has ended
    interval: 5m
    input_series:
      - series: >-
          etcdwarden_hashkv_last_success_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="prod"}
        values: '0x575 172800x12 0x2200'
      - series: 'etcdwarden_hashkv_interval_seconds{job="warden",instance="a",etcd_cluster="prod"}'
        values: '172800x2780'
      - {series: 'process_start_time_seconds{job="warden",instance="a"}', values: '1x2780'}
      # Of this one it is not known when it began, so after a week its success is forgotten.
      - series: >-
          etcdwarden_hashkv_last_success_timestamp_seconds{job="warden", instance="b",
          etcd_cluster="rare"}
        values: '0x575 172800x12 0x2200'
      - series: 'etcdwarden_hashkv_interval_seconds{job="warden",instance="b",etcd_cluster="rare"}'
        values: '259200x2780'
      # Nor of this one, whose success is too old before.
      - series: >-
          etcdwarden_hashkv_last_success_timestamp_seconds{job="warden", instance="b",
          etcd_cluster="often"}
        values: '0x575 172800x12 0x2200'
      - series: 'etcdwarden_hashkv_interval_seconds{job="warden",instance="b",etcd_cluster="often"}'
        values: '172800x2780'
    alert_rule_test:
      # Three intervals are six days, and nine.
      - {eval_time: 192h, alertname: EtcdHashCheckStale, exp_alerts: []}
      - eval_time: 194h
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
          - exp_labels: {severity: warning, etcd_cluster: often}
            exp_annotations: &EtcdHashCheckStale2
              summary: >-
                the consistency check of etcd cluster often is overdue
              description: >-
                No check has succeeded recently, so inconsistent data could go unnoticed. The check
                needs HashKV responses from a quorum, and the root role if authentication is
                enabled. First step: run `etcd-warden endpoint hashkv --cluster often`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdHashCheckStale.md
      - eval_time: 216h
        alertname: EtcdHashCheckStale
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations: *EtcdHashCheckStale
          - exp_labels: {severity: warning, etcd_cluster: often}
            exp_annotations: *EtcdHashCheckStale2
      - eval_time: 222h
        alertname: EtcdHashCheckStale
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations: *EtcdHashCheckStale
          - exp_labels: {severity: warning, etcd_cluster: often}
            exp_annotations: *EtcdHashCheckStale2
          - exp_labels: {severity: warning, etcd_cluster: rare}
            exp_annotations:
              summary: >-
                the consistency check of etcd cluster rare is overdue
              description: >-
                No check has succeeded recently, so inconsistent data could go unnoticed. The check
                needs HashKV responses from a quorum, and the root role if authentication is
                enabled. First step: run `etcd-warden endpoint hashkv --cluster rare`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdHashCheckStale.md

  - name: the longest gap between two drills counts for a week after it was the next one
    interval: 5m
    input_series:
      - series: >-
          etcdwarden_drill_last_success_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="prod"}
        values: '3600x2100'
      # Once a hundred hours lay between two drills, and a day since.
      - series: 'etcdwarden_drill_interval_seconds{job="warden",instance="a",etcd_cluster="prod"}'
        values: '360000x29 86400x2070'
    alert_rule_test:
      # Without the long gap it would have fired from 50h on.
      - {eval_time: 52h, alertname: EtcdRestoreDrillOverdue, exp_alerts: []}
      - {eval_time: 171h, alertname: EtcdRestoreDrillOverdue, exp_alerts: []}
      - eval_time: 172h
        alertname: EtcdRestoreDrillOverdue
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: no restore drill of etcd cluster prod has succeeded for 7.1 intervals
              description: >-
                No drill has succeeded on schedule, so recent backups are untested. First step: run
                `etcd-warden drill latest --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdRestoreDrillOverdue.md

  - name: the certificate warning keeps firing while the endpoint is down
    interval: 5m
    input_series:
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="server_leaf",
          instance="a", etcd_endpoint="https://10.0.0.11:2379"}
        values: '864000x12'
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="server_leaf",
          instance="b", etcd_endpoint="https://10.0.0.11:2379"}
        values: '99999999x12'
      - series: >-
          etcdwarden_endpoint_up{etcd_cluster="prod", instance="a",
          etcd_endpoint="https://10.0.0.11:2379"}
        values: '1x12 0x240'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="server_leaf",
          instance="a", etcd_endpoint="https://10.0.0.11:2379"}
        values: '31536000x12'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="server_leaf",
          instance="b", etcd_endpoint="https://10.0.0.11:2379"}
        values: '31536000x12'
    alert_rule_test:
      - eval_time: 20h
        alertname: EtcdCertificateExpiring
        exp_alerts:
          - exp_labels:
              severity: warning
              etcd_cluster: prod
              etcd_endpoint: 'https://10.0.0.11:2379'
              use: server_leaf
            exp_annotations:
              summary: >-
                the server_leaf certificate at https://10.0.0.11:2379 of etcd cluster prod expires soon
              description: >-
                The certificate expires at 1970-01-11 00:00:00 +0000 UTC. New connections will fail
                after that. First step: renew it; with kubeadm, see `kubeadm certs
                check-expiration`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdCertificateExpiring.md
