# Members with different data, sizes or versions.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook]
tests:
  - name: ten thousand revisions are not too many, and one more is
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_revision{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '20000x30'
      - series: 'etcdwarden_member_revision{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '10000x30'
      - series: 'etcdwarden_member_revision{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '20000x9 9999x20'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '5000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a2"}
        values: '5000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '5000x30'
      # Old pages of the other replica.
      - series: 'etcdwarden_member_revision{etcd_cluster="prod",instance="b",member_id="a1"}'
        values: '9000x30'
      - series: 'etcdwarden_member_revision{etcd_cluster="prod",instance="b",member_id="a2"}'
        values: '8000x30'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="b",member_id="a1"}'
        values: '4000x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="b", member_id="a3"}
        values: '4000x30'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x30'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdRevisionDivergence, exp_alerts: []}
      - {eval_time: 19m, alertname: EtcdRevisionDivergence, exp_alerts: []}
      - eval_time: 20m
        alertname: EtcdRevisionDivergence
        exp_alerts:
          - exp_labels: {severity: critical, backup: 'true', etcd_cluster: prod, member_id: a3}
            exp_annotations: &EtcdRevisionDivergence
              summary: >-
                member a3 of etcd cluster prod has diverged from the other members
              description: >-
                Members are serving inconsistent data. First step: run
                `etcd-warden endpoint hashkv --cluster prod` to confirm which member differs, and then replace it.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdRevisionDivergence.md
      - eval_time: 30m
        alertname: EtcdRevisionDivergence
        exp_alerts:
          - exp_labels: {severity: critical, backup: 'true', etcd_cluster: prod, member_id: a3}
            exp_annotations: *EtcdRevisionDivergence

  - name: a small gap counts once the daemon has confirmed it
    interval: 1m
    input_series:
      - series: 'etcdwarden_finding{etcd_cluster="prod",instance="a",member_id="a3",alert="EtcdRevisionDivergence"}'
        values: '1x15'
    alert_rule_test:
      - eval_time: 11m
        alertname: EtcdRevisionDivergence
        exp_alerts:
          - exp_labels: {severity: critical, backup: 'true', etcd_cluster: prod, member_id: a3}
            exp_annotations: *EtcdRevisionDivergence

  - name: half as large again is not too much, and a little more is
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '300000000x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '250000000x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '200000000x9 199999999x50'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdDatabaseSizeSkew, exp_alerts: []}
      - {eval_time: 39m, alertname: EtcdDatabaseSizeSkew, exp_alerts: []}
      - eval_time: 40m
        alertname: EtcdDatabaseSizeSkew
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: the databases of etcd cluster prod have very different sizes
              description: >-
                Members may have inconsistent data. First step: run `etcd-warden status --cluster
                prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdDatabaseSizeSkew.md
