# What is projected of the quota, in steps of five minutes.
# Above 80% of the quota, EtcdQuotaHigh fires and suppresses the forecast for the whole cluster.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 5m
tests:
  - name: a database that grows, and will not be full within a day
    interval: 5m
    input_series:
      # 1000 bytes every five minutes are 288000 a day.
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '620000x100'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '600000+1000x100'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1000000x100'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x100'
    alert_rule_test:
      # At the hundredth step 700000 are in use, and 288000 will come.
      - {eval_time: 8h20m, alertname: EtcdQuotaProjected, exp_alerts: []}

  - name: a database that grows a little faster, and an hour of it
    interval: 5m
    input_series:
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '720000x100'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '668500+1000x100'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1000000x100'
      # What the other replica was told of the quota before it was raised.
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '900000x100'
      # Nor has it seen the growth.
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '668500x100'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x100'
    alert_rule_test:
      # Above from the 44th step on, which is 3h40m.
      - {eval_time: 3h35m, alertname: EtcdQuotaProjected, exp_alerts: []}
      - {eval_time: 4h35m, alertname: EtcdQuotaProjected, exp_alerts: []}
      - eval_time: 4h40m
        alertname: EtcdQuotaProjected
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3, member: m3}
            exp_annotations:
              summary: member m3 of etcd cluster prod will reach its database quota within 1d
              description: >-
                This forecast is based on the growth rate over the last 6h. First step: see what
                uses the space with `etcd-warden keys top --space --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdQuotaProjected.md

  - name: growth that has ended an hour ago, in a file of half the quota, and beyond half of it
    interval: 5m
    input_series:
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '790000x120'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '300000+6000x72 732000x40'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1000000x120'
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '500000x120'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '10000+4000x120'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a2"}'
        values: '1000000x120'
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '501000x120'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '10000+4000x120'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1000000x120'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a1", member="m1"}
        values: '1x200'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a2", member="m2"}
        values: '1x200'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x200'
    alert_rule_test:
      - eval_time: 6h
        alertname: EtcdQuotaProjected
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1}
            exp_annotations: &EtcdQuotaProjected2
              summary: member m1 of etcd cluster prod will reach its database quota within 1d
              description: >-
                This forecast is based on the growth rate over the last 6h. First step: see what
                uses the space with `etcd-warden keys top --space --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdQuotaProjected.md
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3, member: m3}
            exp_annotations: &EtcdQuotaProjected3
              summary: member m3 of etcd cluster prod will reach its database quota within 1d
              description: >-
                This forecast is based on the growth rate over the last 6h. First step: see what
                uses the space with `etcd-warden keys top --space --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdQuotaProjected.md
      - eval_time: 6h45m
        alertname: EtcdQuotaProjected
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1, member: m1}
            exp_annotations: *EtcdQuotaProjected2
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3, member: m3}
            exp_annotations: *EtcdQuotaProjected3
      - eval_time: 7h35m
        alertname: EtcdQuotaProjected
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3, member: m3}
            exp_annotations: *EtcdQuotaProjected3

  - name: a compaction ends the growth of before
    interval: 5m
    input_series:
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '790000x120'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '300000+6000x72 100000x40'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1000000x120'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x200'
    alert_rule_test:
      - eval_time: 6h
        alertname: EtcdQuotaProjected
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3, member: m3}
            exp_annotations: *EtcdQuotaProjected3
      - {eval_time: 6h10m, alertname: EtcdQuotaProjected, exp_alerts: []}
      - {eval_time: 7h10m, alertname: EtcdQuotaProjected, exp_alerts: []}
      - {eval_time: 9h, alertname: EtcdQuotaProjected, exp_alerts: []}

  - name: a byte every two seconds also fills what is left, once it was seen for half the window
    interval: 5m
    input_series:
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '78000x51'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '60000+150x51'
      # The other replica has been started just now.
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '_x46 66000x11'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '100000x51'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x200'
    alert_rule_test:
      - {eval_time: 2h55m, alertname: EtcdQuotaProjected, exp_alerts: []}
      - {eval_time: 3h55m, alertname: EtcdQuotaProjected, exp_alerts: []}
      - eval_time: 4h
        alertname: EtcdQuotaProjected
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3, member: m3}
            exp_annotations: *EtcdQuotaProjected3

  - name: growth that began after six hours, by what it is of the last six
    interval: 5m
    input_series:
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '720000x150'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '690000x72 691000+1000x77'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1000000x150'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x200'
    alert_rule_test:
      - {eval_time: 10h, alertname: EtcdQuotaProjected, exp_alerts: []}
      - {eval_time: 11h40m, alertname: EtcdQuotaProjected, exp_alerts: []}
      - eval_time: 11h50m
        alertname: EtcdQuotaProjected
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3, member: m3}
            exp_annotations: *EtcdQuotaProjected3

  - name: a single bulk load is not growth
    interval: 5m
    input_series:
      - {series: 'etcdwarden_member_db_bytes{member_id="a3"}', values: '790000x60'}
      - {series: 'etcdwarden_member_db_in_use_bytes{member_id="a3"}', values: '1000x36 790000x24'}
      - {series: 'etcdwarden_member_quota_bytes{member_id="a3"}', values: '1000000x60'}
      - {series: 'etcdwarden_member_info{member_id="a3",member="m3"}', values: '1x200'}
    promql_expr_test:
      - expr: last_over_time(ALERTS{alertname="EtcdQuotaProjected", alertstate="firing"}[2h])
        eval_time: 4h15m
        exp_samples: []

  - name: the forecast survives a failed scrape and the replacement of the pod
    interval: 1m
    input_series:
      - {series: 'etcdwarden_member_db_bytes{pod="old"}', values: '790000x249 stale'}
      - {series: 'etcdwarden_member_db_in_use_bytes{pod="old"}', values: '600000+300x249 stale'}
      - {series: 'etcdwarden_member_quota_bytes{pod="old"}', values: '1000000x249 stale'}
      - {series: 'etcdwarden_member_info{pod="old",member="m3"}', values: '1x249 stale'}
      - {series: 'etcdwarden_member_db_bytes{pod="new"}', values: '_x251 790000x20'}
      - {series: 'etcdwarden_member_db_in_use_bytes{pod="new"}', values: '_x251 675300+300x20'}
      - {series: 'etcdwarden_member_quota_bytes{pod="new"}', values: '_x251 1000000x20'}
      - {series: 'etcdwarden_member_info{pod="new",member="m3"}', values: '_x251 1x20'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="EtcdQuotaProjected", alertstate="firing"})
        eval_time: 4h25m
        exp_samples: [{labels: '{}', value: 1}]
