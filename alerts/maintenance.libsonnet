// Recording rules for planned maintenance. The daemon accounts for it in its diagnosis, so these
// matter only while its own host is rebooting.
function(c, w)
  // A rebooting daemon cannot be scraped, so its last sample counts. A window lasts at most a day.
  local last(metric) = 'last_over_time(etcdwarden_%s[1d])' % metric;
  local hostWindow = last('exporter_maintenance_end_timestamp_seconds') + ' > time()';

  // With service discovery, one daemon is several targets that share a status page URL.
  local withSiblingTargets(series) =
    '%(series)s\n  or %(page)s and on (%(url)s) (\n    %(page)s and on (%(instance)s) %(series)s\n  )'
    % { series: series, page: last('exporter_page_info'), url: w.inSite('url'), instance: w.instance };

  // The daemon's targets whose cluster Prometheus sees as completely down. EtcdNoLeader cannot report
  // that, because it needs a running member. These failing etcd targets prove nothing:
  // - a single one, which can be the member in maintenance;
  // - those that the daemon proxies;
  // - those of kube-prometheus-stack, which have no cluster name, if they have never worked.
  local totalOutage = |||
    %(watched)s
      and on (%(cluster)s) (count by (%(cluster)s) (%(up)s) > 1 unless on (%(cluster)s) %(up)s == 1)
      unless on (%(instance)s) (%(proxies)s)
      or %(watched)s
      and on (%(site)s) (sum by (%(site)s) (max_over_time(%(unnamed)s[1d])) > 1 and max by (%(site)s) (%(unnamed)s) == 0)
  ||| % {
    watched: last('up'),
    up: 'up{%s}' % c.etcdSelector,
    unnamed: 'up{%s}' % std.join(', ', ['etcd_cluster=""', c.etcdSelector]),
    proxies: withSiblingTargets(last('exporter_http_requests_total{handler=~".*/metrics/member"}')),
    cluster: w.cluster,
    instance: w.instance,
    site: w.site,
  };

  [
    {
      record: 'etcd_cluster_member_id:etcdwarden_maintenance:active',
      // Comparing the end times excludes other members whose windows were ended early.
      expr: |||
        # The members in maintenance, also while the daemon reboots with one of them.
        group by (%s) (
          etcdwarden_maintenance_end_timestamp_seconds > time()
          or %s == on (%s) group_left ()
            max by (%s) (%s)
        )
      ||| % [w.member, last('maintenance_end_timestamp_seconds'), w.cluster, w.cluster, hostWindow],
    },
    {
      record: 'instance:etcdwarden_exporter_maintenance:active',
      expr: |||
        # The targets of a daemon whose host is in maintenance. They share a status page URL.
        group by (%s) (
          %s
        )
        # Maintenance is no excuse if all members are down, and not just their proxied scrapes.
        unless on (%s) (
          %s)
      ||| % [w.instance, withSiblingTargets(hostWindow), w.instance, totalOutage],
    },
  ]
