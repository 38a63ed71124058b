# Alertmanager routes for etcd-warden. Merge them into your configuration in this order, and
# edit the parts marked "Yours". Every route has `continue`, so none hides an alert from yours.
route:
  receiver: people
  group_by: [alertname, etcd_cluster]
  routes:
    # The heartbeat always fires. If it stops arriving, EtcdWardenHeartbeatMissing fires.
    - matchers: ['alertname="Watchdog"']
      receiver: etcd-warden
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 5m
      continue: true
    # Our alerts and those of etcd's mixin. `webhook.rules` decides which of them take a backup.
    # With several daemons, repeat the webhook routes for each, and match its clusters and site.
    - matchers: ['alertname=~"[Ee]tcd.+"', 'etcd_cluster=~"prod|"']
      receiver: etcd-warden
      group_by: [alertname, etcd_cluster]
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 5m
      continue: true
    # Any other alert that requests a backup.
    - matchers: ['backup="true"', 'etcd_cluster=~"prod"', 'alertname!~"[Ee]tcd.+"']
      receiver: etcd-warden
      group_by: [alertname, etcd_cluster]
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 4h
      continue: true

    # Your own routes go here. Watchdog always fires, so keep it from your pager.
    # To notice a failure of Alertmanager itself, send it to an external service:
    # - {matchers: ['alertname="Watchdog"'], receiver: dead-mans-switch, repeat_interval: 5m}

    # An alert that matched a webhook route skips the default receiver. The remaining routes
    # inherit that receiver, and send the alert there unless one of your routes has taken it.
    - matchers: ['alertname=~"Etcd.+"', 'severity!="info"']
      # A worse alert, or one from another site, must not wait for group_interval.
      group_by: [alertname, severity, etcd_cluster, cluster, site, region, datacenter, env]
      group_wait: 10s
      continue: true
      routes:
        # One page for a dead daemon, however many clusters it watched.
        - matchers: ['alertname="EtcdWardenDown"']
          group_by: [alertname, cluster, site, region, datacenter, env]
          group_wait: 30s
    - matchers: ['alertname=~"Etcd.+"', 'severity="info"']
      group_by: [etcd_cluster]
      group_wait: 5m
      repeat_interval: 24h
      continue: true
    - matchers: ['alertname=~"etcd.+"', 'etcd_cluster=~"prod|"']
      continue: true
    - matchers: ['backup="true"', 'etcd_cluster=~"prod"', 'alertname!~"[Ee]tcd.+"']
      continue: true

receivers:
  # Yours: a pager, chat or email. `etcd-warden help alerts` has the text for Slack.
  - name: people
  - name: etcd-warden
    webhook_configs:
      # Yours: the daemon's address, as Alertmanager reaches it.
      - url: http://127.176.55.188:22421/api/v1/alerts/webhook
        http_config:
          # Yours: a copy of `webhook.bearer_token_file`, next to this file.
          authorization: {credentials_file: etcd-warden.token}
