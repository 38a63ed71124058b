# etcd-warden itself: down, absent, slow, refused.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
tests:
  - name: the only etcd-warden goes down, and nothing is said about the clusters
    interval: 1m
    input_series:
      - {series: 'up{job="warden",instance="a"}', values: '1x9 0x60'}
      - {series: 'etcdwarden_exporter_build_info{job="warden",instance="a"}', values: '1x9 stale'}
      - series: 'etcdwarden_up{etcd_cluster="prod",job="warden",instance="a"}'
        values: '1x9 stale'
      - series: 'etcdwarden_member_listed{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x9 stale'
      - series: 'etcdwarden_member_up{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '1x9 stale'
      - series: >-
          etcdwarden_member_listed_as_learner{etcd_cluster="prod", instance="a", member_id="a1"}
        values: '0x9 stale'
      - series: 'etcdwarden_cluster_members{etcd_cluster="prod",instance="a",role="voter"}'
        values: '3x9 stale'
      - series: 'etcdwarden_cluster_client_urls_uncovered{etcd_cluster="prod",instance="a"}'
        values: '0x9 stale'
      - series: 'etcdwarden_cluster_quorum_read_success{etcd_cluster="prod",instance="a"}'
        values: '1x9 stale'
      - series: 'etcdwarden_backup_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x9 stale'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdWardenDown, exp_alerts: []}
      - {eval_time: 14m, alertname: EtcdWardenDown, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdWardenDown
        exp_alerts:
          - exp_labels: {severity: critical, job: warden, instance: a, etcd_cluster: prod}
            exp_annotations:
              summary: 'the state of etcd is unknown for prod: etcd-warden at a cannot be scraped'
              description: >-
                No other instance monitors these clusters, and backups may have stopped. If the host
                is down, so is any etcd member on it. First step: run `etcd-warden status` on a
                member's host, and then check the etcd-warden service or pod and its log.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenDown.md
      - {eval_time: 30m, alertname: EtcdWardenInstanceDown, exp_alerts: []}
      - {eval_time: 60m, alertname: EtcdWardenAbsent, exp_alerts: []}
      - {eval_time: 60m, alertname: EtcdClusterNotWatched, exp_alerts: []}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 60m
        exp_samples:
          - {labels: '{alertname="EtcdWardenDown"}', value: 1}

  - name: the target is lost
    interval: 1m
    input_series:
      - {series: 'up{job="warden",instance="a"}', values: '1x9 stale'}
      - {series: 'up{job="node",instance="a:9100"}', values: '0x60'}
      - {series: 'etcdwarden_exporter_build_info{job="warden",instance="a"}', values: '1x9 stale'}
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdWardenAbsent, exp_alerts: []}
      - {eval_time: 19m, alertname: EtcdWardenAbsent, exp_alerts: []}
      - eval_time: 20m
        alertname: EtcdWardenAbsent
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: >-
                Prometheus is not scraping etcd-warden
              description: >-
                Prometheus has no etcd-warden target, or none at this site. Only the alerts on
                native etcd metrics can fire. First step: look for the scrape job or ServiceMonitor
                on Prometheus's targets page.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenAbsent.md
      - {eval_time: 40m, alertname: EtcdWardenDown, exp_alerts: []}

  - name: a replica goes down, and the other one watches its cluster
    interval: 1m
    input_series:
      - {series: 'up{job="warden",instance="a"}', values: '1x9 0x60'}
      - {series: 'up{job="warden",instance="b"}', values: '1x70'}
      - {series: 'etcdwarden_exporter_build_info{job="warden",instance="b"}', values: '1x70'}
      - series: 'etcdwarden_up{etcd_cluster="prod",job="warden",instance="a"}'
        values: '1x9 stale'
      - {series: 'etcdwarden_up{etcd_cluster="prod",job="warden",instance="b"}', values: '0x70'}
    alert_rule_test:
      - {eval_time: 60m, alertname: EtcdWardenDown, exp_alerts: []}
      - {eval_time: 9m, alertname: EtcdWardenInstanceDown, exp_alerts: []}
      - {eval_time: 14m, alertname: EtcdWardenInstanceDown, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdWardenInstanceDown
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a}
            exp_annotations:
              summary: etcd-warden at a cannot be scraped
              description: >-
                Scrape job warden is failing for this instance. EtcdWardenDown fires if no other
                instance monitors its clusters.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenInstanceDown.md
      - {eval_time: 60m, alertname: EtcdClusterNotWatched, exp_alerts: []}

  - name: four fifths of the budget are enough, and more is not
    interval: 1m
    input_series:
      - series: 'etcdwarden_scrape_duration_seconds{etcd_cluster="prod",instance="a"}'
        values: '8x9 8.1x60'
      - series: 'etcdwarden_scrape_duration_seconds{etcd_cluster="prod",instance="b"}'
        values: '2x70'
      - series: 'etcdwarden_scrape_timeout_seconds{etcd_cluster="prod",instance="a"}'
        values: '10x70'
      - series: 'etcdwarden_scrape_timeout_seconds{etcd_cluster="prod",instance="b"}'
        values: '20x70'
      - series: >-
          etcdwarden_endpoint_up{etcd_cluster="prod", instance="a",
          etcd_endpoint="https://10.0.0.11:2379"}
        values: '1x70'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdWardenScrapeSlow, exp_alerts: []}
      - {eval_time: 24m, alertname: EtcdWardenScrapeSlow, exp_alerts: []}
      - eval_time: 25m
        alertname: EtcdWardenScrapeSlow
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: >-
                a scrape of etcd cluster prod is close to timing out
              description: >-
                Scrapes are taking 8.1s. Members that time out are reported as down.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenScrapeSlow.md

  - name: a user that is refused at every scrape, which both replicas are
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_rpc_failures_total{etcd_cluster="prod", instance="a", rpc="hash_kv",
          reason="permission_denied", etcd_endpoint="https://10.0.0.11:2379"}
        values: '0x9 1+1x20'
      - series: >-
          etcdwarden_rpc_failures_total{etcd_cluster="prod", instance="b", rpc="status",
          reason="permission_denied", etcd_endpoint="https://10.0.0.11:2379"}
        values: '0x9 1+1x20'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdWardenAuthFailing, exp_alerts: []}
      - {eval_time: 14m, alertname: EtcdWardenAuthFailing, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdWardenAuthFailing
        exp_alerts:
          - exp_labels:
              severity: warning
              etcd_cluster: prod
              etcd_endpoint: 'https://10.0.0.11:2379'
              reason: permission_denied
            exp_annotations:
              summary: >-
                endpoint https://10.0.0.11:2379 of etcd cluster prod requires valid
                credentials
              description: >-
                etcd returns permission_denied. Some metrics are missing, and backups may fail.
                First step: check etcd-warden's user, password and role with `etcd-warden doctor
                --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenAuthFailing.md

  - name: a user that is refused every four minutes
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_rpc_failures_total{etcd_cluster="prod", instance="a", rpc="status",
          reason="unauthenticated", etcd_endpoint="https://10.0.0.11:2379"}
        values: '0x3 1x3 2x3 3x3 4x3 5x3'
      - series: >-
          etcdwarden_exporter_scrapes_rejected_total{job="warden", instance="a", reason="overload"}
        values: '0x3 1x3 2x3 3x3 4x3 5x3'
    alert_rule_test:
      - eval_time: 20m
        alertname: EtcdWardenAuthFailing
        exp_alerts:
          - exp_labels:
              severity: warning
              etcd_cluster: prod
              etcd_endpoint: 'https://10.0.0.11:2379'
              reason: unauthenticated
            exp_annotations:
              summary: >-
                endpoint https://10.0.0.11:2379 of etcd cluster prod requires valid
                credentials
              description: >-
                etcd returns unauthenticated. Some metrics are missing, and backups may fail. First
                step: check etcd-warden's user, password and role with `etcd-warden doctor --cluster
                prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenAuthFailing.md
      - eval_time: 20m
        alertname: EtcdWardenScrapesRejected
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a, reason: overload}
            exp_annotations: &EtcdWardenScrapesRejected
              summary: >-
                etcd-warden at a is rejecting scrapes: overload
              description: >-
                unknown_cluster: the cluster is not configured. target_not_allowed: the target is
                not on the allowlist. overload: too many concurrent scrapes. bad_timeout: the
                timeout header is invalid, but the scrape is served.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenScrapesRejected.md

  - name: one call that was refused, one that timed out, and a restart
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_rpc_failures_total{etcd_cluster="prod", instance="a", rpc="status",
          reason="unauthenticated", etcd_endpoint="https://10.0.0.11:2379"}
        values: '0x9 1x9 0x30'
      - series: >-
          etcdwarden_rpc_failures_total{etcd_cluster="prod", instance="a", rpc="status",
          reason="timeout", etcd_endpoint="https://10.0.0.11:2379"}
        values: '0+1x50'
    alert_rule_test:
      - {eval_time: 10m, alertname: EtcdWardenAuthFailing, exp_alerts: []}
      - {eval_time: 14m, alertname: EtcdWardenAuthFailing, exp_alerts: []}
      - {eval_time: 15m, alertname: EtcdWardenAuthFailing, exp_alerts: []}
      - {eval_time: 20m, alertname: EtcdWardenAuthFailing, exp_alerts: []}
      - {eval_time: 25m, alertname: EtcdWardenAuthFailing, exp_alerts: []}
      - {eval_time: 50m, alertname: EtcdWardenAuthFailing, exp_alerts: []}

  - name: scrapes are rejected for a quarter of an hour, by both replicas
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_exporter_scrapes_rejected_total{job="warden", instance="a", reason="overload"}
        values: '0x9 1+1x40'
      - series: >-
          etcdwarden_exporter_scrapes_rejected_total{job="warden", instance="a",
          reason="bad_timeout"}
        values: '0x9 7x40'
      - series: >-
          etcdwarden_exporter_scrapes_rejected_total{job="warden", instance="b", reason="overload"}
        values: '0x50'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdWardenScrapesRejected, exp_alerts: []}
      - {eval_time: 24m, alertname: EtcdWardenScrapesRejected, exp_alerts: []}
      - eval_time: 25m
        alertname: EtcdWardenScrapesRejected
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a, reason: overload}
            exp_annotations: *EtcdWardenScrapesRejected

  - name: a few scrapes were rejected, and then etcd-warden was started anew
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_exporter_scrapes_rejected_total{job="warden", instance="a", reason="overload"}
        values: '0x9 1+1x9 0x40'
    alert_rule_test:
      - {eval_time: 24m, alertname: EtcdWardenScrapesRejected, exp_alerts: []}
      - {eval_time: 27m, alertname: EtcdWardenScrapesRejected, exp_alerts: []}
      - {eval_time: 60m, alertname: EtcdWardenScrapesRejected, exp_alerts: []}

  - name: a configuration that was refused, by one replica
    interval: 1m
    input_series:
      - series: 'etcdwarden_exporter_config_last_reload_successful{job="warden",instance="a"}'
        values: '1x9 0x30'
      - series: 'etcdwarden_exporter_config_last_reload_successful{job="warden",instance="b"}'
        values: '1x40'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdWardenConfigReloadFailed, exp_alerts: []}
      - {eval_time: 14m, alertname: EtcdWardenConfigReloadFailed, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdWardenConfigReloadFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a}
            exp_annotations:
              summary: >-
                etcd-warden at a failed to reload its configuration
              description: >-
                etcd-warden is still using the previous configuration. Do not restart it, because it
                will not start until the file is fixed. First step: find the error with `etcd-warden
                check-config /etc/etcd-warden/etcd-warden.yaml`, or in its log.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenConfigReloadFailed.md

  - name: a configuration that was refused, and soon mended
    interval: 1m
    input_series:
      - series: 'etcdwarden_exporter_config_last_reload_successful{job="warden",instance="a"}'
        values: '1x9 0x4 1x30'
    alert_rule_test:
      - {eval_time: 14m, alertname: EtcdWardenConfigReloadFailed, exp_alerts: []}
      - {eval_time: 15m, alertname: EtcdWardenConfigReloadFailed, exp_alerts: []}
      - {eval_time: 40m, alertname: EtcdWardenConfigReloadFailed, exp_alerts: []}
