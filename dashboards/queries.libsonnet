// How the boards ask: every selector is restricted by the variables, and replicas of etcd-warden that
// watch the same cluster become one series.
{
  // Whatever a scrape of etcd-warden or of etcd itself has.
  scraped:: '__name__=~"etcdwarden_exporter_build_info|etcdwarden_up|etcd_server_has_leader"',
  scrape:: 'job=~"$job", instance=~"$instance"',
  cluster:: 'etcd_cluster=~"$cluster", ' + self.scrape,

  // etcd-warden's metric of the chosen clusters.
  of(metric, matchers=''):: self.native('etcdwarden_' + metric, matchers),
  // etcd's own.
  native(metric, matchers='')::
    metric + '{' + self.cluster + (if matchers == '' then '' else ', ' + matchers) + '}',

  // sites.libsonnet adds the replica labels to each `without` and `ignoring`.
  // `labels` are the metric's own labels that should be aggregated away as well.
  max(metric, labels='', matchers=''):: 'max without (' + labels + ') (' + $.of(metric, matchers) + ')',
  min(metric, labels=''):: 'min without (' + labels + ') (' + $.of(metric) + ')',

  voters:: $.max('cluster_members', 'role', 'role="voter"'),

  // Voters that may fail still, those without an endpoint counted as well: as the alerts have it.
  tolerated:: '%s + %s' % [
    $.max('cluster_failure_tolerance'),
    $.min('cluster_client_urls_uncovered'),
  ],
  // The age of the newest backup as a share of what the cluster's objective allows.
  backupShare(maxAgeSeconds)::
    local newest = $.max('backup_last_success_timestamp_seconds');
    '(time() - (%s > 0)) / (%s or 0 * %s + %d)' % [newest, $.max('backup_objective_seconds'), newest, maxAgeSeconds],

  // Seconds left in the maintenance window of each member that has one.
  maintenance:: '(%s - time() > 0)' % $.max('maintenance_end_timestamp_seconds', 'member'),

  // Raft entries that each member has yet to apply.
  lag:: 'clamp_min(%s - ignoring (member_id) group_right () %s, 0)' % [
    $.max('member_raft_index', 'member_id'),
    $.max('member_raft_applied_index'),
  ],

  // The fullest member's share of its quota.
  quotaShare:: 'max without (member_id) (%s / (%s > 0))' % [
    $.max('member_db_bytes'),
    $.max('member_quota_bytes'),
  ],

  // Zero where the expression finds nothing, and nothing while no etcd-warden says anything.
  orZero(expr):: '%s or 0 * count(%s)' % [expr, $.of('up')],

  // Alerts of etcd-warden's rules that fire: Prometheus has a series for each. Overrides can
  // rename the severities, so only those that need no attention are listed.
  firing(matchers='')::
    'ALERTS{alertstate="firing", alertname=~"Etcd.+", severity!~"info|none"%s}' % (if matchers == '' then '' else ', ' + matchers),

  // Changes within two minutes, whatever the interval of the scrapes.
  changes(selector):: 'changes(%s[2m:15s])' % selector,

  // Adds `labels` from member_info to a per-member expression, whose further labels are `own`.
  // A member that is down keeps its last known values: a current series counts double, so topk
  // prefers it, and ^ 0 turns the result back into 1.
  withInfo(expr, labels, own=[])::
    // Prometheus adds exported_ if the target has a label of the same name.
    local details = ['member', 'etcd_endpoint', 'cluster_id', 'version', 'storage_version', 'exported_cluster_id', 'exported_version'];
    |||
      (
        %(expr)s
        * ignoring (%(details)s) group_left (%(labels)s)
          topk without (%(details)s) (1, 2 * %(info)s or last_over_time(%(info)s[1d])) ^ 0
        or ignoring (%(labels)s) %(expr)s
      )
    ||| % { expr: expr, labels: labels, details: std.join(', ', details + own), info: $.of('member_info') },
  named(expr, own=[]):: self.withInfo(expr, 'member', own),
  member(metric):: self.named(self.max(metric)),
  memberLegend:: '{{member}}',
}
