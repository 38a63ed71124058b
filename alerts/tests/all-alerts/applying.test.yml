# Members that learn of entries and do not apply them.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook]
tests:
  - name: a member learns of entries, and applies none
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '0+60x60'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '0+60x10 600x50'
      # This replica was asked so early that it saw neither move yet.
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '600x60'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="b", member_id="a3"}
        values: '0+60x10 600x50'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x60'
    alert_rule_test:
      - {eval_time: 15m, alertname: EtcdApplyStalled, exp_alerts: []}
      - {eval_time: 18m, alertname: EtcdApplyStalled, exp_alerts: []}
      - eval_time: 20m
        alertname: EtcdApplyStalled
        exp_alerts:
          - exp_labels: {severity: critical, etcd_cluster: prod, member_id: a3}
            exp_annotations:
              summary: member a3 of etcd cluster prod has stopped applying raft entries
              description: >-
                The member receives Raft entries but does not apply them. Common causes are a hung
                disk and a deadlock in etcd.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdApplyStalled.md

  - name: a member that applies slowly has not stopped
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '0+60x60'
      # One entry every five minutes.
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '0x4 1x4 2x4 3x4 4x4 5x4 6x4 7x4 8x4'
    alert_rule_test:
      - {eval_time: 10m, alertname: EtcdApplyStalled, exp_alerts: []}
      - {eval_time: 20m, alertname: EtcdApplyStalled, exp_alerts: []}
      - {eval_time: 30m, alertname: EtcdApplyStalled, exp_alerts: []}

  - name: what one replica has seen applied has not stopped
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1000+60x60'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '0+60x60'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '1000+60x60'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="b", member_id="a3"}
        values: '0x60'
    alert_rule_test:
      - {eval_time: 60m, alertname: EtcdApplyStalled, exp_alerts: []}

  - name: a member that has applied everything, which the other replica has not seen yet
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '5x60'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '5x60'
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '0x3 1x3 2x3 3x3 4x3 4x35'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="b", member_id="a3"}
        values: '0x60'
    alert_rule_test:
      - {eval_time: 15m, alertname: EtcdApplyStalled, exp_alerts: []}
      - {eval_time: 18m, alertname: EtcdApplyStalled, exp_alerts: []}

  - name: an idle member that is behind has nothing to apply
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1000x60'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '900x60'
    alert_rule_test:
      - {eval_time: 60m, alertname: EtcdApplyStalled, exp_alerts: []}

  - name: a member learns of an entry every four minutes, until it learns of none
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_raft_index{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1x3 2x3 3x3 4x3 4x20'
      - series: >-
          etcdwarden_member_raft_applied_index{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '1x36'
    alert_rule_test:
      # From the second entry on, at 4m, and until five minutes after the last one, at 12m.
      - {eval_time: 8m, alertname: EtcdApplyStalled, exp_alerts: []}
      - eval_time: 10m
        alertname: EtcdApplyStalled
        exp_alerts:
          - exp_labels: {severity: critical, etcd_cluster: prod, member_id: a3}
            exp_annotations: &EtcdApplyStalled2
              summary: member a3 of etcd cluster prod has stopped applying raft entries
              description: >-
                The member receives Raft entries but does not apply them. Common causes are a hung
                disk and a deadlock in etcd.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdApplyStalled.md
      - eval_time: 15m
        alertname: EtcdApplyStalled
        exp_alerts:
          - exp_labels: {severity: critical, etcd_cluster: prod, member_id: a3}
            exp_annotations: *EtcdApplyStalled2
      - {eval_time: 18m, alertname: EtcdApplyStalled, exp_alerts: []}
