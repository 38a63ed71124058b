# Endpoints that do not respond, and members without one.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
tests:
  - name: an outdated address, while every member is reached by another
    interval: 1m
    input_series:
      - {series: 'etcdwarden_up{etcd_cluster="prod",instance="a"}', values: '1x40'}
      # The second replica is cut off altogether.
      - {series: 'etcdwarden_up{etcd_cluster="prod",instance="b"}', values: '0x40'}
      - series: >-
          etcdwarden_endpoint_up{etcd_cluster="prod", instance="a",
          etcd_endpoint="https://10.0.0.11:2379"}
        values: '1x40'
      - series: >-
          etcdwarden_endpoint_up{etcd_cluster="prod", instance="a",
          etcd_endpoint="https://10.0.0.14:2379"}
        values: '1x9 0x30'
      - series: >-
          etcdwarden_endpoint_up{etcd_cluster="prod", instance="b",
          etcd_endpoint="https://10.0.0.11:2379"}
        values: '0x40'
      - series: >-
          etcdwarden_endpoint_up{etcd_cluster="prod", instance="b",
          etcd_endpoint="https://10.0.0.14:2379"}
        values: '0x40'
      - series: 'etcdwarden_member_up{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x40'
      - series: 'etcdwarden_member_up{etcd_cluster="prod",instance="b",member_id="a1"}'
        values: '0x40'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdEndpointDown, exp_alerts: []}
      - {eval_time: 24m, alertname: EtcdEndpointDown, exp_alerts: []}
      - eval_time: 25m
        alertname: EtcdEndpointDown
        exp_alerts:
          - exp_labels:
              severity: info
              etcd_cluster: prod
              etcd_endpoint: 'https://10.0.0.14:2379'
            exp_annotations:
              summary: >-
                endpoint https://10.0.0.14:2379 of etcd cluster prod is not responding
              description: >-
                Unless a member is down, this address is probably obsolete.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdEndpointDown.md

  - name: the endpoint of a member that is down is not a second matter
    interval: 1m
    input_series:
      - {series: 'etcdwarden_up{etcd_cluster="prod",instance="a"}', values: '1x40'}
      - series: >-
          etcdwarden_endpoint_up{etcd_cluster="prod", instance="a",
          etcd_endpoint="https://10.0.0.13:2379"}
        values: '0x40'
      - series: >-
          etcdwarden_alert_suppressed{etcd_cluster="prod", instance="a", alert="EtcdEndpointDown"}
        values: '1x40'
    alert_rule_test:
      - {eval_time: 40m, alertname: EtcdEndpointDown, exp_alerts: []}

  - name: what the other replica covers is no blind spot, and hides no failure
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_listed{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x40'
      - series: 'etcdwarden_member_listed{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '1x40'
      - series: 'etcdwarden_member_listed{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1x40'
      - series: 'etcdwarden_member_up{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x40'
      - series: 'etcdwarden_member_up{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '1x40'
      - series: 'etcdwarden_member_up{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '0x40'
      - series: 'etcdwarden_member_up{etcd_cluster="prod",instance="b",member_id="a1"}'
        values: '1x40'
      - series: 'etcdwarden_member_up{etcd_cluster="prod",instance="b",member_id="a2"}'
        values: '0x40'
      - series: 'etcdwarden_member_up{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '0x40'
      - series: >-
          etcdwarden_member_listed_as_learner{etcd_cluster="prod", instance="a", member_id="a1"}
        values: '0x40'
      - series: >-
          etcdwarden_member_listed_as_learner{etcd_cluster="prod", instance="a", member_id="a2"}
        values: '0x40'
      - series: >-
          etcdwarden_member_listed_as_learner{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '0x40'
      - series: 'etcdwarden_cluster_members{etcd_cluster="prod",instance="a",role="voter"}'
        values: '3x40'
      # The replica has missed that a voter was added.
      - series: 'etcdwarden_cluster_members{etcd_cluster="prod",instance="b",role="voter"}'
        values: '2x40'
      - series: 'etcdwarden_cluster_client_urls_uncovered{etcd_cluster="prod",instance="a"}'
        values: '0x40'
      - series: 'etcdwarden_cluster_client_urls_uncovered{etcd_cluster="prod",instance="b"}'
        values: '1x40'
    alert_rule_test:
      - {eval_time: 40m, alertname: EtcdMemberNotCovered, exp_alerts: []}

  - name: a member without an endpoint is a blind spot, and nothing worse
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_listed{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x40'
      - series: 'etcdwarden_member_listed{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '1x40'
      - series: 'etcdwarden_member_listed{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1x40'
      - series: 'etcdwarden_member_up{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x40'
      - series: 'etcdwarden_member_up{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '1x40'
      - series: 'etcdwarden_member_up{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '0x40'
      - series: 'etcdwarden_member_started{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1x40'
      - series: >-
          etcdwarden_member_listed_as_learner{etcd_cluster="prod", instance="a", member_id="a1"}
        values: '0x40'
      - series: >-
          etcdwarden_member_listed_as_learner{etcd_cluster="prod", instance="a", member_id="a2"}
        values: '0x40'
      - series: >-
          etcdwarden_member_listed_as_learner{etcd_cluster="prod", instance="a", member_id="a3"}
        values: '0x40'
      - series: 'etcdwarden_cluster_members{etcd_cluster="prod",instance="a",role="voter"}'
        values: '3x40'
      - series: 'etcdwarden_cluster_failure_tolerance{etcd_cluster="prod",instance="a"}'
        values: '0x40'
      - series: 'etcdwarden_cluster_client_urls_uncovered{etcd_cluster="prod",instance="a"}'
        values: '1x40'
      - series: 'etcdwarden_cluster_quorum_read_success{etcd_cluster="prod",instance="a"}'
        values: '1x40'
    alert_rule_test:
      - {eval_time: 14m, alertname: EtcdMemberNotCovered, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdMemberNotCovered
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: 'etcd cluster prod has members without an endpoint: 1'
              description: >-
                These members are not monitored, so failure tolerance is unknown. Add their client
                URLs to `endpoints`, or set `discover: true`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMemberNotCovered.md
