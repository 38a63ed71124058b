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
  newestBackup:: $.max('backup_last_success_timestamp_seconds'),
  backupAge:: 'time() - (%s > 0)' % $.newestBackup,
  // 1 if the newest backup is overdue, otherwise 0. As in EtcdBackupTooOld, the limit is the objective,
  // or else the schedule, or else `maxAgeSeconds`.
  backupOverdue(maxAgeSeconds):: '(%s) > bool (%s or time() - %s or 0 * %s + %d)' % [
    $.backupAge,
    $.max('backup_objective_seconds'),
    $.max('backup_due_timestamp_seconds'),
    $.newestBackup,
    maxAgeSeconds,
  ],

  // Days until the first certificate of each cluster expires. Leaves out short-lived certificates until
  // they are due for renewal, or they would always be red.
  certificateDays(limits):: |||
    min without (etcd_endpoint, use) (%(left)s unless (
      %(left)s < %(warning)d unless %(left)s < %(share)g * %(lifetime)s and ignoring (etcd_endpoint, use) %(lifetime)s
    )) / 86400
  ||| % {
    left: '%s - time()' % $.of('certificate_not_after_timestamp_seconds'),
    lifetime: $.of('certificate_lifetime_seconds'),
    warning: limits.warningDays * 86400,
    share: limits.warningShare,
  },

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

  // The constant `value` if `condition` has any series. Tiles chain these with `or`, and map the values to texts.
  when(condition, value):: '(%d + 0 * count(%s))' % [value, condition],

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

  // Sets the label `target` to the name of the member whose label `key` in member_info equals the label
  // `source` of `expr`. Without such a member, `target` is a copy of `source`. Both sides must agree in `shared`.
  local lookUp(expr, source, key, target, shared) =
    local copy(series, to, from) = 'label_replace(%s, "%s", "$1", "%s", "(.*)")' % [series, to, from];
    local info = '2 * %(info)s or last_over_time(%(info)s[1d])' % { info: $.of('member_info') };
    |||
      (
        (%(expr)s) * on (%(labels)s) group_left (%(target)s) topk by (%(labels)s) (1, %(names)s) ^ 0
        or ignoring (%(target)s) %(unnamed)s
      )
    ||| % {
      expr: expr,
      labels: shared + ', ' + source,
      target: target,
      names: copy(copy(info, source, key), target, 'member'),
      unnamed: copy(expr, target, source),
    },
  // etcd's label `To` is a member ID. This adds the member's name as `peer`.
  withPeerName(expr):: lookUp(expr, 'To', 'member_id', 'peer', 'etcd_cluster'),
  // Adds `member`. Use it before merging replicas: an endpoint on localhost is another member on each host.
  withEndpointName(expr):: lookUp(expr, 'etcd_endpoint', 'etcd_endpoint', 'member', 'job, instance, etcd_cluster'),
  // How long each member took to respond to that RPC of etcd-warden. A refused connection would look fast.
  probeLatency(rpc)::
    local responses = '%s and on (job, instance, etcd_cluster, etcd_endpoint) %s == 1'
                      % [$.of('endpoint_rpc_duration_seconds', 'rpc="%s"' % rpc), $.of('endpoint_up')];
    'max without (etcd_endpoint) (%s)' % $.withEndpointName(responses),
  memberLegend:: '{{member}}',
}
