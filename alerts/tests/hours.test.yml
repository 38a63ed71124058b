# What takes hours, in steps of five minutes.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 5m
tests:
  - name: half of the largest backup is not too small, and a byte less is
    interval: 5m
    input_series:
      - series: 'etcdwarden_backup_last_success_size_bytes{etcd_cluster="prod",instance="a"}'
        values: '2000x5 1000x5 999x30'
      # An old and small one of the other replica.
      - series: 'etcdwarden_backup_last_success_size_bytes{etcd_cluster="prod",instance="b"}'
        values: '100x40'
    alert_rule_test:
      - {eval_time: 55m, alertname: EtcdBackupShrunk, exp_alerts: []}
      - {eval_time: 70m, alertname: EtcdBackupShrunk, exp_alerts: []}
      - eval_time: 75m
        alertname: EtcdBackupShrunk
        exp_alerts:
          - exp_labels: {severity: info, etcd_cluster: prod}
            exp_annotations:
              summary: the newest backup of etcd cluster prod is much smaller than earlier backups
              description: >-
                Check for a mass deletion or endpoints
                that point to the wrong cluster.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupShrunk.md

  - name: backups that grow, and one that shrinks for a moment
    interval: 5m
    input_series:
      - series: 'etcdwarden_backup_last_success_size_bytes{etcd_cluster="prod",instance="a"}'
        values: '1000x5 100x2 1000+10x50'
    alert_rule_test:
      - {eval_time: 40m, alertname: EtcdBackupShrunk, exp_alerts: []}
      - {eval_time: 45m, alertname: EtcdBackupShrunk, exp_alerts: []}
      - {eval_time: 4h, alertname: EtcdBackupShrunk, exp_alerts: []}

  - name: where no objective is configured a copy may be 26 hours behind
    interval: 5m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '93900x6 93901x20'
      - series: >-
          etcdwarden_backup_copy_last_success_timestamp_seconds{etcd_cluster="prod", instance="a",
          destination="s3-eu"}
        values: '300x30'
      - series: >-
          etcdwarden_backup_copy_pending{etcd_cluster="prod", instance="a", destination="s3-eu"}
        values: '1x30'
    alert_rule_test:
      - {eval_time: 30m, alertname: EtcdBackupCopyTooOld, exp_alerts: []}
      - {eval_time: 45m, alertname: EtcdBackupCopyTooOld, exp_alerts: []}
      - eval_time: 50m
        alertname: EtcdBackupCopyTooOld
        exp_alerts:
          - exp_labels: {severity: critical, etcd_cluster: prod, destination: s3-eu}
            exp_annotations:
              summary: the newest copy of etcd cluster prod at s3-eu is too old
              description: >-
                The destination is 1d 2h 0m 1s behind the latest local backup, and losing the backup
                host would lose all newer ones. First step: test an upload with `etcd-warden doctor
                --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupCopyTooOld.md

  - name: a tenth of the quota in free pages is not too much, and one byte more is
    interval: 5m
    input_series:
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '6500x30'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '5500x30'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '10000x30'
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '6500x30'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '5500x1 5499x28'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '10000x30'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x30'
    alert_rule_test:
      - {eval_time: 5m, alertname: EtcdDefragmentationRecommended, exp_alerts: []}
      - {eval_time: 125m, alertname: EtcdDefragmentationRecommended, exp_alerts: []}
      - eval_time: 130m
        alertname: EtcdDefragmentationRecommended
        exp_alerts:
          - exp_labels: {severity: info, etcd_cluster: prod, member_id: a3, member: m3}
            exp_annotations:
              summary: member m3 of etcd cluster prod has 1001B of free pages in its database
              description: >-
                Free pages count against the quota until you defragment. A member is unavailable
                during defragmentation, so do one at a time, leader last.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdDefragmentationRecommended.md

  - name: free pages in a database that is not full do no harm
    interval: 5m
    input_series:
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '6000x30'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1000x30'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '10000x30'
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '6010x30'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '5000x30'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '10000x30'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a1", member="m1"}
        values: '1x200'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x200'
    alert_rule_test:
      - eval_time: 150m
        alertname: EtcdDefragmentationRecommended
        exp_alerts:
          - exp_labels: {severity: info, etcd_cluster: prod, member_id: a3, member: m3}
            exp_annotations:
              summary: member m3 of etcd cluster prod has 1010B of free pages in its database
              description: >-
                Free pages count against the quota until you defragment. A member is unavailable
                during defragmentation, so do one at a time, leader last.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdDefragmentationRecommended.md

  - name: replicas that asked before and after the database grew
    interval: 5m
    input_series:
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '9000x30'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '8200x30'
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '8000x30'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '7200x30'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '10000x30'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '10000x30'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x200'
    alert_rule_test:
      - {eval_time: 150m, alertname: EtcdDefragmentationRecommended, exp_alerts: []}

  - name: free pages that only the newer answer tells of, and a quota that was raised
    interval: 5m
    input_series:
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '9000x30'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '7200x30'
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '8000x30'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '7200x30'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '12000x30'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '12000x30'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x200'
    alert_rule_test:
      - eval_time: 150m
        alertname: EtcdDefragmentationRecommended
        exp_alerts:
          - exp_labels: {severity: info, etcd_cluster: prod, member_id: a3, member: m3}
            exp_annotations:
              summary: member m3 of etcd cluster prod has 1.758kiB of free pages in its database
              description: >-
                Free pages count against the quota until you defragment. A member is unavailable
                during defragmentation, so do one at a time, leader last.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdDefragmentationRecommended.md

  - name: nothing has got to one destination, and others have it all or nothing to copy
    interval: 5m
    input_series:
      - series: >-
          etcdwarden_backup_copy_last_success_timestamp_seconds{etcd_cluster="prod", instance="a",
          destination="tape"}
        values: '0x30'
      - series: >-
          etcdwarden_backup_copy_last_success_timestamp_seconds{etcd_cluster="prod", instance="b",
          destination="tape"}
        values: '0x30'
      - series: >-
          etcdwarden_backup_copy_pending{etcd_cluster="prod", instance="a", destination="tape"}
        values: '0x1 1x29'
      - series: >-
          etcdwarden_backup_copy_pending{etcd_cluster="prod", instance="b", destination="tape"}
        values: '0x30'
      - series: >-
          etcdwarden_backup_copy_last_success_timestamp_seconds{etcd_cluster="prod", instance="a",
          destination="s3-eu"}
        values: '1x30'
      - series: >-
          etcdwarden_backup_copy_last_success_timestamp_seconds{etcd_cluster="prod", instance="b",
          destination="s3-eu"}
        values: '0x30'
      - series: >-
          etcdwarden_backup_copy_pending{etcd_cluster="prod", instance="a", destination="s3-eu"}
        values: '1x30'
      - series: >-
          etcdwarden_backup_copy_last_success_timestamp_seconds{etcd_cluster="prod", instance="a",
          destination="new"}
        values: '0x30'
      - series: 'etcdwarden_backup_copy_pending{etcd_cluster="prod",instance="a",destination="new"}'
        values: '0x30'
    alert_rule_test:
      - {eval_time: 5m, alertname: EtcdBackupCopyMissing, exp_alerts: []}
      - {eval_time: 125m, alertname: EtcdBackupCopyMissing, exp_alerts: []}
      - eval_time: 130m
        alertname: EtcdBackupCopyMissing
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, destination: tape}
            exp_annotations:
              summary: no backup of etcd cluster prod was ever copied to tape
              description: >-
                Uploads are pending, and the destination has no backups yet. First step: test an
                upload with `etcd-warden doctor --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupCopyMissing.md

  - name: a cluster was taken out of the configuration, and is forgotten after six hours
    interval: 5m
    input_series:
      - {series: 'up{job="warden",instance="a"}', values: '1x100'}
      - {series: 'up{job="warden",instance="b"}', values: '1x100'}
      - series: 'etcdwarden_up{etcd_cluster="prod",job="warden",instance="a"}'
        values: '1x5 stale'
      - series: 'etcdwarden_up{etcd_cluster="prod",job="warden",instance="b"}'
        values: '0x5 stale'
      - {series: 'etcdwarden_up{etcd_cluster="stays",job="warden",instance="a"}', values: '1x100'}
      # Another target of ours that is down, which watched nothing of it.
      - {series: 'up{job="warden",instance="c"}', values: '0x100'}
      - {series: 'etcdwarden_exporter_build_info{job="warden",instance="z"}', values: '1x500'}
    alert_rule_test:
      - {eval_time: 25m, alertname: EtcdClusterNotWatched, exp_alerts: []}
      - {eval_time: 40m, alertname: EtcdClusterNotWatched, exp_alerts: []}
      - eval_time: 45m
        alertname: EtcdClusterNotWatched
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations: &EtcdClusterNotWatched
              summary: >-
                etcd-warden no longer monitors etcd cluster prod
              description: >-
                The cluster was removed from the configuration, or Prometheus stopped scraping the
                instance that monitors it. This alert resolves six hours after the last scrape even
                if nothing is fixed.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdClusterNotWatched.md
      - eval_time: 6h20m
        alertname: EtcdClusterNotWatched
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations: *EtcdClusterNotWatched
      - {eval_time: 6h30m, alertname: EtcdClusterNotWatched, exp_alerts: []}

  - name: a cluster whose page cannot be scraped is not forgotten earlier than others
    interval: 5m
    input_series:
      - {series: 'up{job="warden-clusters",instance="prod"}', values: '1x5 0x80'}
      - series: 'etcdwarden_up{etcd_cluster="prod",job="warden-clusters",instance="prod"}'
        values: '1x5 stale'
      - {series: 'etcdwarden_exporter_build_info{job="warden",instance="z"}', values: '1x500'}
    alert_rule_test:
      - {eval_time: 4h, alertname: EtcdClusterNotWatched, exp_alerts: []}
      - {eval_time: 6h, alertname: EtcdClusterNotWatched, exp_alerts: []}
