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
    # Your own routes go here. Watchdog always fires, so keep it from your pager.
    # An alert that matched above skips the default receiver. This sends it there.
    - matchers: ['alertname=~"Etcd.+"']
      # A worse alert, or one from another site, must not wait for group_interval.
      group_by: [alertname, severity, etcd_cluster, cluster, site, region, datacenter, env]
      group_wait: 10s
      continue: true
receivers:
  - name: people   # yours; `etcd-warden help alerts` has the text for Slack
  - name: etcd-warden
    webhook_configs:
      - url: http://127.66.222.154:22421/api/v1/alerts/webhook
        http_config:
          authorization: {credentials_file: etcd-warden.token}
