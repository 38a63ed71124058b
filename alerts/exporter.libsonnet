// Alerts about etcd-warden itself, and about the path from Alertmanager to its webhook.
function(c, w, p)
  local instance = 'etcd-warden at {{ $labels.instance }}';
  local terms = w {
    down: 'instance:etcdwarden_up:down',
    unwatched: 'instance:etcdwarden_up:unwatched',
    seen: 'site:etcdwarden_up:seen',
    maintenance: 'instance:etcdwarden_exporter_maintenance:active',
    selector: c.wardenSelector,
    day: w.window('1d'),
    hours: w.window('6h'),
    reboot: w.window('5m'),
  };

  {
    records+:: {
      exporter: [
        {
          record: terms.down,
          expr: |||
            # The targets whose scrape fails, once for each cluster that they served, if any.
            (last_over_time(etcdwarden_up[%(day)s]) or %(down)s) and ignoring (etcd_cluster) up == 0
            or ignoring (etcd_cluster) up{%(selector)s} == 0
          ||| % terms,
        },
        {
          record: terms.unwatched,
          expr: |||
            # Down with no working replica, outside of planned maintenance.
            (
              %(down)s{etcd_cluster!=""}
              unless ignoring (%(replica)s) etcdwarden_up
              # A host gets more time to reboot while Prometheus can see a leader directly.
              unless (last_over_time(etcdwarden_up[%(reboot)s]) and on (%(cluster)s) etcd_server_has_leader == 1)
              or %(down)s{etcd_cluster=""}
              unless on (%(site)s) (etcdwarden_up or %(down)s{etcd_cluster!=""})
            )
            unless on (%(instance)s) %(maintenance)s
          ||| % terms,
        },
        {
          record: terms.seen,
          // One series per site, so that its loss pages once.
          expr: |||
            # Recently seen sites. Those with one cluster keep its name, so that its silences apply.
            %(clusters)s
            and on (%(site)s) count without (etcd_cluster) (
              %(clusters)s
            ) == 1
            or on (%(site)s)
            group by (%(site)s) (last_over_time(etcdwarden_exporter_build_info[%(hours)s]))
          ||| % terms { clusters: 'group by (%(cluster)s) (last_over_time(etcdwarden_up[%(hours)s]))' % terms },
        },
      ],
    },

    EtcdWardenDown: {
      group: 'exporter',
      severity: 'critical',
      'for': '5m',
      // Many routes group by etcd_cluster, and would send a page for each cluster of a large fleet.
      expr: |||
        # One alert per cluster. Above 10, they lose the cluster label, so that routes group them.
        %(unwatched)s
        unless ignoring (instance, etcd_cluster) %(many)s
        or group without (etcd_cluster) (%(unwatched)s)
        and ignoring (instance) %(many)s
      ||| % terms { many: 'count without (instance, etcd_cluster) (%s) > 10' % terms.unwatched },
      summary: 'the state of etcd is unknown{{ with $labels.etcd_cluster }} for {{ . }}{{ end }}: %s cannot be scraped' % instance,
      description: |||
        No other instance monitors these clusters, and backups may have stopped. If the host is
        down, so is any etcd member on it. First step: run `etcd-warden status` on a member's host,
        and then check the etcd-warden service or pod and its log.
      |||,
    },

    EtcdWardenInstanceDown: {
      group: 'exporter',
      severity: 'warning',
      'for': '5m',
      expr: |||
        group without (etcd_cluster) (%(down)s)
        unless ignoring (etcd_cluster) %(unwatched)s
        unless on (%(instance)s) %(maintenance)s
      ||| % terms,
      summary: '%s cannot be scraped' % instance,
      description: |||
        Scrape job {{ $labels.job }} is failing for this instance. EtcdWardenDown fires if no other
        instance monitors its clusters.
      |||,
    },

    EtcdWardenAbsent: {
      group: 'exporter',
      severity: 'critical',
      'for': '10m',
      // vector(1) excludes the series without site labels, which disappear when you first add one.
      expr: |||
        absent(%(present)s)
        # Or one site of several has stopped sending metrics.
        or %(seen)s and on () etcdwarden_exporter_build_info
        unless on (%(site)s) (
          %(present)s or vector(1)
        )
      ||| % terms { present: 'etcdwarden_exporter_build_info or %(down)s or %(maintenance)s' % terms },
      summary: 'Prometheus is not scraping etcd-warden{{ with $labels.etcd_cluster }} for {{ . }}{{ end }}',
      description: |||
        Prometheus has no etcd-warden target, or none at this site. Only the alerts on native etcd
        metrics can fire. First step: look for the scrape job or ServiceMonitor on Prometheus's
        targets page.
      |||,
    },

    EtcdWardenOutdated: {
      group: 'exporter',
      severity: 'critical',
      // Leaves time to upgrade the daemon after the rules.
      'for': '15m',
      expr: w.max('etcdwarden_up unless on (%s) etcdwarden_diagnosis_ready' % w.cluster, 'etcd_cluster'),
      summary: 'etcd-warden is older than its alert rules',
      description: |||
        No instance exports the diagnosis that these rules select, so an etcd outage would go
        unreported. First step: upgrade etcd-warden, or install the rules of the running version.
      |||,
    },

    EtcdClusterNotWatched: {
      group: 'exporter',
      severity: 'warning',
      'for': '15m',
      // Matches by site and cluster, so that relabeling a target raises no alert. Without any
      // daemon, EtcdWardenAbsent fires instead.
      expr: |||
        %(served)s
        unless on (%(cluster)s) (etcdwarden_up or %(down)s)
        and on (%(site)s) etcdwarden_exporter_build_info
      ||| % terms {
        served: w.max('last_over_time(etcdwarden_up[%(hours)s])\nunless on (%(instance)s) %(maintenance)s' % terms),
      },
      summary: 'etcd-warden no longer monitors %s' % w.clusterName,
      description: |||
        The cluster was removed from the configuration, or Prometheus stopped scraping the instance
        that monitors it. This alert resolves six hours after the last scrape even if nothing is
        fixed.
      |||,
    },

    EtcdClusterNameConflict: {
      group: 'exporter',
      severity: 'warning',
      'for': '10m',
      // The member lists of replicas overlap, even if one is out of date.
      local listSizes = 'count without (member_id) (etcdwarden_member_listed)',
      expr: 'count without (member_id) (%s) >= %s + %s'
            % [w.max('etcdwarden_member_listed{etcd_cluster!=""}'), w.max(listSizes), w.min(listSizes)],
      summary: 'different etcd clusters are named {{ $labels.etcd_cluster }}',
      description: |||
        Instances report member lists without a common member. The rules treat them as one cluster, so a
        healthy one can hide problems in another. Add a label such as `site` to their scrape jobs.
      |||,
    },

    EtcdWardenScrapeSlow: {
      group: 'exporter',
      severity: 'warning',
      'for': '15m',
      // A member that does not respond uses the whole time of a scrape, and has its own alerts.
      expr: w.max(|||
        etcdwarden_scrape_duration_seconds > etcdwarden_scrape_timeout_seconds * %s
        unless ignoring (etcd_endpoint) etcdwarden_endpoint_up == 0
      ||| % w.threshold('timeout_share', c.scrapeBudget)),
      summary: 'a scrape of %s is close to timing out' % w.clusterName,
      description: |||
        Scrapes are taking {{ $value | humanizeDuration }}. Members that time out are reported as
        down.
      |||,
    },

    EtcdWardenAuthFailing: {
      group: 'exporter',
      severity: 'warning',
      'for': '5m',
      expr: w.sum('rate(etcdwarden_rpc_failures_total{reason=~"unauthenticated|permission_denied"}[%s])%s' % [
        w.window('5m'),
        w.unlessSuppressed('EtcdWardenAuthFailing', 'alert, etcd_endpoint, rpc, reason'),
      ], 'rpc') + ' > 0',
      summary: 'endpoint {{ $labels.etcd_endpoint }} of %s requires valid credentials' % w.clusterName,
      description: |||
        etcd returns {{ $labels.reason }}. Some metrics are missing, and backups may fail. First
        step: check etcd-warden's user, password and role with %s.
      ||| % [w.command('doctor')],
    },

    EtcdWardenScrapesRejected: {
      group: 'exporter',
      severity: 'warning',
      'for': '15m',
      expr: 'rate(etcdwarden_exporter_scrapes_rejected_total[%s]) > 0' % w.window('5m'),
      summary: '%s is rejecting scrapes: {{ $labels.reason }}' % instance,
      description: |||
        unknown_cluster: the cluster is not configured. target_not_allowed: the target is not on the
        allowlist. overload: too many concurrent scrapes. bad_timeout: the timeout header is
        invalid, but the scrape is served.
      |||,
    },

    EtcdWardenConfigReloadFailed: {
      group: 'exporter',
      severity: 'warning',
      'for': '5m',
      expr: 'etcdwarden_exporter_config_last_reload_successful == 0',
      summary: '%s failed to reload its configuration' % instance,
      description: |||
        etcd-warden is still using the previous configuration. Do not restart it, because it will
        not start until the file is fixed. First step: find the error with `etcd-warden check-config
        /etc/etcd-warden/etcd-warden.yaml`, or in its log.
      |||,
    },

    EtcdWardenHeartbeatMissing: {
      group: 'webhook',
      severity: 'warning',
      'for': '5m',
      // Without a first heartbeat, the time counts from the start of the process.
      expr: |||
        time() - (
          %(heartbeat)s > 0
          or process_start_time_seconds and etcdwarden_webhook_enabled
        ) > %(patience)s
        unless etcdwarden_webhook_enabled == 0
        # Replicas behind one address take turns, so any of them counts.
        unless ignoring (etcd_cluster) (
          etcdwarden_up and ignoring (%(replica)s) (
            etcdwarden_up and ignoring (etcd_cluster)
            time() - %(heartbeat)s <= %(patience)s
          )
        )
      ||| % {
        heartbeat: 'etcdwarden_webhook_last_heartbeat_timestamp_seconds',
        patience: w.threshold('seconds', w.seconds(c.heartbeat)),
        replica: w.replica,
      },
      summary: '%s has received no heartbeat for {{ $value | humanizeDuration }}' % instance,
      description: |||
        The always-firing heartbeat alert is not reaching the webhook from Prometheus and
        Alertmanager, so alerts cannot trigger backups. First step: check that Alertmanager has the
        Watchdog alert, and routes it to the webhook.
      |||,
    },

    EtcdWardenWebhookRejecting: {
      group: 'webhook',
      severity: 'warning',
      'for': '0s',
      // increase() misses the first response with a code, because the series did not exist before.
      expr: |||
        increase(%(failures)s[%(window)s]) > 0
        or %(failures)s > 0
        unless last_over_time(%(failures)s[%(window)s] offset %(window)s)
      ||| % { failures: 'etcdwarden_webhook_requests_total{code!~"2.."}', window: w.window('15m') },
      summary: '%s is rejecting Alertmanager notifications with HTTP status {{ $labels.code }}' % instance,
      description: |||
        Check the etcd-warden log. 400: invalid payload. 401: wrong token. 404: wrong path. 413:
        payload too large. 503: full queue or I/O error. Alertmanager retries a 503 within a minute,
        and the others at each group_interval.
      |||,
    },

    EtcdWardenAlertsDropped: {
      group: 'webhook',
      severity: 'warning',
      'for': '0s',
      expr: w.sum('increase(etcdwarden_webhook_decisions_total{decision=~"capped|rejected|truncated"}[%s])%s' % [
        w.window('1h'),
        w.unlessSuppressed('EtcdWardenAlertsDropped', 'alert, decision'),
      ]) + ' > 0',
      // Alerts that Alertmanager cut off have no cluster label.
      summary: 'alerts{{ with $labels.etcd_cluster }} about etcd cluster {{ . }}{{ end }}'
               + ' did not trigger a backup: {{ $labels.decision }}',
      description: |||
        A requested backup was not taken. capped: the hourly limit was reached. rejected: the
        request could not be processed. truncated: Alertmanager omitted alerts from the
        notification.
      |||,
    },

    [if c.watchdog then 'Watchdog']: {
      group: 'heartbeat',
      severity: 'none',
      'for': '0s',
      expr: 'vector(1)',
      summary: 'this alert always fires',
      description: |||
        This heartbeat tests the path from Prometheus through Alertmanager to etcd-warden, which
        reports when it stops arriving. Do not route it to people.
      |||,
    },
  }
