# Network, files and targets, by etcd's own metrics. Buckets that etcd does not have put a
# percentile exactly on the threshold: all that is above the last bound counts as that.
rule_files: [../etcd-native.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-targets, etcd-disk, etcd-network, etcd-process, etcd-requests]
tests:
  - name: a peer that is far away, and one just near enough
    interval: 1m
    input_series:
      - series: >-
          etcd_network_peer_round_trip_time_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", To="a2", le="0.1"}
        values: '0x60'
      - series: >-
          etcd_network_peer_round_trip_time_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", To="a2", le="0.152"}
        values: '0x9 2+2x20 42x30'
      - series: >-
          etcd_network_peer_round_trip_time_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", To="a2", le="+Inf"}
        values: '0x9 2+2x20 42x30'
      - series: >-
          etcd_network_peer_round_trip_time_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", To="a3", le="0.15"}
        values: '0x60'
      - series: >-
          etcd_network_peer_round_trip_time_seconds_bucket{job="etcd", etcd_cluster="prod",
          member_id="a1", member="m1", To="a3", le="+Inf"}
        values: '0+2x60'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdPeerRoundTripSlow, exp_alerts: []}
      - {eval_time: 19m, alertname: EtcdPeerRoundTripSlow, exp_alerts: []}
      - eval_time: 20m
        alertname: EtcdPeerRoundTripSlow
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, To: a2, job: etcd}
            exp_annotations: &EtcdPeerRoundTripSlow
              summary: the round trip from member m1 of etcd cluster prod to member a2 is slow
              description: >-
                1% of the round trips take over 151.5ms. The cluster is available, but requests may
                be slow. First step: check the network between the two members, and their CPU.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdPeerRoundTripSlow.md
      - eval_time: 33m
        alertname: EtcdPeerRoundTripSlow
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, To: a2, job: etcd}
            exp_annotations: *EtcdPeerRoundTripSlow
      - {eval_time: 35m, alertname: EtcdPeerRoundTripSlow, exp_alerts: []}

  - name: a peer that is up and gets nothing
    interval: 1m
    input_series:
      - series: >-
          etcd_network_peer_sent_failures_total{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", To="a2"}
        values: '0x9 6.1+6.1x20 128.1x30'
      - series: >-
          etcd_network_peer_sent_failures_total{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", To="a3"}
        values: '0+6x60'
    alert_rule_test:
      - {eval_time: 23m, alertname: EtcdPeerSendFailing, exp_alerts: []}
      - eval_time: 24m
        alertname: EtcdPeerSendFailing
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, To: a2, job: etcd}
            exp_annotations: &EtcdPeerSendFailing
              summary: >-
                member m1 of etcd cluster prod is failing to send messages to member a2
              description: >-
                0.10 Raft messages per second cannot be sent. The cluster is available, but requests
                may be slow. First step: check the network between the two members, and their CPU.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdPeerSendFailing.md
      - eval_time: 30m
        alertname: EtcdPeerSendFailing
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, To: a2, job: etcd}
            exp_annotations: *EtcdPeerSendFailing
      - {eval_time: 31m, alertname: EtcdPeerSendFailing, exp_alerts: []}

  - name: a peer that is down, and one of the same id in another cluster
    interval: 1m
    input_series:
      - series: >-
          etcd_network_peer_sent_failures_total{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", To="a2"}
        values: '0+60x60'
      - series: >-
          etcd_network_peer_sent_failures_total{job="etcd", etcd_cluster="clone", member="c1",
          member_id="a1", To="a2"}
        values: '0+60x60'
      - {series: 'etcdwarden_incidents_open{etcd_cluster="prod",instance="a"}', values: '1x60'}
    alert_rule_test:
      - eval_time: 60m
        alertname: EtcdPeerSendFailing
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: clone, member_id: a1, member: c1, To: a2, job: etcd}
            exp_annotations:
              summary: >-
                member c1 of etcd cluster clone is failing to send messages to member a2
              description: >-
                1.00 Raft messages per second cannot be sent. The cluster is available, but requests
                may be slow. First step: check the network between the two members, and their CPU.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdPeerSendFailing.md

  - name: four fifths of the files are not too many, and one more is
    interval: 1m
    input_series:
      - series: 'process_open_fds{job="etcd",etcd_cluster="prod",member_id="a1",member="m1"}'
        values: '800x9 801x30'
      - series: 'process_max_fds{job="etcd",etcd_cluster="prod",member_id="a1",member="m1"}'
        values: '1000x40'
      - series: 'process_open_fds{job="etcd",etcd_cluster="prod",member_id="a2",member="m2"}'
        values: '800x40'
      - series: 'process_max_fds{job="etcd",etcd_cluster="prod",member_id="a2",member="m2"}'
        values: '1000x40'
      - {series: 'process_open_fds{job="node",instance="c"}', values: '1000x40'}
      - {series: 'process_max_fds{job="node",instance="c"}', values: '1000x40'}
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdFilesHigh, exp_alerts: []}
      - {eval_time: 24m, alertname: EtcdFilesHigh, exp_alerts: []}
      - eval_time: 25m
        alertname: EtcdFilesHigh
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations:
              summary: member m1 of etcd cluster prod has 80.1% of its file descriptors in use
              description: >-
                At the limit, etcd cannot accept connections or open files. Raise the limit, or find
                the client holding the connections.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdFilesHigh.md

  - name: a member that is up and cannot be scraped, as one of two replicas sees it
    interval: 1m
    input_series:
      - series: 'up{job="etcd",etcd_cluster="prod",member_id="a1",member="m1"}'
        values: '1x9 0x40'
      - {series: 'up{job="etcd",etcd_cluster="prod",member_id="a2",member="m2"}', values: '1x50'}
      - series: 'etcdwarden_member_working{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x50'
      - series: 'etcdwarden_member_working{etcd_cluster="prod",instance="b",member_id="a1"}'
        values: '0x50'
      - series: 'etcdwarden_member_working{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '1x50'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdMetricsDown, exp_alerts: []}
      - {eval_time: 24m, alertname: EtcdMetricsDown, exp_alerts: []}
      - eval_time: 25m
        alertname: EtcdMetricsDown
        exp_alerts:
          - exp_labels:
              severity: warning
              etcd_cluster: prod
              member_id: a1
              member: m1
              job: etcd
            exp_annotations:
              summary: member m1 of etcd cluster prod is up, but its own metrics cannot be scraped
              description: >-
                The native disk and network alerts cannot fire for this member. Check the scrape
                job's certificates, port and firewall rules.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdMetricsDown.md

  - name: a member that is down has an alert of its own, and other jobs are no matter of ours
    interval: 1m
    input_series:
      - {series: 'up{job="etcd",etcd_cluster="prod",member_id="a1",member="m1"}', values: '0x50'}
      - series: 'etcdwarden_member_working{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '0x50'
      - series: 'up{job="node",instance="c:9100",etcd_cluster="prod",member_id="a2"}'
        values: '0x50'
      - series: 'etcdwarden_member_working{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '1x50'
    alert_rule_test:
      - {eval_time: 50m, alertname: EtcdMetricsDown, exp_alerts: []}
