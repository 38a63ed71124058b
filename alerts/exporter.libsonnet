// Alerts about etcd-warden itself, and about the way from Alertmanager to etcd-warden.
function(c, w)
  local down = '(up{%s} or up and on (job, instance) last_over_time(etcdwarden_up[%s])) == 0'
               % [c.wardenSelector, w.window('1d')];
  local instance = 'etcd-warden at {{ $labels.instance }}';
  local clusters =
    '{{ range $i, $each := printf "%s" $labels.job $labels.instance | query | sortByLabel "etcd_cluster" }}'
    % ("max by (etcd_cluster) (last_over_time(etcdwarden_up{job='%%s',instance='%%s'}[%s]))" % w.window('1d'))
    + '{{ if $i }},{{ else }} for{{ end }} {{ $each.Labels.etcd_cluster }}{{ end }}';

  {
    EtcdWardenDown: {
      group: 'exporter',
      severity: 'critical',
      'for': '5m',
      // Fires only if no other replica watches the same clusters. After a day, these are unknown.
      expr: |||
        %(down)s
        and on (job, instance) (
          max by (job, instance, %(cluster)s) (last_over_time(etcdwarden_up[%(day)s]))
          unless on (%(cluster)s) max by (%(cluster)s) (etcdwarden_up)
        )
        or (%(down)s) and on () absent(etcdwarden_up)
      ||| % { down: down, cluster: w.cluster, day: w.window('1d') },
      summary: 'the state of etcd is unknown%s: %s cannot be scraped' % [clusters, instance],
      description: |||
        No other etcd-warden watches these clusters. If its machine is down, a member of etcd on this
        machine is down, too. Run `etcd-warden status` on another machine; `etcd-warden help EtcdWardenDown`
        has the next steps.
      |||,
    },

    EtcdWardenInstanceDown: {
      group: 'exporter',
      severity: 'warning',
      'for': '5m',
      expr: down,
      summary: '%s cannot be scraped' % instance,
      description: |||
        The scrape job {{ $labels.job }} fails for this etcd-warden. If no other etcd-warden watches
        its clusters, the alert EtcdWardenDown fires.
      |||,
    },

    EtcdWardenAbsent: {
      group: 'exporter',
      severity: 'critical',
      'for': '10m',
      expr: |||
        absent(etcdwarden_exporter_build_info)
        unless on () %s
      ||| % down,
      summary: 'Prometheus does not scrape etcd-warden',
      description: |||
        Prometheus has no etcd-warden among its targets. The state of etcd is unknown, except for
        the rules on etcd's own metrics.
      |||,
    },

    EtcdClusterNotWatched: {
      group: 'exporter',
      severity: 'warning',
      'for': '15m',
      // While the scrape of the cluster's etcd-warden fails, EtcdWardenDown fires instead.
      expr: |||
        %(served)s
        unless on (%(cluster)s) %(now)s
        unless on (%(cluster)s) max by (%(cluster)s) (
          last_over_time(etcdwarden_up[%(window)s]) and on (job, instance) %(down)s
        )
      ||| % {
        cluster: w.cluster,
        window: w.window('6h'),
        served: w.max('cluster', 'last_over_time(etcdwarden_up[%s])' % self.window),
        down: down,
        now: w.max('cluster', 'etcdwarden_up'),
      },
      summary: 'etcd-warden no longer watches %s' % w.clusterName,
      description: |||
        The cluster was watched within the last six hours. Either the cluster was removed from the
        configuration, or Prometheus no longer scrapes the etcd-warden that watched the cluster. The
        alert ends six hours after the last scrape, even if the cluster is still not watched.
      |||,
    },

    EtcdWardenScrapeSlow: {
      group: 'exporter',
      severity: 'warning',
      'for': '15m',
      // A member that does not answer uses the whole time of a scrape, and has its own alerts.
      expr: |||
        %(took)s
        > %(share)g * %(budget)s
        unless on (%(cluster)s) %(up)s == 0
      ||| % {
        cluster: w.cluster,
        took: w.max('cluster', 'etcdwarden_scrape_duration_seconds'),
        share: c.scrapeBudget,
        budget: w.min('cluster', 'etcdwarden_scrape_timeout_seconds'),
        up: w.min('cluster', 'etcdwarden_endpoint_up'),
      },
      summary: 'a scrape of %s takes nearly as long as it may' % w.clusterName,
      description: |||
        A scrape takes {{ $value | humanizeDuration }}. Members that do not answer in time are
        reported as down.
      |||,
    },

    EtcdWardenAuthFailing: {
      group: 'exporter',
      severity: 'warning',
      'for': '5m',
      expr: |||
        sum by (%s, reason) (
          rate(etcdwarden_rpc_failures_total{reason=~"unauthenticated|permission_denied"}[%s])
        ) > 0
      ||| % [w.endpoint, w.window('5m')],
      summary: 'endpoint {{ $labels.etcd_endpoint }} of %s refuses the user of etcd-warden' % w.clusterName,
      description: |||
        The reason is {{ $labels.reason }}. Some metrics are missing, and backups may fail.
      |||,
    },

    EtcdWardenScrapesRejected: {
      group: 'exporter',
      severity: 'warning',
      'for': '15m',
      expr: |||
        sum by (job, instance, reason) (
          rate(etcdwarden_exporter_scrapes_rejected_total[%s])
        ) > 0
      ||| % w.window('5m'),
      summary: '%s rejects scrapes: {{ $labels.reason }}' % instance,
      description: |||
        The reason unknown_cluster means that a request names a cluster without a configuration,
        target_not_allowed that a target is not in the list of allowed targets, and overload that
        there are too many scrapes at once. Scrapes with the reason bad_timeout are answered.
      |||,
    },

    EtcdWardenConfigReloadFailed: {
      group: 'exporter',
      severity: 'warning',
      'for': '5m',
      expr: 'min by (job, instance) (etcdwarden_exporter_config_last_reload_successful) == 0',
      summary: '%s could not load its configuration file again' % instance,
      description: |||
        The last reload failed, and etcd-warden continues with the old configuration. With the
        present file, etcd-warden will refuse to start again.
      |||,
    },

    EtcdWardenHeartbeatMissing: {
      group: 'webhook',
      severity: 'warning',
      'for': '5m',
      // Without a first heartbeat, the time counts from the start of the process. Replicas behind one
      // address receive heartbeats in turn, so a heartbeat counts for all replicas of a cluster.
      expr: |||
        time() - max by (job, instance) (
          etcdwarden_webhook_last_heartbeat_timestamp_seconds > 0
          or process_start_time_seconds and on (job, instance) etcdwarden_webhook_enabled == 1
        ) > %(patience)d
        unless on (job, instance) etcdwarden_webhook_enabled == 0
        unless on (job, instance) (
          etcdwarden_up and on (%(cluster)s) (
            etcdwarden_up and on (job, instance)
              time() - etcdwarden_webhook_last_heartbeat_timestamp_seconds <= %(patience)d
          )
        )
      ||| % { patience: w.seconds(c.heartbeat), cluster: w.cluster },
      summary: '%s has received no heartbeat for {{ $value | humanizeDuration }}' % instance,
      description: |||
        The heartbeat is an alert that always fires. The heartbeat does not get from Prometheus
        through Alertmanager to the webhook of etcd-warden. Other alerts do not get there either, so
        no alert leads to a backup now.
      |||,
    },

    EtcdWardenWebhookRejecting: {
      group: 'webhook',
      severity: 'warning',
      'for': '0s',
      // increase() misses the first answer with a code, because the series did not exist before.
      expr: |||
        sum by (job, instance, code) (increase(%(answers)s[%(window)s])) > 0
        or sum by (job, instance, code) (%(answers)s unless %(answers)s offset %(window)s) > 0
      ||| % {
        answers: 'etcdwarden_webhook_requests_total{code!~"2.."}',
        window: w.window('15m'),
      },
      summary: '%s refuses alerts of Alertmanager with HTTP status {{ $labels.code }}' % instance,
      description: |||
        400: the message contains no valid alerts. 401: the token is wrong. 404: the path is wrong.
        413: the message is too large. 503: the queue is full, or a file cannot be read or written.
        The log of etcd-warden has the reason. Alertmanager tries again within a minute after 503,
        and at each group_interval after the other codes.
      |||,
    },

    EtcdWardenAlertsDropped: {
      group: 'webhook',
      severity: 'warning',
      'for': '0s',
      expr: |||
        sum by (%s, decision) (
          increase(etcdwarden_webhook_decisions_total{decision=~"capped|rejected|truncated"}[%s])
        ) > 0
      ||| % [w.cluster, w.window('1h')],
      // Alerts that Alertmanager cut off have no cluster label.
      summary: 'alerts{{ with $labels.etcd_cluster }} about etcd cluster {{ . }}{{ end }}'
               + ' did not lead to a backup: {{ $labels.decision }}',
      description: |||
        The alerts asked for a backup. capped: the hourly limit was reached. rejected: the request
        could not be carried out. truncated: Alertmanager cut off a part of its message.
      |||,
    },

    [if c.watchdog then 'Watchdog']: {
      group: 'heartbeat',
      severity: 'none',
      'for': '0s',
      expr: 'vector(1)',
      summary: 'this alert always fires',
      description: |||
        This alert proves that alerts get from Prometheus through Alertmanager to etcd-warden, which
        notices when this alert no longer arrives. Do not send this alert to people.
      |||,
    },
  }
