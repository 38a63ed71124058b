# `etcd-warden help alertmanager.yml` has a full example, which also silences follow-up alerts.
route:
  receiver: people
  routes:
    # Put this route before your own routes.
    - matchers: ['alertname=~"Etcd.+|Watchdog"']
      receiver: etcd-warden
      group_by: [alertname, etcd_cluster]
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 5m
      continue: true
    - matchers: ['alertname!="Watchdog"']   # yours: people get these alerts, too
receivers:
  - name: people   # yours
  - name: etcd-warden
    webhook_configs:
      - url: http://127.119.17.118:22421/api/v1/alerts/webhook
        http_config:
          authorization: {credentials_file: etcd-warden.token}
