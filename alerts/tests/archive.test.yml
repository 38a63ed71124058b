# The continuous archive. The time at the start is 0.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
tests:
  - name: the archive of both replicas stops, that of one earlier
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_archive_covered_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="prod"}
        values: '60+60x9 600x5 655x44'
      - series: >-
          etcdwarden_archive_covered_timestamp_seconds{job="warden", instance="b",
          etcd_cluster="prod"}
        values: '60+60x4 300x50'
      # Another cluster is followed.
      - series: >-
          etcdwarden_archive_covered_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="other"}
        values: '60+60x60'
    alert_rule_test:
      # At 15m, the archive is exactly as far behind as it may be.
      - {eval_time: 17m, alertname: EtcdArchiveBehind, exp_alerts: []}
      - eval_time: 18m
        alertname: EtcdArchiveBehind
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: the continuous archive of etcd cluster prod is 7m 5s behind
              description: >-
                Recent writes have not been archived and would be lost in a restore. First step:
                check the backup disk and the access to etcd with `etcd-warden doctor --cluster
                prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdArchiveBehind.md

  - name: no archive has followed the cluster
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_archive_covered_timestamp_seconds{job="warden", instance="a",
          etcd_cluster="prod"}
        values: '0x20 1260+60x20'
      - series: >-
          etcdwarden_archive_covered_timestamp_seconds{job="warden", instance="b",
          etcd_cluster="prod"}
        values: '0x40'
    alert_rule_test:
      - {eval_time: 7m, alertname: EtcdArchiveBehind, exp_alerts: []}
      - eval_time: 8m
        alertname: EtcdArchiveBehind
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: the continuous archive of etcd cluster prod is 8m 0s behind
              description: >-
                Recent writes have not been archived and would be lost in a restore. First step:
                check the backup disk and the access to etcd with `etcd-warden doctor --cluster
                prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdArchiveBehind.md
      - {eval_time: 22m, alertname: EtcdArchiveBehind, exp_alerts: []}

  - name: copies of one replica fail at one destination, and wait too long at another
    interval: 1m
    input_series:
      - series: 'etcdwarden_archive_copy_up{etcd_cluster="prod",instance="a",destination="s3-eu"}'
        values: '1x9 0x50'
      - series: 'etcdwarden_archive_copy_up{etcd_cluster="prod",instance="b",destination="s3-eu"}'
        values: '1x60'
      - series: 'etcdwarden_archive_copy_up{etcd_cluster="prod",instance="a",destination="tape"}'
        values: '1x60'
      - series: >-
          etcdwarden_archive_copy_pending{etcd_cluster="prod", instance="a", destination="tape"}
        values: '30x19 31x40'
      - series: >-
          etcdwarden_archive_copy_pending{etcd_cluster="prod", instance="b", destination="tape"}
        values: '0x60'
    alert_rule_test:
      - {eval_time: 39m, alertname: EtcdArchiveCopyFailing, exp_alerts: []}
      - eval_time: 40m
        alertname: EtcdArchiveCopyFailing
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, destination: s3-eu}
            exp_annotations: &s3
              summary: >-
                the continuous archive of etcd cluster prod is not being uploaded to s3-eu
              description: >-
                The last upload failed, so recent changes exist only on this host. First step: test
                an upload with `etcd-warden doctor --cluster prod`, and check the destination's
                bandwidth limit.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdArchiveCopyFailing.md
      - eval_time: 49m
        alertname: EtcdArchiveCopyFailing
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, destination: s3-eu}
            exp_annotations: *s3
      - eval_time: 50m
        alertname: EtcdArchiveCopyFailing
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, destination: s3-eu}
            exp_annotations: *s3
          - exp_labels: {severity: warning, etcd_cluster: prod, destination: tape}
            exp_annotations:
              summary: >-
                the continuous archive of etcd cluster prod is not being uploaded to tape
              description: >-
                31 segments are waiting, so recent changes exist only on this host. First step: test
                an upload with `etcd-warden doctor --cluster prod`, and check the destination's
                bandwidth limit.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdArchiveCopyFailing.md

  - name: a destination has lost copies, or is behind although its copies work
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_archive_covered_timestamp_seconds{etcd_cluster="prod", instance="a"}
        values: '1000x9 1001x30'
      - series: >-
          etcdwarden_archive_covered_timestamp_seconds{etcd_cluster="prod", instance="b"}
        values: '500x40'
      - series: >-
          etcdwarden_destination_restorable_timestamp_seconds{etcd_cluster="prod",
          instance="a", destination="s3-eu"}
        values: '100x40'
      - series: >-
          etcdwarden_destination_restorable_timestamp_seconds{etcd_cluster="prod",
          instance="b", destination="s3-eu"}
        values: '0x40'
      - series: >-
          etcdwarden_backup_copy_up{etcd_cluster="prod", instance="a", destination="s3-eu"}
        values: '1x40'
      - series: >-
          etcdwarden_archive_copy_up{etcd_cluster="prod", instance="a", destination="s3-eu"}
        values: '1x40'
      - series: >-
          etcdwarden_backup_copy_lost{etcd_cluster="prod", instance="a", destination="tape"}
        values: '0x9 1x30'
      - series: >-
          etcdwarden_backup_copy_lost{etcd_cluster="prod", instance="b", destination="tape"}
        values: '0x40'
      - series: >-
          etcdwarden_destination_restorable_timestamp_seconds{etcd_cluster="prod",
          instance="a", destination="nas"}
        values: '0x40'
      - series: >-
          etcdwarden_backup_copy_up{etcd_cluster="prod", instance="a", destination="nas"}
        values: '0x40'
      - series: >-
          etcdwarden_backup_copy_up{etcd_cluster="prod", instance="b", destination="nas"}
        values: '1x40'
      - series: >-
          etcdwarden_destination_restorable_timestamp_seconds{etcd_cluster="prod",
          instance="a", destination="nfs"}
        values: '0x40'
      - series: >-
          etcdwarden_archive_copy_up{etcd_cluster="prod", instance="a", destination="nfs"}
        values: '0x40'
      - series: >-
          etcdwarden_archive_copy_up{etcd_cluster="prod", instance="b", destination="nfs"}
        values: '1x40'
    alert_rule_test:
      - {eval_time: 24m, alertname: EtcdDestinationIncomplete, exp_alerts: []}
      - eval_time: 25m
        alertname: EtcdDestinationIncomplete
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, destination: s3-eu}
            exp_annotations:
              summary: >-
                s3-eu has incomplete backups of etcd cluster prod
              description: >-
                The destination has lost backups, or is too far behind the local archive. First
                step: see what it can restore with `etcd-warden backup ranges --cluster prod`, and
                look for a lifecycle rule or job that deletes its files.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdDestinationIncomplete.md
          - exp_labels: {severity: warning, etcd_cluster: prod, destination: tape}
            exp_annotations:
              summary: >-
                tape has incomplete backups of etcd cluster prod
              description: >-
                The destination has lost backups, or is too far behind the local archive. First
                step: see what it can restore with `etcd-warden backup ranges --cluster prod`, and
                look for a lifecycle rule or job that deletes its files.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdDestinationIncomplete.md

  - name: a mass deletion is reported for an hour, although only one replica has seen it
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_archive_mass_deletion_timestamp_seconds{etcd_cluster="prod", instance="a"}
        values: '0x9 600x70'
      - series: >-
          etcdwarden_archive_mass_deletion_timestamp_seconds{etcd_cluster="prod", instance="b"}
        values: '0x80'
      - series: >-
          etcdwarden_archive_mass_deletion_info{etcd_cluster="prod", instance="a", incident="48211-9f3e"}
        values: '_x10 1x70'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdMassDeletion, exp_alerts: []}
      - eval_time: 10m
        alertname: EtcdMassDeletion
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: >-
                mass deletion in etcd cluster prod
              description: >-
                The deletion began 0s ago. etcd-warden pins the state before it for seven days.
                First step: if this was a mistake, stop what is deleting the keys, and find the
                pinned backup with `etcd-warden backup list --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMassDeletion.md
      - eval_time: 69m
        alertname: EtcdMassDeletion
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: >-
                mass deletion in etcd cluster prod
              description: >-
                The deletion began 59m 0s ago. etcd-warden pins the state before it for seven days.
                First step: if this was a mistake, stop what is deleting the keys, and find the
                pinned backup with `etcd-warden backup list --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMassDeletion.md
      - {eval_time: 70m, alertname: EtcdMassDeletion, exp_alerts: []}
