# The way of alerts over Alertmanager to etcd-warden.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
tests:
  - name: the heartbeat always fires
    interval: 1m
    input_series: []
    alert_rule_test:
      - eval_time: 0m
        alertname: Watchdog
        exp_alerts:
          - exp_labels: {severity: none}
            exp_annotations: &Watchdog
              summary: this alert always fires
              description: >-
                This heartbeat tests the path from Prometheus through Alertmanager to etcd-warden,
                which reports when it stops arriving. Do not route it to people.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/Watchdog.md
      - eval_time: 30m
        alertname: Watchdog
        exp_alerts:
          - exp_labels: {severity: none}
            exp_annotations: *Watchdog

  - name: a quarter of an hour without a heartbeat is not too long, and more is
    interval: 1m
    input_series:
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="a"}'
        values: '60x30'
      # The other one has no receiver.
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="b"}'
        values: '0x30'
      - {series: 'etcdwarden_webhook_enabled{job="warden",instance="b"}', values: '0x30'}
      - {series: 'process_start_time_seconds{job="warden",instance="b"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 16m, alertname: EtcdWardenHeartbeatMissing, exp_alerts: []}
      - {eval_time: 21m, alertname: EtcdWardenHeartbeatMissing, exp_alerts: []}
      - eval_time: 22m
        alertname: EtcdWardenHeartbeatMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a}
            exp_annotations:
              summary: etcd-warden at a has received no heartbeat for 21m 0s
              description: >-
                The always-firing heartbeat alert is not reaching the webhook from Prometheus and
                Alertmanager, so alerts cannot trigger backups. First step: check that Alertmanager
                has the Watchdog alert, and routes it to the webhook.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenHeartbeatMissing.md

  - name: ten seconds more than a quarter of an hour are too long
    interval: 1m
    input_series:
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="a"}'
        values: '50x30'
    alert_rule_test:
      - eval_time: 21m
        alertname: EtcdWardenHeartbeatMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a}
            exp_annotations:
              summary: etcd-warden at a has received no heartbeat for 20m 10s
              description: >-
                The always-firing heartbeat alert is not reaching the webhook from Prometheus and
                Alertmanager, so alerts cannot trigger backups. First step: check that Alertmanager
                has the Watchdog alert, and routes it to the webhook.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenHeartbeatMissing.md

  - name: a heartbeat every ten minutes
    interval: 1m
    input_series:
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="a"}'
        values: '60x9 600x9 1200x9 1800x9'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdWardenHeartbeatMissing, exp_alerts: []}
      - {eval_time: 19m, alertname: EtcdWardenHeartbeatMissing, exp_alerts: []}
      - {eval_time: 29m, alertname: EtcdWardenHeartbeatMissing, exp_alerts: []}
      - {eval_time: 39m, alertname: EtcdWardenHeartbeatMissing, exp_alerts: []}

  - name: a heartbeat that never came, since a start ten seconds after the beginning
    interval: 1m
    input_series:
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="a"}'
        values: '0x30'
      - {series: 'etcdwarden_webhook_enabled{job="warden",instance="a"}', values: '1x30'}
      - {series: 'process_start_time_seconds{job="warden",instance="a"}', values: '10x30'}
      - series: 'etcdwarden_up{job="warden",instance="a",etcd_cluster="prod"}'
        values: '1x30'
      # It watches another cluster, and hears of its own.
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="b"}'
        values: '0+60x30'
      - series: 'etcdwarden_up{job="warden",instance="b",etcd_cluster="test"}'
        values: '1x30'
    alert_rule_test:
      - {eval_time: 20m, alertname: EtcdWardenHeartbeatMissing, exp_alerts: []}
      - eval_time: 21m
        alertname: EtcdWardenHeartbeatMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a}
            exp_annotations:
              summary: etcd-warden at a has received no heartbeat for 20m 50s
              description: >-
                The always-firing heartbeat alert is not reaching the webhook from Prometheus and
                Alertmanager, so alerts cannot trigger backups. First step: check that Alertmanager
                has the Watchdog alert, and routes it to the webhook.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenHeartbeatMissing.md

  - name: the heartbeat of one replica counts for the other for fifteen minutes
    interval: 1m
    input_series:
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="a"}'
        values: '60x9 600x20'
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="b"}'
        values: '60x30'
      - {series: 'etcdwarden_up{job="warden",instance="a",etcd_cluster="prod"}', values: '1x30'}
      - {series: 'etcdwarden_up{job="warden",instance="b",etcd_cluster="prod"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 30m, alertname: EtcdWardenHeartbeatMissing, exp_alerts: []}

  - name: the heartbeat of one replica does not count for the other ten seconds later
    interval: 1m
    input_series:
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="a"}'
        values: '60x9 590x20'
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="b"}'
        values: '60x30'
      - {series: 'etcdwarden_up{job="warden",instance="a",etcd_cluster="prod"}', values: '1x30'}
      - {series: 'etcdwarden_up{job="warden",instance="b",etcd_cluster="prod"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 30m
        alertname: EtcdWardenHeartbeatMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a}
            exp_annotations:
              summary: etcd-warden at a has received no heartbeat for 20m 10s
              description: >-
                The always-firing heartbeat alert is not reaching the webhook from Prometheus and
                Alertmanager, so alerts cannot trigger backups. First step: check that Alertmanager
                has the Watchdog alert, and routes it to the webhook.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenHeartbeatMissing.md
          - exp_labels: {severity: warning, job: warden, instance: b}
            exp_annotations:
              summary: etcd-warden at b has received no heartbeat for 29m 0s
              description: >-
                The always-firing heartbeat alert is not reaching the webhook from Prometheus and
                Alertmanager, so alerts cannot trigger backups. First step: check that Alertmanager
                has the Watchdog alert, and routes it to the webhook.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenHeartbeatMissing.md

  - name: three replicas behind one address, of which the third never gets the heartbeat
    interval: 1m
    input_series:
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="a"}'
        values: '60x19 1200x19 2400x19 2400x40'
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="b"}'
        values: '0x9 600x19 1800x19 1800x50'
      - series: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds{job="warden",instance="c"}'
        values: '0x100'
      - {series: 'etcdwarden_webhook_enabled{job="warden",instance="a"}', values: '1x100'}
      - {series: 'etcdwarden_webhook_enabled{job="warden",instance="b"}', values: '1x100'}
      - {series: 'etcdwarden_webhook_enabled{job="warden",instance="c"}', values: '1x100'}
      - {series: 'process_start_time_seconds{job="warden",instance="c"}', values: '0x100'}
      - {series: 'etcdwarden_up{job="warden",instance="a",etcd_cluster="prod"}', values: '1x100'}
      - {series: 'etcdwarden_up{job="warden",instance="b",etcd_cluster="prod"}', values: '1x100'}
      - {series: 'etcdwarden_up{job="warden",instance="c",etcd_cluster="prod"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 30m, alertname: EtcdWardenHeartbeatMissing, exp_alerts: []}
      - {eval_time: 45m, alertname: EtcdWardenHeartbeatMissing, exp_alerts: []}
      - {eval_time: 55m, alertname: EtcdWardenHeartbeatMissing, exp_alerts: []}
      # The last one of all came at 40m.
      - eval_time: 61m
        alertname: EtcdWardenHeartbeatMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a}
            exp_annotations:
              summary: etcd-warden at a has received no heartbeat for 21m 0s
              description: >-
                The always-firing heartbeat alert is not reaching the webhook from Prometheus and
                Alertmanager, so alerts cannot trigger backups. First step: check that Alertmanager
                has the Watchdog alert, and routes it to the webhook.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenHeartbeatMissing.md
          - exp_labels: {severity: warning, job: warden, instance: b}
            exp_annotations:
              summary: etcd-warden at b has received no heartbeat for 31m 0s
              description: >-
                The always-firing heartbeat alert is not reaching the webhook from Prometheus and
                Alertmanager, so alerts cannot trigger backups. First step: check that Alertmanager
                has the Watchdog alert, and routes it to the webhook.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenHeartbeatMissing.md
          - exp_labels: {severity: warning, job: warden, instance: c}
            exp_annotations:
              summary: etcd-warden at c has received no heartbeat for 1h 1m 0s
              description: >-
                The always-firing heartbeat alert is not reaching the webhook from Prometheus and
                Alertmanager, so alerts cannot trigger backups. First step: check that Alertmanager
                has the Watchdog alert, and routes it to the webhook.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenHeartbeatMissing.md

  - name: answers that are no success, each code by itself
    interval: 1m
    input_series:
      - series: 'etcdwarden_webhook_requests_total{job="warden",instance="a",code="202"}'
        values: '0+1x60'
      - series: 'etcdwarden_webhook_requests_total{job="warden",instance="a",code="503"}'
        values: '0x9 1x50'
      - series: 'etcdwarden_webhook_requests_total{job="warden",instance="b",code="503"}'
        values: '0x60'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdWardenWebhookRejecting, exp_alerts: []}
      - eval_time: 10m
        alertname: EtcdWardenWebhookRejecting
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a, code: '503'}
            exp_annotations: &EtcdWardenWebhookRejecting
              summary: >-
                etcd-warden at a is rejecting Alertmanager notifications with HTTP status 503
              description: >-
                Check the etcd-warden log. 400: invalid payload. 401: wrong token. 404: wrong path.
                413: payload too large. 503: full queue or I/O error. Alertmanager retries a 503
                within a minute, and the others at each group_interval.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenWebhookRejecting.md
      - eval_time: 23m
        alertname: EtcdWardenWebhookRejecting
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a, code: '503'}
            exp_annotations: *EtcdWardenWebhookRejecting
      - {eval_time: 25m, alertname: EtcdWardenWebhookRejecting, exp_alerts: []}

  - name: the very first answer with a code, whose series begins with 1
    interval: 1m
    input_series:
      - series: 'etcdwarden_webhook_requests_total{job="warden",instance="a",code="202"}'
        values: '0+1x60'
      - series: 'etcdwarden_webhook_requests_total{job="warden",instance="a",code="401"}'
        values: '_x10 1x50'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdWardenWebhookRejecting, exp_alerts: []}
      - eval_time: 10m
        alertname: EtcdWardenWebhookRejecting
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a, code: '401'}
            exp_annotations: &EtcdWardenWebhookRejecting2
              summary: >-
                etcd-warden at a is rejecting Alertmanager notifications with HTTP status 401
              description: >-
                Check the etcd-warden log. 400: invalid payload. 401: wrong token. 404: wrong path.
                413: payload too large. 503: full queue or I/O error. Alertmanager retries a 503
                within a minute, and the others at each group_interval.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenWebhookRejecting.md
      - eval_time: 24m
        alertname: EtcdWardenWebhookRejecting
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a, code: '401'}
            exp_annotations: *EtcdWardenWebhookRejecting2
      - {eval_time: 25m, alertname: EtcdWardenWebhookRejecting, exp_alerts: []}
      - {eval_time: 40m, alertname: EtcdWardenWebhookRejecting, exp_alerts: []}

  - name: the first answer with a code again, half an hour after a restart removed its series
    interval: 1m
    input_series:
      - series: 'etcdwarden_webhook_requests_total{job="warden",instance="a",code="401"}'
        values: '1x4 _x35 1x10'
    alert_rule_test:
      - eval_time: 41m
        alertname: EtcdWardenWebhookRejecting
        exp_alerts:
          - exp_labels: {severity: warning, job: warden, instance: a, code: '401'}
            exp_annotations: *EtcdWardenWebhookRejecting2

  - name: a restart sets the counters to nothing
    interval: 1m
    input_series:
      - series: 'etcdwarden_webhook_requests_total{job="warden",instance="a",code="503"}'
        values: '7x40 0x40'
      - series: >-
          etcdwarden_webhook_decisions_total{etcd_cluster="prod", instance="a", decision="capped"}
        values: '7x40 0x40'
    alert_rule_test:
      - {eval_time: 41m, alertname: EtcdWardenWebhookRejecting, exp_alerts: []}
      - {eval_time: 50m, alertname: EtcdWardenWebhookRejecting, exp_alerts: []}
      - {eval_time: 80m, alertname: EtcdWardenWebhookRejecting, exp_alerts: []}
      - {eval_time: 41m, alertname: EtcdWardenAlertsDropped, exp_alerts: []}
      - {eval_time: 50m, alertname: EtcdWardenAlertsDropped, exp_alerts: []}
      - {eval_time: 80m, alertname: EtcdWardenAlertsDropped, exp_alerts: []}

  - name: an alert over the cap, and others that are no loss
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_webhook_decisions_total{etcd_cluster="prod", instance="a", decision="capped"}
        values: '0x9 1x100'
      - series: >-
          etcdwarden_webhook_decisions_total{etcd_cluster="prod", instance="b", decision="capped"}
        values: '0x9 1x100'
      - series: >-
          etcdwarden_webhook_decisions_total{etcd_cluster="prod", instance="a", decision="accepted"}
        values: '0+1x110'
      - series: >-
          etcdwarden_webhook_decisions_total{etcd_cluster="prod", instance="a", decision="cooldown"}
        values: '0+1x110'
      - series: >-
          etcdwarden_webhook_decisions_total{etcd_cluster="prod", instance="a",
          decision="deduplicated"}
        values: '0+1x110'
      - series: >-
          etcdwarden_webhook_decisions_total{etcd_cluster="prod", instance="a", decision="rejected"}
        values: '0x110'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdWardenAlertsDropped, exp_alerts: []}
      - eval_time: 10m
        alertname: EtcdWardenAlertsDropped
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, decision: capped}
            exp_annotations: &EtcdWardenAlertsDropped
              summary: >-
                alerts about etcd cluster prod did not trigger a backup: capped
              description: >-
                A requested backup was not taken. capped: the hourly limit was reached. rejected:
                the request could not be processed. truncated: Alertmanager omitted alerts from the
                notification.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenAlertsDropped.md
      - eval_time: 68m
        alertname: EtcdWardenAlertsDropped
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, decision: capped}
            exp_annotations: *EtcdWardenAlertsDropped
      - {eval_time: 70m, alertname: EtcdWardenAlertsDropped, exp_alerts: []}

  - name: an alert that could not be carried out, and alerts that Alertmanager cut off
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_webhook_decisions_total{etcd_cluster="prod", instance="a", decision="rejected"}
        values: '0x9 1x10'
      - series: >-
          etcdwarden_webhook_decisions_total{etcd_cluster="", job="warden", instance="a",
          decision="truncated"}
        values: '0x9 3x10'
    alert_rule_test:
      - eval_time: 10m
        alertname: EtcdWardenAlertsDropped
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, decision: rejected}
            exp_annotations:
              summary: >-
                alerts about etcd cluster prod did not trigger a backup: rejected
              description: >-
                A requested backup was not taken. capped: the hourly limit was reached. rejected:
                the request could not be processed. truncated: Alertmanager omitted alerts from the
                notification.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenAlertsDropped.md
          - exp_labels: {severity: warning, decision: truncated}
            exp_annotations:
              summary: >-
                alerts did not trigger a backup: truncated
              description: >-
                A requested backup was not taken. capped: the hourly limit was reached. rejected:
                the request could not be processed. truncated: Alertmanager omitted alerts from the
                notification.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdWardenAlertsDropped.md

  - name: a failed scrape makes no old error new, and ends no suppression
    interval: 1m
    input_series:
      - {series: 'etcdwarden_webhook_requests_total{code="401"}', values: '1x19 stale 1x30'}
      - {series: 'etcdwarden_webhook_decisions_total{decision="rejected"}', values: '0+1x19 stale'}
      - {series: 'etcdwarden_alert_suppressed{alert="EtcdWardenAlertsDropped"}', values: '1x19 stale'}
    alert_rule_test:
      - {eval_time: 20m, alertname: EtcdWardenAlertsDropped, exp_alerts: []}
      - {eval_time: 35m, alertname: EtcdWardenWebhookRejecting, exp_alerts: []}
