# Leaders, elections, and what members think of each other.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook]
tests:
  - name: a member without a leader
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x30'
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1x9 0x20'
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '1x9 0x20'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x30'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdMemberNoLeader, exp_alerts: []}
      - {eval_time: 11m, alertname: EtcdMemberNoLeader, exp_alerts: []}
      - eval_time: 12m
        alertname: EtcdMemberNoLeader
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3}
            exp_annotations:
              summary: member a3 of etcd cluster prod has no leader
              description: >-
                The member is running, but it is partitioned from its peers or the cluster has lost
                quorum.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMemberNoLeader.md

  - name: four elections in a quarter of an hour, where three are not enough
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x60'
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="b",member_id="a1"}'
        values: '1x60'
      - series: 'etcdwarden_member_raft_term{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '7x10 8x3 9x3 10x4 11x40'
      # Asked a little earlier.
      - series: 'etcdwarden_member_raft_term{etcd_cluster="prod",instance="b",member_id="a1"}'
        values: '7x11 8x3 9x3 10x4 11x40'
    alert_rule_test:
      - {eval_time: 23m, alertname: EtcdFrequentLeaderChanges, exp_alerts: []}
      - eval_time: 24m
        alertname: EtcdFrequentLeaderChanges
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: >-
                etcd cluster prod has frequent leader elections
              description: >-
                Each election stops writes for about a second. First step: look for a leader with
                a slow disk or too little CPU, and for a follower that keeps losing its connection.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdFrequentLeaderChanges.md
      # The first one is too long ago.
      - {eval_time: 26m, alertname: EtcdFrequentLeaderChanges, exp_alerts: []}

  - name: a member that is cut off counts its terms up, and nobody elects it
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x60'
      - series: 'etcdwarden_member_has_leader{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1x9 0x50'
      - series: 'etcdwarden_member_raft_term{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '7x60'
      - series: 'etcdwarden_member_raft_term{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '7x9 8+1x50'
    alert_rule_test:
      - {eval_time: 15m, alertname: EtcdFrequentLeaderChanges, exp_alerts: []}
      - {eval_time: 30m, alertname: EtcdFrequentLeaderChanges, exp_alerts: []}
      - {eval_time: 60m, alertname: EtcdFrequentLeaderChanges, exp_alerts: []}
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
