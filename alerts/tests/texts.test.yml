# How the daemon's texts reach the annotations. The other files have no etcdwarden_problem_info,
# so they test the fallbacks.
rule_files: [../etcd-warden.rules.yml, ../etcd-native.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook,
  etcd-targets, etcd-disk, etcd-network, etcd-process, etcd-requests]
tests:
  - name: a more precise cause changes the text, but does not start a new alert
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="a", alert="EtcdMemberNotWorking",
          confirmed="true", basis="current", member_id="a3", member="m3", address="m3:2379"}
        values: '5 5 11x5'
      - series: >-
          etcdwarden_problem_info{etcd_cluster="prod", instance="a", alert="EtcdMemberNotWorking",
          member_id="a3", member="m3", address="m3:2379", cause="read_fails", reason="reads fail",
          finding="m3 times out.", effect="Clients hang.", step="check the log."}
        values: '1 1 stale'
      - series: >-
          etcdwarden_problem_info{etcd_cluster="prod", instance="a", alert="EtcdMemberNotWorking",
          member_id="a3", member="m3", address="m3:2379", cause="disk_hangs",
          reason="a disk is hung", finding="m3 has finished no fsync", finding_rest=" for 40 s.",
          unusual="m3 is 200 entries behind (peers 0)",
          effect="Clients hang.", step="check the disk", step_rest=" with `dmesg`."}
        values: '_ _ 1 stale'
    alert_rule_test:
      - eval_time: 1m
        alertname: EtcdMemberNotWorking
        exp_alerts:
          - exp_labels: &m3
              severity: critical
              member: m3
              address: 'm3:2379'
              alert: EtcdMemberNotWorking
              backup: 'true'
              etcd_cluster: prod
              member_id: a3
            exp_annotations:
              summary: >-
                member m3 (m3:2379) of etcd cluster prod is reachable but cannot serve reads: reads
                fail
              description: 'Diagnosis: m3 times out. Clients hang. First step: check the log.'
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMemberNotWorking.md
      - eval_time: 2m
        alertname: EtcdMemberNotWorking
        exp_alerts:
          - exp_labels: *m3
            exp_annotations:
              summary: >-
                member m3 (m3:2379) of etcd cluster prod is reachable but cannot serve reads: a disk
                is hung
              description: >-
                Diagnosis: m3 has finished no fsync for 40 s. Unusual: m3 is 200 entries behind
                (peers 0). Clients hang. First step: check the disk with `dmesg`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMemberNotWorking.md
      - eval_time: 3m
        alertname: EtcdMemberNotWorking
        exp_alerts:
          - exp_labels: *m3
            exp_annotations:
              summary: member m3 (m3:2379) of etcd cluster prod is reachable but cannot serve reads
              description: >-
                Reads through this member fail or take over 3 seconds, or it refuses new
                connections. Clients of this member hang or must fail over. First step: check the
                member's log.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMemberNotWorking.md

  - name: an alert quotes one replica, and no other site or alert
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", k8s_site="a\"b", alert="EtcdRestoreDrillFailed"}
        values: '1'
      - series: 'etcdwarden_problem{etcd_cluster="prod", k8s_site="c", alert="EtcdRestoreDrillFailed"}'
        values: '1'
      - series: >-
          etcdwarden_problem_info{etcd_cluster="prod", k8s_site="a\"b", instance="a",
          alert="EtcdRestoreDrillFailed", finding="no space."}
        values: '1'
      - series: >-
          etcdwarden_problem_info{etcd_cluster="prod", k8s_site="a\"b", instance="b",
          alert="EtcdRestoreDrillFailed", finding="no space."}
        values: '1'
      - series: >-
          etcdwarden_problem_info{etcd_cluster="prod", k8s_site="c", alert="EtcdBackupFailing",
          finding="no password."}
        values: '1'
    alert_rule_test:
      - eval_time: 0m
        alertname: EtcdRestoreDrillFailed
        exp_alerts:
          - exp_labels:
              {severity: warning, alert: EtcdRestoreDrillFailed, etcd_cluster: prod, k8s_site: 'a"b'}
            exp_annotations:
              summary: the last restore drill of etcd cluster prod failed
              description: >-
                Diagnosis: no space. A backup found to be corrupt is quarantined. First step: fix
                the cause, and repeat the drill with `etcd-warden drill latest --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdRestoreDrillFailed.md
          - exp_labels:
              {severity: warning, alert: EtcdRestoreDrillFailed, etcd_cluster: prod, k8s_site: c}
            exp_annotations:
              summary: the last restore drill of etcd cluster prod failed
              description: >-
                The test restore did not produce a running etcd that matches the backup. A backup
                found to be corrupt is quarantined. First step: fix the cause, and repeat the drill
                with `etcd-warden drill latest --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdRestoreDrillFailed.md

  - name: the page about an old backup gives the error of the last attempt
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod"}'
        values: '60x9'
      - {series: 'etcdwarden_backup_objective_seconds{etcd_cluster="prod"}', values: '60x9'}
      - series: >-
          etcdwarden_problem_info{etcd_cluster="prod", alert="EtcdBackupFailing",
          finding="the last backup failed (auth): no user."}
        values: '1x9'
    alert_rule_test:
      - eval_time: 9m
        alertname: EtcdBackupTooOld
        exp_alerts:
          - exp_labels: {severity: critical, backup: 'true', etcd_cluster: prod}
            exp_annotations:
              summary: the newest backup of etcd cluster prod is 8m 0s old
              description: >-
                That is more than the objective or the schedule allows. Diagnosis: the last backup
                failed (auth): no user. First step: run `etcd-warden backup take --cluster prod`,
                and fix any error that it reports.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdBackupTooOld.md

  - name: a broken destination raises one alert, and hides nothing about another
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="a", alert="EtcdBackupCopyFailing",
          destination="nfs", confirmed="true", basis="current"}
        values: '1x125'
      - series: 'etcdwarden_archive_copy_up{etcd_cluster="prod", instance="a", destination="nfs"}'
        values: '0x125'
      - series: >-
          etcdwarden_archive_copy_pending{etcd_cluster="prod", instance="a", destination="slow"}
        values: '99x125'
      - series: 'etcdwarden_backup_copy_pending{etcd_cluster="prod", instance="a", destination="nfs"}'
        values: '1x125'
      - series: >-
          etcdwarden_backup_copy_last_success_timestamp_seconds{etcd_cluster="prod", instance="a",
          destination="nfs"}
        values: '0x125'
    promql_expr_test:
      - expr: count by (alertname, destination) (ALERTS{destination!=""})
        eval_time: 125m
        exp_samples:
          - {labels: '{alertname="EtcdBackupCopyFailing", destination="nfs"}', value: 1}
          - {labels: '{alertname="EtcdArchiveCopyFailing", destination="slow"}', value: 1}

  - name: a second mass deletion is a second alert, with its own size and command
    interval: 1m
    input_series:
      - series: 'etcdwarden_archive_mass_deletion_timestamp_seconds{etcd_cluster="prod"}'
        values: '0 60x3 300'
      - series: >-
          etcdwarden_archive_mass_deletion_began_timestamp_seconds{etcd_cluster="prod",
          incident="7-aaaa"}
        values: '_ 60x4'
      - series: >-
          etcdwarden_archive_mass_deletion_began_timestamp_seconds{etcd_cluster="prod",
          incident="9-bbbb"}
        values: '_x5 300'
      - series: >-
          etcdwarden_problem_info{etcd_cluster="prod", alert="EtcdMassDeletion", incident="9-bbbb",
          reason="2495 keys in /app/"}
        values: '_x5 1'
    alert_rule_test:
      - eval_time: 5m
        alertname: EtcdMassDeletion
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, incident: 7-aaaa}
            exp_annotations:
              summary: mass deletion in etcd cluster prod
              description: >-
                The deletion began 4m 0s ago. etcd-warden pins the state before it for seven days.
                First step: if this was a mistake, stop what is deleting the keys, and preview the
                restore with `etcd-warden keys restore --incident 7-aaaa --cluster prod`, which
                also shows the keys. Add --apply to restore them.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMassDeletion.md
          - exp_labels: {severity: warning, etcd_cluster: prod, incident: 9-bbbb}
            exp_annotations:
              summary: 'mass deletion in etcd cluster prod: 2495 keys in /app/'
              description: >-
                The deletion began 0s ago. etcd-warden pins the state before it for seven days.
                First step: if this was a mistake, stop what is deleting the keys, and preview the
                restore with `etcd-warden keys restore --incident 9-bbbb --cluster prod`, which
                also shows the keys. Add --apply to restore them.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMassDeletion.md

  - name: an alert that native metrics can also raise quotes the daemon
    interval: 1m
    input_series:
      - series: 'etcdwarden_problem{etcd_cluster="prod", alert="EtcdPeerRoundTripSlow", member="m1"}'
        values: '1x11'
      - series: >-
          etcdwarden_problem_info{etcd_cluster="prod", alert="EtcdPeerRoundTripSlow", member="m1",
          finding="m1 has slow round trips to m2: 310 ms.", effect="Slow.", step="ping."}
        values: '1x10 stale'
    alert_rule_test:
      - eval_time: 10m
        alertname: EtcdPeerRoundTripSlow
        exp_alerts:
          - exp_labels:
              {severity: warning, alert: EtcdPeerRoundTripSlow, etcd_cluster: prod, member: m1}
            exp_annotations:
              summary: the round trip from member m1 of etcd cluster prod to a peer is slow
              description: >-
                Diagnosis: m1 has slow round trips to m2: 310 ms. Slow. First step: ping.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdPeerRoundTripSlow.md
      - eval_time: 11m
        alertname: EtcdPeerRoundTripSlow
        exp_alerts:
          - exp_labels:
              {severity: warning, alert: EtcdPeerRoundTripSlow, etcd_cluster: prod, member: m1}
            exp_annotations:
              summary: the round trip from member m1 of etcd cluster prod to a peer is slow
              description: >-
                A threshold is exceeded. The cluster is available, but requests may be slow. First
                step: check the network between the two members, and their CPU.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdPeerRoundTripSlow.md
