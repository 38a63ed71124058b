# `etcd-warden help alertmanager.yml` has a full example.
route:
  receiver: people
  routes:
    # Put this route before your own routes.
    - matchers: ['alertname=~"Etcd.+|Watchdog"', 'etcd_cluster=~"prod|"']
      receiver: etcd-warden
      group_by: [alertname, etcd_cluster]
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 5m
      continue: true
    - matchers: ['alertname!="Watchdog"']   # yours: people get these alerts, too
      group_by: [alertname, etcd_cluster]   # so that a worse alert does not wait
receivers:
  - name: people   # yours; `etcd-warden help alerts` has the text for Slack
  - name: etcd-warden
    webhook_configs:
      - url: http://127.249.70.182:22421/api/v1/alerts/webhook
        http_config:
          authorization: {credentials_file: etcd-warden.token}
