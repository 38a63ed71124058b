# What etcd's own metrics say of requests that fail.
rule_files: [../etcd-native.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-targets, etcd-disk, etcd-network, etcd-process, etcd-requests]
tests:
  - name: one call of a hundred may fail, and at the other member a few more do
    interval: 1m
    input_series:
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put", grpc_code="OK"}
        values: '0+297x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put",
          grpc_code="Unavailable"}
        values: '0+3x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a2", member="m2",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put", grpc_code="OK"}
        values: '0x9 9899+9899x20 207879x30'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a2", member="m2",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put",
          grpc_code="DeadlineExceeded"}
        values: '0x9 51+51x20 1071x30'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a2", member="m2",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put",
          grpc_code="Internal"}
        values: '0x9 50+50x20 1050x30'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdGrpcErrors, exp_alerts: []}
      - {eval_time: 19m, alertname: EtcdGrpcErrors, exp_alerts: []}
      - eval_time: 20m
        alertname: EtcdGrpcErrors
        exp_alerts:
          - exp_labels:
              severity: warning
              etcd_cluster: prod
              member_id: a2
              member: m2
              grpc_method: Put
              grpc_service: etcdserverpb.KV
              grpc_type: unary
              job: etcd
            exp_annotations: &EtcdGrpcErrors
              summary: >-
                Put calls are failing on member m2 of etcd cluster prod
              description: >-
                1.01% of the calls fail. Some client requests are failing. First step: run
                `etcd-warden status --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdGrpcErrors.md
      - eval_time: 33m
        alertname: EtcdGrpcErrors
        exp_alerts:
          - exp_labels:
              severity: warning
              etcd_cluster: prod
              member_id: a2
              member: m2
              grpc_method: Put
              grpc_service: etcdserverpb.KV
              grpc_type: unary
              job: etcd
            exp_annotations: *EtcdGrpcErrors
      - {eval_time: 35m, alertname: EtcdGrpcErrors, exp_alerts: []}
      - {eval_time: 30m, alertname: EtcdGrpcErrorsHigh, exp_alerts: []}

  - name: one call of twenty may fail without being critical, and at the other member a few more do
    interval: 1m
    input_series:
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put", grpc_code="OK"}
        values: '0+285x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put",
          grpc_code="Unavailable"}
        values: '0+15x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a2", member="m2",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put", grpc_code="OK"}
        values: '0x9 9495+9495x20 199395x30'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a2", member="m2",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put", grpc_code="Unknown"}
        values: '0x9 505+505x20 10605x30'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdGrpcErrorsHigh, exp_alerts: []}
      - {eval_time: 14m, alertname: EtcdGrpcErrorsHigh, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdGrpcErrorsHigh
        exp_alerts:
          - exp_labels:
              severity: critical
              etcd_cluster: prod
              member_id: a2
              member: m2
              grpc_method: Put
              grpc_service: etcdserverpb.KV
              grpc_type: unary
              job: etcd
            exp_annotations: &EtcdGrpcErrorsHigh
              summary: >-
                many Put calls are failing on member m2 of etcd cluster prod
              description: >-
                5.05% of the calls fail. Some client requests are failing. First step: run
                `etcd-warden status --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdGrpcErrorsHigh.md
      - eval_time: 33m
        alertname: EtcdGrpcErrorsHigh
        exp_alerts:
          - exp_labels:
              severity: critical
              etcd_cluster: prod
              member_id: a2
              member: m2
              grpc_method: Put
              grpc_service: etcdserverpb.KV
              grpc_type: unary
              job: etcd
            exp_annotations: *EtcdGrpcErrorsHigh
      - {eval_time: 35m, alertname: EtcdGrpcErrorsHigh, exp_alerts: []}

  - name: streams that end since their clients go away, and answers that are the clients' own fault
    interval: 1m
    input_series:
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="bidi_stream", grpc_service="etcdserverpb.KV", grpc_method="Watch",
          grpc_code="Unavailable"}
        values: '0+600x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="server_stream", grpc_service="etcdserverpb.KV", grpc_method="Snapshot",
          grpc_code="Unavailable"}
        values: '0+600x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Range",
          grpc_code="Canceled"}
        values: '0+600x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Txn",
          grpc_code="InvalidArgument"}
        values: '0+600x60'
      - series: >-
          grpc_server_handled_total{job="other", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put",
          grpc_code="Unavailable"}
        values: '0+600x60'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 15m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 60m
        exp_samples: []

  - name: one call in two seconds says nothing, and a little more does
    interval: 1m
    input_series:
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put",
          grpc_code="Unavailable"}
        values: '0+30x60'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a2", member="m2",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put",
          grpc_code="Unavailable"}
        values: '0+30.3x60'
    alert_rule_test:
      - eval_time: 60m
        alertname: EtcdGrpcErrors
        exp_alerts:
          - exp_labels:
              severity: warning
              etcd_cluster: prod
              member_id: a2
              member: m2
              grpc_method: Put
              grpc_service: etcdserverpb.KV
              grpc_type: unary
              job: etcd
            exp_annotations:
              summary: >-
                Put calls are failing on member m2 of etcd cluster prod
              description: >-
                100% of the calls fail. Some client requests are failing. First step: run
                `etcd-warden status --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdGrpcErrors.md
      - eval_time: 60m
        alertname: EtcdGrpcErrorsHigh
        exp_alerts:
          - exp_labels:
              severity: critical
              etcd_cluster: prod
              member_id: a2
              member: m2
              grpc_method: Put
              grpc_service: etcdserverpb.KV
              grpc_type: unary
              job: etcd
            exp_annotations:
              summary: >-
                many Put calls are failing on member m2 of etcd cluster prod
              description: >-
                100% of the calls fail. Some client requests are failing. First step: run
                `etcd-warden status --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdGrpcErrorsHigh.md

  - name: a restart sets the counters to nothing
    interval: 1m
    input_series:
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put", grpc_code="OK"}
        values: '0+600x20 0+600x20'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_method="Put",
          grpc_code="Unavailable"}
        values: '90x20 2x20'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 15m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 21m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 25m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 40m
        exp_samples: []

  - name: every code that is etcd's fault
    interval: 1m
    input_series:
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="s", grpc_method="0", grpc_code="Unknown"}
        values: '0+60x15'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="s", grpc_method="1", grpc_code="FailedPrecondition"}
        values: '0+60x15'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="s", grpc_method="2", grpc_code="ResourceExhausted"}
        values: '0+60x15'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="s", grpc_method="3", grpc_code="Internal"}
        values: '0+60x15'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="s", grpc_method="4", grpc_code="Unavailable"}
        values: '0+60x15'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="s", grpc_method="5", grpc_code="DataLoss"}
        values: '0+60x15'
      - series: >-
          grpc_server_handled_total{job="etcd", etcd_cluster="prod", member_id="a1", member="m1",
          grpc_type="unary", grpc_service="s", grpc_method="6", grpc_code="DeadlineExceeded"}
        values: '0+60x15'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="EtcdGrpcErrors"}', value: 7}
          - {labels: '{alertname="EtcdGrpcErrorsHigh"}', value: 7}
