// Long-term alerts about the database size, and alerts about certificates.
function(c, w, p)
  local names = 'etcd_cluster_member_id:etcdwarden_member_info:name';
  local withName = ' * ignoring (member) group_right () ' + names;
  local inUse = 'etcd_cluster_member_id:etcdwarden_member_db_in_use_bytes:max';
  local forecast = 'etcd_cluster_member_id:etcdwarden_member_db_in_use_bytes:forecast';

  local expiry = 'etcd_cluster_use:etcdwarden_certificate_expiry_seconds:min';
  local lifetime = 'etcd_cluster_use:etcdwarden_certificate_lifetime_seconds:min';
  local lastKnown(metric) = '# While an endpoint is down, its last known certificate counts.\n%s\nor %s and ignoring (use) %s == 0' % [
    w.min(w.last(metric)),
    w.min('last_over_time(etcdwarden_%s[%s])' % [metric, w.window('1d')]),
    w.max(w.last('endpoint_up')),
  ];
  // A certificate can have several uses but has one lifetime series, so it raises one alert.
  local certificate(days, share) = |||
    %s < time() + 86400 * %s
    and %s
    < time() + %s * %s
  ||| % [expiry, w.threshold('days', days), expiry, lifetime, w.threshold('lifetime_share', share)];
  // Certificates from the files of etcd-warden have no endpoint.
  local certificateName =
    'the {{ $labels.use }} certificate{{ with $labels.etcd_endpoint }} at {{ . }}{{ end }}';
  local renew = 'First step: renew it; with kubeadm, see `kubeadm certs check-expiration`.';

  {
    records+:: {
      storage: [
        {
          record: names,
          expr: "# Always 1. Multiplying by it adds the member's name to an alert.\n"
                + w.max(w.last('member_info'), 'etcd_endpoint, cluster_id, version, storage_version'),
        },
        {
          record: inUse,
          expr: '# One series for each member, which continues when the daemon restarts or its pod is replaced.\n'
                + w.max(w.last('member_db_in_use_bytes')),
        },
        {
          record: forecast,
          // Uses the bytes in use, because the size of the file changes in leaps.
          expr: |||
            # The size in %(horizon)s of a database that is still growing, and has enough history.
            predict_linear(%(inUse)s[%(window)s], %(ahead)d)
            and deriv(%(inUse)s[%(hour)s]) > 0
            and last_over_time(%(inUse)s[%(half)s] offset %(half)s)%(unless)s
          ||| % {
            inUse: inUse,
            horizon: c.quota.projectedAhead,
            window: w.window(c.quota.projectedWindow),
            half: w.half(c.quota.projectedWindow),
            hour: w.window('1h'),
            ahead: w.seconds(c.quota.projectedAhead),
            unless: w.unlessSuppressed('EtcdQuotaProjected', w.replica + ', alert, member_id'),
          },
        },
      ],
      certificates: [
        { record: expiry, expr: lastKnown('certificate_not_after_timestamp_seconds') },
        { record: lifetime, expr: lastKnown('certificate_lifetime_seconds') },
      ],
    },

    EtcdQuotaProjected: {
      group: 'storage',
      severity: 'warning',
      // As long as the window of the slope, so that growth that has stopped raises no alert.
      'for': '1h',
      expr: '(%s > %s)' % [forecast, w.max(|||
        %(quota)s
        and %(file)s
        > %(quota)s * %(share)s
      ||| % {
        quota: w.last('member_quota_bytes'),
        file: w.last('member_db_bytes'),
        share: w.threshold('used_share', c.quota.projectedFrom),
      })] + withName,
      summary: '%s of %s will reach its database quota within %s'
               % [w.memberName, w.clusterName, c.quota.projectedAhead],
      description: |||
        This forecast is based on the growth rate over the last %s. First step: see what uses the
        space with %s.
      ||| % [c.quota.projectedWindow, w.command('keys top --space')],
    },

    EtcdDefragmentationRecommended: {
      group: 'storage',
      severity: 'info',
      'for': '2h',
      expr: w.max(|||
        %(file)s - %(inUse)s
        > %(quota)s * %(free)s
        and %(file)s > %(quota)s * %(used)s
      ||| % {
        file: w.last('member_db_bytes'),
        inUse: w.last('member_db_in_use_bytes'),
        quota: w.last('member_quota_bytes'),
        free: w.threshold('free_share', c.defragmentation.free),
        used: w.threshold('used_share', c.defragmentation.used),
      }) + withName,
      summary: '%s of %s has {{ $value | humanize1024 }}B of free pages in its database'
               % [w.memberName, w.clusterName],
      description: |||
        Free pages count against the quota until you defragment. A member is unavailable during
        defragmentation, so do one at a time, leader last.
      |||,
    },

    EtcdCaRestartPending: {
      group: 'certificates',
      severity: 'warning',
      // Leaves time for a rolling restart.
      'for': '30m',
      // etcd needs the CA only to verify clients or peers. The extra minute allows for clock skew.
      expr: |||
        %(started)s + 60 < max without (use) (
          %(expiry)s{use="ca"}
          - %(lifetime)s
        )
        and ignoring (etcd_endpoint, use) %(expiry)s{use=~"client|peer"}
      ||| % { started: w.min(w.last('member_start_time_seconds'), 'member_id'), expiry: expiry, lifetime: lifetime },
      summary: '%s needs a rolling restart to load its new CA certificate' % w.clusterName,
      description: |||
        A member started before the CA certificate was issued. etcd loads CAs only at startup, so new
        connections will fail when the old one expires.
      |||,
    },

    EtcdCertificateExpiring: {
      group: 'certificates',
      severity: 'warning',
      'for': '10m',
      expr: certificate(c.certificate.warningDays, c.certificate.warningShare),
      summary: '%s of %s expires soon' % [certificateName, w.clusterName],
      description: |||
        The certificate expires at {{ $value | humanizeTimestamp }}. New connections will fail after
        that. %s
      ||| % [renew],
    },

    EtcdCertificateExpiringSoon: {
      group: 'certificates',
      severity: 'critical',
      'for': '2m',
      expr: certificate(c.certificate.criticalDays, c.certificate.criticalShare),
      summary: '%s of %s must be renewed now' % [certificateName, w.clusterName],
      description: |||
        The certificate expires at {{ $value | humanizeTimestamp }}. New connections will fail after
        that, which can take the cluster down. %s
      ||| % [renew],
    },
  }
