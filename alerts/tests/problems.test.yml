# How the daemon's problems become alerts: replicas, sites and restarts.
rule_files: [../etcd-warden.rules.yml, ../etcd-native.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook,
  etcd-targets, etcd-disk, etcd-network, etcd-process, etcd-requests]
tests:
  - name: three replicas raise one alert, which keeps the labels of the target
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="a", alert="EtcdQuorumLost",
          confirmed="true", basis="current", pod="a", team="dba"}
        values: '2x9'
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="b", alert="EtcdQuorumLost",
          confirmed="true", basis="current", pod="b", team="dba"}
        values: '4x9'
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="c", alert="EtcdQuorumLost",
          confirmed="true", basis="current", pod="c", team="dba"}
        values: '_ 2x8'
    promql_expr_test:
      - expr: &firing >-
          count by (alertname, etcd_cluster, team) (ALERTS{alertstate="firing",
          alertname!~"Watchdog|.*Absent"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="EtcdQuorumLost", etcd_cluster="prod", team="dba"}', value: 1}

  - name: replicas that see one outage differently page once
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="a", alert="EtcdQuorumLost",
          confirmed="true", basis="current"}
        values: '2x9'
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="b", alert="EtcdClusterUnreachable",
          confirmed="true", basis="current"}
        values: '2x9'
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="EtcdQuorumLost", etcd_cluster="prod"}', value: 1}

  - name: a replica that reaches the cluster overrules one that does not, but another site does not
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="a", alert="EtcdClusterUnreachable",
          confirmed="true", basis="current", team="x"}
        values: '2x9'
      - {series: 'etcdwarden_available{etcd_cluster="prod", instance="b", team="x"}', values: '1x9'}
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="a", alert="EtcdClusterUnreachable",
          confirmed="true", basis="current", team="y"}
        values: '2x9'
      - {series: 'etcdwarden_available{etcd_cluster="prod", instance="a", team="y"}', values: '0x9'}
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="EtcdClusterUnreachable", etcd_cluster="prod", team="y"}', value: 1}

  - name: only a read from the same member overrules its alert
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="a", alert="EtcdMemberUnreachable",
          confirmed="true", basis="current", member_id="a3", member="m3",
          address="https://10.0.0.13:2379", severity="warning"}
        values: '2x9'
      - {series: 'etcdwarden_available{etcd_cluster="prod", instance="b"}', values: '1x9'}
      - series: 'etcdwarden_available{etcd_cluster="prod", instance="b", member_id="a1"}'
        values: '1x9'
      - series: 'etcdwarden_available{etcd_cluster="prod", instance="b", member_id="a3"}'
        values: '0x3 1x5'
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="EtcdMemberUnreachable", etcd_cluster="prod"}', value: 1}
      - {expr: *firing, eval_time: 4m, exp_samples: []}

  - name: an alert outlasts a restart until the new pod can judge it
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="a", alert="EtcdAlarmNoSpace",
          confirmed="true", basis="current"}
        values: '1 1 stale'
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="a", alert="EtcdHashMismatch",
          confirmed="true", basis="history"}
        values: '1 1 stale'
      - series: 'etcdwarden_diagnosis_ready{etcd_cluster="prod", instance="b", basis="current"}'
        values: '_x3 0 1x9'
      - series: 'etcdwarden_diagnosis_ready{etcd_cluster="prod", instance="b", basis="history"}'
        values: '_x3 0x4 1x9'
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="EtcdAlarmNoSpace", etcd_cluster="prod"}', value: 1}
          - {labels: '{alertname="EtcdHashMismatch", etcd_cluster="prod"}', value: 1}
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="EtcdHashMismatch", etcd_cluster="prod"}', value: 1}
      - {expr: *firing, eval_time: 8m, exp_samples: []}

  - name: it outlasts a dead daemon by ten minutes
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="a", alert="EtcdAlarmNoSpace",
          confirmed="true", basis="current"}
        values: '1 1 stale'
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="EtcdAlarmNoSpace", etcd_cluster="prod"}', value: 1}
      - {expr: *firing, eval_time: 12m, exp_samples: []}

  - name: a restart revives no resolved alert, and fires no pending one
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="a", alert="EtcdAlarmNoSpace",
          confirmed="true", basis="current"}
        values: '1 stale'
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="a", alert="EtcdClusterUnreachable",
          confirmed="false", basis="current"}
        values: '_ _ 2 stale'
      - series: 'etcdwarden_diagnosis_ready{etcd_cluster="prod", instance="a", basis="current"}'
        values: '1x2 stale'
    promql_expr_test:
      - {expr: *firing, eval_time: 5m, exp_samples: []}

  - name: a restart does not resolve an alert about the backups either
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod", instance="a"}
        values: '1x9 stale _ 1x9'
      - series: 'etcdwarden_backup_objective_seconds{etcd_cluster="prod", instance="a"}'
        values: '60x9 stale _ 60x9'
    promql_expr_test:
      - expr: *firing
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="EtcdBackupTooOld", etcd_cluster="prod"}', value: 1}

  - name: a replica that is cut off does not silence the warnings of another
    interval: 1m
    input_series:
      - series: 'etcdwarden_archive_covered_timestamp_seconds{etcd_cluster="prod", instance="a"}'
        values: '1x20'
      - series: 'etcdwarden_archive_covered_timestamp_seconds{etcd_cluster="prod", instance="b"}'
        values: '1x20'
      - series: >-
          etcdwarden_alert_suppressed{etcd_cluster="prod", instance="a", alert="EtcdArchiveBehind"}
        values: '1x20'
      - series: >-
          etcdwarden_alert_suppressed{etcd_cluster="prod", instance="b", alert="EtcdArchiveBehind"}
        values: '1x6 stale'
    promql_expr_test:
      - {expr: *firing, eval_time: 11m, exp_samples: []}
      - expr: *firing
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="EtcdArchiveBehind", etcd_cluster="prod"}', value: 1}

  - name: the native rules take over when the daemon is gone
    interval: 1m
    input_series:
      - series: 'etcdwarden_cluster_member_metrics_complete{etcd_cluster="prod", instance="a"}'
        values: '1x9 stale'
      - series: >-
          etcd_server_proposals_pending{job="warden-members", etcd_cluster="prod", team="dba"}
        values: '101x20'
    promql_expr_test:
      - {expr: *firing, eval_time: 14m, exp_samples: []}
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="EtcdProposalsPending", etcd_cluster="prod", team="dba"}', value: 1}

  - name: the native rules apply while the daemon has neither the metrics nor an incident
    interval: 1m
    input_series:
      - {series: 'etcdwarden_incidents_open{etcd_cluster="prod", instance="a"}', values: '0x6'}
      - series: 'etcd_server_proposals_pending{job="warden-members", etcd_cluster="prod"}'
        values: '101x6'
      - {series: 'etcd_server_proposals_pending{job="kube-etcd"}', values: '101x6'}
    promql_expr_test:
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="EtcdProposalsPending", etcd_cluster="prod"}', value: 1}
          - {labels: '{alertname="EtcdProposalsPending"}', value: 1}

  - name: a dead daemon with ten clusters still has an alert for each
    interval: 1m
    input_series:
      - {series: 'up{job="warden"}', values: '1 0x9'}
      - {series: 'etcdwarden_up{job="warden", etcd_cluster="c0"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", etcd_cluster="c1"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", etcd_cluster="c2"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", etcd_cluster="c3"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", etcd_cluster="c4"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", etcd_cluster="c5"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", etcd_cluster="c6"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", etcd_cluster="c7"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", etcd_cluster="c8"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", etcd_cluster="c9"}', values: '1 stale'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="EtcdWardenDown", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 10}]

  - name: a dead daemon has an alert for each cluster, but only one for a fleet
    interval: 1m
    input_series:
      - {series: 'up{job="warden", team="few"}', values: '1 0x9'}
      - {series: 'up{job="warden", team="many"}', values: '1 0x9'}
      - {series: 'etcdwarden_up{job="warden", team="few", etcd_cluster="c0"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", team="few", etcd_cluster="c1"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", team="many", etcd_cluster="c0"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", team="many", etcd_cluster="c1"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", team="many", etcd_cluster="c2"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", team="many", etcd_cluster="c3"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", team="many", etcd_cluster="c4"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", team="many", etcd_cluster="c5"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", team="many", etcd_cluster="c6"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", team="many", etcd_cluster="c7"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", team="many", etcd_cluster="c8"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", team="many", etcd_cluster="c9"}', values: '1 stale'}
      - {series: 'etcdwarden_up{job="warden", team="many", etcd_cluster="c10"}', values: '1 stale'}
    promql_expr_test:
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="EtcdWardenDown", team="few", etcd_cluster="c0"}', value: 1}
          - {labels: '{alertname="EtcdWardenDown", team="few", etcd_cluster="c1"}', value: 1}
          - {labels: '{alertname="EtcdWardenDown", team="many"}', value: 1}

  - name: the rules say when every replica is too old for them
    interval: 1m
    input_series:
      - {series: 'etcdwarden_up{etcd_cluster="prod", instance="a"}', values: '1x20'}
      - series: 'etcdwarden_diagnosis_ready{etcd_cluster="prod", instance="b"}'
        values: '_x16 0x4'
    alert_rule_test:
      - {eval_time: 14m, alertname: EtcdWardenOutdated, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdWardenOutdated
        exp_alerts:
          - exp_labels:
              severity: critical
            exp_annotations:
              summary: etcd-warden is older than its alert rules
              description: >-
                No instance exports the diagnosis that these rules select, so an etcd outage would
                go unreported. First step: upgrade etcd-warden, or install the rules of the running
                version.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenOutdated.md
      - {eval_time: 16m, alertname: EtcdWardenOutdated, exp_alerts: []}

  - name: an incident prevents the warnings that it explains, but resolves none
    interval: 1m
    input_series:
      # When the disk fills up, cluster a's alert is firing, and cluster b's is pending.
      - series: >-
          etcdwarden_problem{etcd_cluster="a", instance="a", alert="EtcdBackupCopyFailing",
          destination="s3", confirmed="true", basis="current"}
        values: '1x31 stale'
      - series: >-
          etcdwarden_problem{etcd_cluster="b", instance="a", alert="EtcdBackupCopyFailing",
          destination="s3", confirmed="true", basis="current"}
        values: '_x5 1x26 stale'
      - series: 'etcdwarden_diagnosis_ready{etcd_cluster="a", instance="a", basis="current"}'
        values: '1x45'
      - series: 'etcdwarden_diagnosis_ready{etcd_cluster="b", instance="a", basis="current"}'
        values: '1x45'
      - series: >-
          etcdwarden_alert_suppressed{etcd_cluster="a", instance="a", alert="EtcdBackupCopyFailing"}
        values: '_x32 1x8 stale'
      - series: >-
          etcdwarden_alert_suppressed{etcd_cluster="b", instance="a", alert="EtcdBackupCopyFailing"}
        values: '_x32 1x8 stale'
    promql_expr_test:
      - expr: *firing
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="EtcdBackupCopyFailing", etcd_cluster="a"}', value: 1}
      - {expr: *firing, eval_time: 44m, exp_samples: []}

  - name: a failed backup stays firing through an outage and the next attempt, until one succeeds
    interval: 1m
    input_series:
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="a"}'
        values: '1x15 700x5'
      - series: 'etcdwarden_backup_last_attempt_timestamp_seconds{etcd_cluster="a"}'
        values: '30x9 600x11'
      - {series: 'etcdwarden_backup_in_progress{etcd_cluster="a"}', values: '0x9 1x5 0x5'}
      - series: 'etcdwarden_alert_suppressed{etcd_cluster="a", alert="EtcdBackupFailing"}'
        values: '_x8 1x12'
      # This cluster's backup fails only during the outage.
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="b"}'
        values: '1x20'
      - series: 'etcdwarden_backup_last_attempt_timestamp_seconds{etcd_cluster="b"}'
        values: '1x6 400x13'
      - {series: 'etcdwarden_backup_in_progress{etcd_cluster="b"}', values: '0x20'}
      - series: 'etcdwarden_alert_suppressed{etcd_cluster="b", alert="EtcdBackupFailing"}'
        values: '_x8 1x12'
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="EtcdBackupFailing", etcd_cluster="a"}', value: 1}
      - {expr: *firing, eval_time: 16m, exp_samples: []}

  - name: a failed scrape does not resolve an alert that fired before its problem was confirmed
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", instance="a", alert="EtcdQuorumLost",
          confirmed="false", basis="current"}
        values: '2 2 stale'
      - series: 'etcdwarden_diagnosis_ready{etcd_cluster="prod", instance="a", basis="current"}'
        values: '1 1 stale _ 1'
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="EtcdQuorumLost", etcd_cluster="prod"}', value: 1}
      - {expr: *firing, eval_time: 4m, exp_samples: []}

  - name: a restart does not fire the pending escalation of a firing warning
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", alert="EtcdMemberAtRisk", severity="warning",
          confirmed="true", basis="history"}
        values: '2x6 stale'
      - series: >-
          etcdwarden_problem{etcd_cluster="prod", alert="EtcdMemberAtRisk", severity="critical",
          confirmed="false", basis="history"}
        values: '_x6 2 stale'
    promql_expr_test:
      - expr: *firing
        eval_time: 13m
        exp_samples:
          - {labels: '{alertname="EtcdMemberAtRisk", etcd_cluster="prod"}', value: 1}
