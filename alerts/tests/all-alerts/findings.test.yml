# Every finding raises its alert, even if another one explains it.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook]
tests:
  - name: two members are down, and so is the quorum
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_finding{etcd_cluster="prod", instance="a", alert="EtcdQuorumLost",
          cause="no_quorum"}
        values: '1x9'
      - series: >-
          etcdwarden_finding{etcd_cluster="prod", instance="a", alert="EtcdMemberUnreachable",
          cause="no_connection", member_id="a2"}
        values: '1x9'
      - series: >-
          etcdwarden_finding{etcd_cluster="prod", instance="a", alert="EtcdMemberUnreachable",
          cause="call_hangs", member_id="a3"}
        values: '1x9'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname!="Watchdog"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="EtcdQuorumLost"}', value: 1}
          - {labels: '{alertname="EtcdMemberUnreachable"}', value: 2}
