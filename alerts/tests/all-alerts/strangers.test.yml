# A member that was removed and still runs has an alert of its own, and no other.
rule_files: [../etcd-warden.rules.yml]
# EtcdMemberLagging needs at least two recorded samples within five minutes.
evaluation_interval: 2m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook]
tests:
  - name: while no list is known nobody is a stranger
    interval: 1m
    input_series:
      - {series: 'etcdwarden_up{etcd_cluster="prod",instance="a"}', values: '1x60'}
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a1", member="m1"}
        values: '1x60'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x60'
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '0x60'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '5000000x60'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a1"}
        values: '5000000x60'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '4000000x30 4999990x30'
      - series: 'etcdwarden_member_revision{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '5000000x60'
      - series: 'etcdwarden_member_revision{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '4000000x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '900000000x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1000000x60'
    alert_rule_test:
      - eval_time: 30m
        alertname: EtcdMemberNoLeader
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3}
            exp_annotations:
              summary: member a3 of etcd cluster prod has no leader
              description: >-
                The member is running, but it is partitioned from its peers or the cluster has lost
                quorum.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMemberNoLeader.md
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
      - eval_time: 60m
        alertname: EtcdRevisionDivergence
        exp_alerts:
          - exp_labels: {severity: critical, backup: 'true', etcd_cluster: prod, member_id: a3}
            exp_annotations:
              summary: >-
                member a3 of etcd cluster prod has diverged from the other members
              description: >-
                Members are serving inconsistent data. First step: run
                `etcd-warden endpoint hashkv --cluster prod` to confirm which member differs, and then replace it.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdRevisionDivergence.md
      - eval_time: 60m
        alertname: EtcdDatabaseSizeSkew
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: the databases of etcd cluster prod have very different sizes
              description: >-
                Members may have inconsistent data. First step: run `etcd-warden status --cluster
                prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdDatabaseSizeSkew.md

  - name: beside it, the same is true of a member that is listed
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a1", member="m1"}
        values: '1x60'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a2", member="m2"}
        values: '1x60'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x60'
      - series: 'etcdwarden_member_listed{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x60'
      - series: 'etcdwarden_member_listed{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '1x60'
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '0x60'
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '0x60'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '5000000x60'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a1"}
        values: '5000000x60'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a2"}
        values: '4000000x30 4999990x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '4000000x30 4999990x30'
      - series: 'etcdwarden_member_revision{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '5000000x60'
      - series: 'etcdwarden_member_revision{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '4000000x60'
      - series: 'etcdwarden_member_revision{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '3000000x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '900000000x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '100000000x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1000000x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a4"}'
        values: '5000000000x60'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a4", member="m4"}
        values: '1x60'
      # Asked before they grew.
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="b",member_id="a1"}'
        values: '800000000x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="b",member_id="a2"}'
        values: '90000000x60'
    alert_rule_test:
      - eval_time: 30m
        alertname: EtcdMemberNoLeader
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a2}
            exp_annotations:
              summary: member a2 of etcd cluster prod has no leader
              description: >-
                The member is running, but it is partitioned from its peers or the cluster has lost
                quorum.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMemberNoLeader.md
      - eval_time: 30m
        alertname: EtcdMemberLagging
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a2}
            exp_annotations:
              summary: member a2 of etcd cluster prod is lagging
              description: >-
                Reads from this member may be slow or stale. First step: run `etcd-warden status
                --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMemberLagging.md
      - eval_time: 60m
        alertname: EtcdRevisionDivergence
        exp_alerts:
          - exp_labels: {severity: critical, backup: 'true', etcd_cluster: prod, member_id: a2}
            exp_annotations:
              summary: >-
                member a2 of etcd cluster prod has diverged from the other members
              description: >-
                Members are serving inconsistent data. First step: run
                `etcd-warden endpoint hashkv --cluster prod` to confirm which member differs, and then replace it.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdRevisionDivergence.md
      - eval_time: 60m
        alertname: EtcdDatabaseSizeSkew
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: the databases of etcd cluster prod have very different sizes
              description: >-
                Members may have inconsistent data. First step: run `etcd-warden status --cluster
                prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdDatabaseSizeSkew.md

  - name: a large one makes no small databases large
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x60'
      - series: 'etcdwarden_member_listed{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x60'
      - series: 'etcdwarden_member_listed{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '1x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '50000000x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '20000000x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1000000000x60'
    alert_rule_test:
      - {eval_time: 60m, alertname: EtcdDatabaseSizeSkew, exp_alerts: []}
