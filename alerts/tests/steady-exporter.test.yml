# etcd-warden itself: long-lasting states, evaluated every five minutes.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 5m
tests:
  - name: other exporters are no matter of ours
    interval: 1m
    input_series:
      - {series: 'up{job="node",instance="a:9100"}', values: '0x30'}
      - {series: 'up{job="vaultwarden",instance="a:80"}', values: '0x30'}
      - {series: 'up{job="warden",instance="a"}', values: '1x30'}
      - {series: 'etcdwarden_exporter_build_info{job="warden",instance="a"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 30m, alertname: EtcdWardenDown, exp_alerts: []}
      - {eval_time: 30m, alertname: EtcdWardenAbsent, exp_alerts: []}
      - {eval_time: 30m, alertname: EtcdWardenInstanceDown, exp_alerts: []}

  - name: a cluster that one replica still watches
    interval: 1m
    input_series:
      - {series: 'up{job="warden",instance="a"}', values: '1x60'}
      - series: 'etcdwarden_up{etcd_cluster="prod",job="warden",instance="a"}'
        values: '1x29 stale'
      - {series: 'etcdwarden_up{etcd_cluster="prod",job="warden",instance="b"}', values: '0x60'}
      - {series: 'etcdwarden_exporter_build_info{job="warden",instance="z"}', values: '1x500'}
    alert_rule_test:
      - {eval_time: 60m, alertname: EtcdClusterNotWatched, exp_alerts: []}

  - name: a cluster that is gone because its page cannot be scraped
    interval: 1m
    input_series:
      - {series: 'up{job="warden-clusters",instance="prod"}', values: '1x29 0x60'}
      - {series: 'up{job="warden",instance="a"}', values: '1x90'}
      - series: 'etcdwarden_up{etcd_cluster="prod",job="warden-clusters",instance="prod"}'
        values: '1x29 stale'
      - {series: 'etcdwarden_exporter_build_info{job="warden",instance="z"}', values: '1x500'}
    alert_rule_test:
      - {eval_time: 60m, alertname: EtcdClusterNotWatched, exp_alerts: []}
      - eval_time: 60m
        alertname: EtcdWardenDown
        exp_alerts:
          - exp_labels: {severity: critical, job: warden-clusters, instance: prod, etcd_cluster: prod}
            exp_annotations:
              summary: 'the state of etcd is unknown for prod: etcd-warden at prod cannot be scraped'
              description: >-
                No other instance monitors these clusters, and backups may have stopped. If the host
                is down, so is any etcd member on it. First step: run `etcd-warden status` on a
                member's host, and then check the etcd-warden service or pod and its log.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenDown.md

  - name: an endpoint that hangs costs the whole budget
    interval: 1m
    input_series:
      - series: 'etcdwarden_scrape_duration_seconds{etcd_cluster="prod",instance="a"}'
        values: '10x60'
      - series: 'etcdwarden_scrape_timeout_seconds{etcd_cluster="prod",instance="a"}'
        values: '10x60'
      - series: >-
          etcdwarden_endpoint_up{etcd_cluster="prod", instance="a",
          etcd_endpoint="https://10.0.0.11:2379"}
        values: '1x60'
      - series: >-
          etcdwarden_endpoint_up{etcd_cluster="prod", instance="a",
          etcd_endpoint="https://10.0.0.12:2379"}
        values: '0x60'
    alert_rule_test:
      - {eval_time: 60m, alertname: EtcdWardenScrapeSlow, exp_alerts: []}

  - name: a receiver that was taken out of the configuration
    interval: 1m
    input_series:
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="a"}'
        values: '60x30'
      - {series: 'etcdwarden_webhook_enabled{job="warden",instance="a"}', values: '1x9 0x20'}
    alert_rule_test:
      - {eval_time: 25m, alertname: EtcdWardenHeartbeatMissing, exp_alerts: []}

  - name: another program has a start time and no receiver
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="node",instance="a"}', values: '10x30'}
    alert_rule_test:
      - {eval_time: 30m, alertname: EtcdWardenHeartbeatMissing, exp_alerts: []}
