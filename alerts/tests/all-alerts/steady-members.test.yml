# Members, endpoints and quorum: long-lasting states, evaluated every five minutes.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 5m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook]
tests:
  - name: the other replica asked a moment later, and the election was over
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '0x30'
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '1x30'
    alert_rule_test:
      - {eval_time: 30m, alertname: EtcdMemberNoLeader, exp_alerts: []}
