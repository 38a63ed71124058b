# Members that do not keep up. The cluster's index grows by 6000 a minute where it grows at all.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook]
tests:
  - name: a follower stops, while the index goes on
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '0+6000x40'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a1"}
        values: '0+6000x40'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '0+6000x10 60000+0x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '0+6000x10 60000+0x30'
      # Asked a little earlier.
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="b",member_id="a1"}'
        values: '0+5990x40'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="b", member_id="a1"}
        values: '0+5990x40'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '0+5990x10 59900+0x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="b", member_id="a3"}
        values: '0+5990x10 59900+0x30'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x40'
    alert_rule_test:
      - {eval_time: 10m, alertname: EtcdMemberLagging, exp_alerts: []}
      - {eval_time: 15m, alertname: EtcdMemberLagging, exp_alerts: []}
      - eval_time: 17m
        alertname: EtcdMemberLagging
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3}
            exp_annotations:
              summary: member a3 of etcd cluster prod is lagging
              description: >-
                Reads from this member may be slow or stale. First step: run `etcd-warden status
                --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMemberLagging.md
      # It learns of nothing, so it is not its disk that hangs.
      - {eval_time: 40m, alertname: EtcdApplyStalled, exp_alerts: []}

  - name: a member that catches up in an idle cluster, and stops before it has
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '2000000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '0+3000x10 30000x20'
    alert_rule_test:
      - {eval_time: 10m, alertname: EtcdMemberLagging, exp_alerts: []}
      - {eval_time: 18m, alertname: EtcdMemberLagging, exp_alerts: []}
      - eval_time: 20m
        alertname: EtcdMemberLagging
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3}
            exp_annotations:
              summary: member a3 of etcd cluster prod is lagging
              description: >-
                Reads from this member may be slow or stale. First step: run `etcd-warden status
                --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMemberLagging.md

  - name: a member that would catch up, if the cluster did not write so much from now on
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '2000000x10 2006000+6000x20'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '0+3000x31'
    alert_rule_test:
      - {eval_time: 10m, alertname: EtcdMemberLagging, exp_alerts: []}
      - {eval_time: 17m, alertname: EtcdMemberLagging, exp_alerts: []}
      - eval_time: 18m
        alertname: EtcdMemberLagging
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3}
            exp_annotations:
              summary: member a3 of etcd cluster prod is lagging
              description: >-
                Reads from this member may be slow or stale. First step: run `etcd-warden status
                --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMemberLagging.md

  - name: in an idle cluster a thousand entries are not too many, and one more is
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '51000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a1"}
        values: '51000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a2"}
        values: '50000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '49999x30'
    alert_rule_test:
      - {eval_time: 5m, alertname: EtcdMemberLagging, exp_alerts: []}
      - eval_time: 6m
        alertname: EtcdMemberLagging
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3}
            exp_annotations: &EtcdMemberLagging4
              summary: member a3 of etcd cluster prod is lagging
              description: >-
                Reads from this member may be slow or stale. First step: run `etcd-warden status
                --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMemberLagging.md
      - eval_time: 30m
        alertname: EtcdMemberLagging
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3}
            exp_annotations: *EtcdMemberLagging4

  - name: a member at nine tenths of the pace, and one a little slower
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '20000+6000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a1"}
        values: '20000+6000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a2"}
        values: '0+5410x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '0+5390x30'
    alert_rule_test:
      - eval_time: 30m
        alertname: EtcdMemberLagging
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3}
            exp_annotations:
              summary: member a3 of etcd cluster prod is lagging
              description: >-
                Reads from this member may be slow or stale. First step: run `etcd-warden status
                --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMemberLagging.md

  - name: a learner that catches up is not lagging, nor is a slower one beside it
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '900000+6000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a1"}
        values: '900000+6000x30'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '0+30000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a2"}
        values: '0+30000x30'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '0+9000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '0+9000x30'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 10m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 20m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 30m
        exp_samples: []

  - name: a leader that answered later than the others was only read later
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '6000+60000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a1"}
        values: '6000+60000x30'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '0+60000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '0+60000x30'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 10m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 20m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 30m
        exp_samples: []

  - name: a replica whose pages are old does not make members lag
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '51000+6000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a1"}
        values: '51000+6000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '49000+6000x30'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="b",member_id="a1"}'
        values: '51000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="b", member_id="a1"}
        values: '51000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="b", member_id="a3"}
        values: '49000x30'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 10m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 30m
        exp_samples: []
      - expr: etcd_cluster:etcdwarden_member_raft_index:max
        eval_time: 10m
        exp_samples:
          - labels: 'etcd_cluster:etcdwarden_member_raft_index:max{etcd_cluster="prod"}'
            value: 111000

  - name: what one replica has seen applied was applied
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '51000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '51000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="b", member_id="a3"}
        values: '49000x30'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 30m
        exp_samples: []

  - name: a restart of etcd-warden leaves a gap, and no alert
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '0+6000x10 _x4 90000+6000x20'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a1"}
        values: '0+6000x10 _x4 90000+6000x20'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '0+6000x10 _x4 89000+6000x20'
      - {series: 'up{job="warden",instance="a"}', values: '1x10 0x3 1x20'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 12m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 15m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 20m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 30m
        exp_samples: []
