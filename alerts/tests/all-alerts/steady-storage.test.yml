# Consistency, quota and certificates: long-lasting states, evaluated every five minutes.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 5m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook]
tests:
  - name: a member that has not applied the same entries is behind, and need not differ
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_revision{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '50000x30'
      - series: 'etcdwarden_member_revision{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '20000x30'
      - series: 'etcdwarden_member_revision{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '20000x30'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '5000x30'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="b",member_id="a1"}'
        values: '4950x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a2"}
        values: '4900x30'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '4901x30'
    alert_rule_test:
      - eval_time: 30m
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

  - name: small databases differ by nature
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '100000000x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '20000x60'
    alert_rule_test:
      - {eval_time: 60m, alertname: EtcdDatabaseSizeSkew, exp_alerts: []}

  - name: one byte more, and they are not small
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '100000001x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="b",member_id="a1"}'
        values: '99999999x60'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '25000000x60'
    alert_rule_test:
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
