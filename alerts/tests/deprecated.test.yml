# The deprecated recording rules.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
tests:
  - name: the term is the highest that a member with a leader has
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x10'
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '1x10'
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '0x10'
      - series: 'etcdwarden_member_raft_term{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '8x10'
      - series: 'etcdwarden_member_raft_term{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '7x10'
      - series: 'etcdwarden_member_raft_term{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '9x10'
    promql_expr_test:
      - expr: etcd_cluster:etcdwarden_member_raft_term:max
        eval_time: 10m
        exp_samples:
          - labels: 'etcd_cluster:etcdwarden_member_raft_term:max{etcd_cluster="prod"}'
            value: 8
