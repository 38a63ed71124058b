# What etcd's own metrics say of slow requests, and of proposals.
rule_files: [../etcd-native.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-targets, etcd-disk, etcd-network, etcd-process, etcd-requests]
tests:
  - name: calls that take half a second, and at the other member more
    interval: 1m
    input_series:
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range", grpc_code="OK"}
        values: '0+300x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range",
          le="0.5"}
        values: '0x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range",
          le="+Inf"}
        values: '0+300x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a2", member="m2",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range", grpc_code="OK"}
        values: '0x9 300+300x20 6300x30'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a2",
          member="m2", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range",
          le="0.256"}
        values: '0x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a2",
          member="m2", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range",
          le="0.512"}
        values: '0x9 300+300x20 6300x30'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a2",
          member="m2", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range",
          le="+Inf"}
        values: '0x9 300+300x20 6300x30'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdGrpcSlow, exp_alerts: []}
      - {eval_time: 19m, alertname: EtcdGrpcSlow, exp_alerts: []}
      - eval_time: 20m
        alertname: EtcdGrpcSlow
        exp_alerts:
          - exp_labels:
              severity: warning
              etcd_cluster: prod
              member_id: a2
              member: m2
              grpc_method: Range
              grpc_service: etcdserverpb.KV
              grpc_type: unary
              job: etcd
            exp_annotations: &EtcdGrpcSlow
              summary: Range calls are slow on member m2 of etcd cluster prod
              description: >-
                1% of the calls take over 509.4ms. The cluster is available, but requests may be
                slow. First step: search the member's log for "took too long".
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdGrpcSlow.md
      - eval_time: 33m
        alertname: EtcdGrpcSlow
        exp_alerts:
          - exp_labels:
              severity: warning
              etcd_cluster: prod
              member_id: a2
              member: m2
              grpc_method: Range
              grpc_service: etcdserverpb.KV
              grpc_type: unary
              job: etcd
            exp_annotations: *EtcdGrpcSlow
      - {eval_time: 35m, alertname: EtcdGrpcSlow, exp_alerts: []}

  - name: one call in two seconds may be slow, and a little more may not
    interval: 1m
    input_series:
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range", grpc_code="OK"}
        values: '0+30x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range",
          le="4.096"}
        values: '0x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range",
          le="+Inf"}
        values: '0+30x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a2", member="m2",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range", grpc_code="OK"}
        values: '0+30.3x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a2",
          member="m2", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range",
          le="4.096"}
        values: '0x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a2",
          member="m2", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range",
          le="+Inf"}
        values: '0+30.3x60'
    alert_rule_test:
      - eval_time: 60m
        alertname: EtcdGrpcSlow
        exp_alerts:
          - exp_labels:
              severity: warning
              etcd_cluster: prod
              member_id: a2
              member: m2
              grpc_method: Range
              grpc_service: etcdserverpb.KV
              grpc_type: unary
              job: etcd
            exp_annotations:
              summary: Range calls are slow on member m2 of etcd cluster prod
              description: >-
                1% of the calls take over 4.096s. The cluster is available, but requests may be
                slow. First step: search the member's log for "took too long".
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdGrpcSlow.md

  - name: what is slow by nature, and streams
    interval: 1m
    input_series:
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Defragment",
          grpc_code="OK"}
        values: '0+60x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Defragment",
          le="8.192"}
        values: '0x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Defragment",
          le="+Inf"}
        values: '0+60x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="HashKV", grpc_code="OK"}
        values: '0+60x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="HashKV",
          le="8.192"}
        values: '0x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="HashKV",
          le="+Inf"}
        values: '0+60x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Hash", grpc_code="OK"}
        values: '0+60x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Hash",
          le="8.192"}
        values: '0x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Hash",
          le="+Inf"}
        values: '0+60x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Status", grpc_code="OK"}
        values: '0+60x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Status",
          le="8.192"}
        values: '0x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Status",
          le="+Inf"}
        values: '0+60x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Compact", grpc_code="OK"}
        values: '0+60x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Compact",
          le="8.192"}
        values: '0x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Compact",
          le="+Inf"}
        values: '0+60x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="bidi_stream", grpc_service="etcdserverpb.KV", grpc_method="Watch",
          grpc_code="OK"}
        values: '0+60x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="bidi_stream", grpc_service="etcdserverpb.KV", grpc_method="Watch",
          le="8.192"}
        values: '0x60'
      - series: >-
          grpc_server_handling_seconds_bucket{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1", grpc_type="bidi_stream", grpc_service="etcdserverpb.KV", grpc_method="Watch",
          le="+Inf"}
        values: '0+60x60'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 15m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 60m
        exp_samples: []

  - name: five failed proposals in five minutes are too few, and more are not
    interval: 1m
    input_series:
      - series: >-
          etcd_server_proposals_failed_total{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1"}
        values: '0x9 1.15+1.15x40 47.15x30'
      - series: >-
          etcd_server_proposals_failed_total{job="etcd", etcd_cluster="prod", member_id="a2",
          member="m2"}
        values: '0+0.98x80'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdProposalsFailing, exp_alerts: []}
      - {eval_time: 18m, alertname: EtcdProposalsFailing, exp_alerts: []}
      - eval_time: 19m
        alertname: EtcdProposalsFailing
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations: &EtcdProposalsFailing
              summary: writes are failing on member m1 of etcd cluster prod
              description: >-
                6 Raft proposals in five minutes have timed out or found no leader. Some client
                requests are failing. First step: run `etcd-warden status --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdProposalsFailing.md
      - eval_time: 50m
        alertname: EtcdProposalsFailing
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations: *EtcdProposalsFailing
      - {eval_time: 51m, alertname: EtcdProposalsFailing, exp_alerts: []}

  - name: a hundred writes may wait, and one more may not
    interval: 1m
    input_series:
      - series: >-
          etcd_server_proposals_pending{job="etcd", etcd_cluster="prod", member_id="a1",
          member="m1"}
        values: '100x9 101x30'
      - series: >-
          etcd_server_proposals_pending{job="etcd", etcd_cluster="prod", member_id="a2",
          member="m2"}
        values: '100x40'
      - {series: 'etcd_server_proposals_pending{job="other",instance="c"}', values: '500x40'}
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdProposalsPending, exp_alerts: []}
      - {eval_time: 14m, alertname: EtcdProposalsPending, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdProposalsPending
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1, job: etcd}
            exp_annotations:
              summary: >-
                writes are queuing up on member m1 of etcd cluster prod
              description: >-
                101 writes are pending. The cluster is available, but requests may be slow. First
                step: run `etcd-warden status --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdProposalsPending.md
