// One cluster: its members, what they have in common, and where they differ.
local duration = import '../alerts/duration.libsonnet';
local q = import 'queries.libsonnet';

function(c, b, p)
  local native = (import 'native.libsonnet')(b, p);
  local member(metric) = p.query(q.member(metric), q.memberLegend);
  local quotaSteps = p.thresholds([[c.quota.high, 'orange'], [c.quota.critical, 'red']]);
  local used = '%s / (%s > 0)' % [q.max('member_db_bytes'), q.max('member_quota_bytes')];
  local finding(alerts) = q.of('finding', 'alert=~"%s", level=~"warning|critical"' % alerts);
  // Seconds until the trend of the data in use meets the quota. It has the same guards as EtcdQuotaProjected:
  // without them, one burst of writes turns a nearly empty database red.
  local inUse = q.of('member_db_in_use_bytes');
  local history = 'max without () (last_over_time(%(series)s[%(half)ds] offset %(half)ds))' % {
    series: inUse,
    half: duration.seconds(c.quota.projectedWindow) / 2,
  };
  local growth(window) = '(max without () (deriv(%s[%s])) > 0)' % [inUse, window];
  local forecast = 'min(clamp_min(%s - %s, 0) / %s and %s and %s and %s > %g)' % [
    q.max('member_quota_bytes'),
    q.max('member_db_in_use_bytes'),
    growth(c.quota.projectedWindow),
    growth('1h'),
    history,
    used,
    c.quota.projectedFrom,
  ];
  local untilFull = [
    q.when(q.of('member_alarm', 'alarm="NOSPACE"') + ' == 1', -1),
    q.when(finding('EtcdDatabaseFilling'), -2),
    forecast,
    q.when('max(%s) <= %g' % [used, c.quota.projectedFrom], -3),
    q.when('%s and %s' % [used, history], -4),
    q.when(used, -5),
  ];
  // Without `hashkv`, the members' hashes are still compared with each backup. A quarantined backup may have failed that.
  local confirmedBackup = '%s and %s == 3 unless %s > 0' % [q.newestBackup, q.max('backup_verification_level'), q.max('backup_quarantined')];
  local lastComparison = '%s > 0' % q.max('hashkv_last_success_timestamp_seconds');
  local consistency = [
    q.when('%s > 0 or %s' % [q.max('hashkv_mismatched_members'), finding('EtcdHashMismatch|EtcdRevisionDivergence|EtcdAlarmCorrupt')], 0),
    q.when(lastComparison, 1),
    q.when(confirmedBackup, 2),
  ];
  local failures = 'rate(%s[$__rate_interval]) > 0' % q.of('rpc_failures_total');
  local archived = q.of('archive_following') + ' == 1';
  local level(name) = q.max('finding', 'member_id, level, alert', 'level="%s"' % name);
  local findings = '2 * %s or %s or 0 * %s' % [level('critical'), level('warning'), level('unknown')];
  local yesNo = [[0, 'no', 'transparent'], [1, 'yes', 'green']];
  local bad = p.thresholds([[1, 'red']]);
  // The value is the failure tolerance, which gives the colour; the label `text` is shown. A cluster of one
  // or two voters can never survive a failure, so it counts as tolerant while all of them answer.
  local reachable = q.max('cluster_voters_working');
  local voters = |||
    label_join(
      (%(tolerated)s and %(listed)s > 2 or 0 * (%(listed)s > 2) or 2 * (%(reachable)s - %(listed)s) + 1)
      * ignoring (reachable) group_left (reachable) count_values without () ("reachable", %(reachable)s)
      * ignoring (reachable, voters) group_left (voters) count_values without () ("voters", %(listed)s),
      "text", " of ", "reachable", "voters"
    )
  ||| % { tolerated: q.tolerated, reachable: reachable, listed: q.voters };

  b.board(
    c,
    'cluster',
    'etcd-warden / Cluster',
    'Members, leadership, replication, storage and latency for one etcd cluster.',
    [
      b.variable(
        'cluster',
        'Cluster',
        'etcdwarden_up{%s}' % q.scrape,
        'etcd_cluster',
        multi=false
      ),
      native.variable,
    ],
    [
      b.annotation(
        'Leader change',
        'the Raft term increased',
        'changes(max without (member_id) (%s)[1m:15s]) > 0' % q.of('member_raft_term'),
        'New term',
        'purple'
      ),
      b.annotation(
        'Alarm raised',
        'etcd raised an alarm',
        'sum without (member_id) (%s) > 0' % q.of('member_alarm'),
        '{{alarm}}',
        'red'
      ),
      b.annotation(
        'Backup',
        'a backup was completed',
        '%s > 0' % q.changes(q.of('backup_successes_total')),
        'Backup',
        'green',
        enable=false
      ),
    ],
    [
      p.row('Now', [
        p.stat(
          'Alerts firing',
          'Firing alerts for this cluster, except informational ones. The Fleet dashboard lists them.',
          [p.query(q.orZero('count(%s)' % q.firing('etcd_cluster=~"$cluster"')))],
          thresholds=p.thresholds([[1, 'orange']])
        ),
        p.stat(
          'Healthy members',
          'Voting members that can serve reads. Orange: one more failure loses quorum, or some members cannot be checked. Red: quorum is lost.',
          [p.query(voters, '{{text}}')],
          thresholds=p.thresholds([[0, 'orange'], [1, 'green']], 'red'),
          text='name'
        ),
        p.stat(
          'Quorum read',
          'Whether a linearizable read succeeded, which confirms quorum.',
          [p.query(q.max('cluster_quorum_read_success'))],
          mappings=p.mappings([[0, 'failed', 'red'], [1, 'ok', 'green']]),
          color='background',
          empty='unreachable'
        ),
        p.stat(
          'Alarms',
          'Members with a NOSPACE or CORRUPT alarm. The cluster rejects writes until it is disarmed.',
          [p.query(q.orZero('sum(%s)' % q.max('member_alarm', 'alarm')))],
          thresholds=bad
        ),
        p.stat(
          'Quota used',
          'Quota usage of the fullest member. The cluster rejects writes at 100%.',
          [p.query(q.quotaShare)],
          unit='percentunit',
          decimals=0,
          thresholds=quotaSteps,
          empty='quota unknown'
        ),
        p.stat(
          'Time until full',
          'Time until the quota is reached, if the data continues to grow as in the last %s. There is no forecast below %d%% of the quota, or without a few hours of history.'
          % [c.quota.projectedWindow, 100 * c.quota.projectedFrom],
          [p.query(std.join('\nor ', untilFull))],
          unit='s',
          decimals=0,
          thresholds=p.thresholds([[duration.seconds(c.quota.projectedAhead), 'orange'], [7 * 86400, 'green']], 'red'),
          mappings=p.mappings([[-1, 'full', 'red'], [-2, 'filling fast', 'orange'], [-3, 'ample space', 'green'], [-4, 'no growth', 'green'], [-5, 'too early to tell', 'gray']]),
          empty='quota unknown'
        ),
        p.stat(
          'Backup age',
          'Age of the newest backup.',
          [p.query(q.backupAge)],
          unit='s',
          decimals=0,
          empty='no backup'
        ),
        p.stat(
          'Backup status',
          'A backup is overdue if it is older than the objective or the schedule allows (%s without either).' % c.backup.maxAge,
          [p.query('%s or (%s == 0) + 2' % [q.backupOverdue(duration.seconds(c.backup.maxAge)), q.newestBackup])],
          mappings=p.mappings([[0, 'on time', 'green'], [1, 'overdue', 'red'], [2, 'missing', 'red']]),
          color='background',
          empty='unknown'
        ),
        p.problems(
          'Incidents',
          'When each alert fired. The status page has the evidence for recent incidents.',
          'max without () (%s)' % q.firing('etcd_cluster=~"$cluster"'),
          '{{alertname}} {{member}} {{severity}}',
          [[1, 'firing', 'orange']],
          'no alert',
          q.of('up'),
          height=5
        ),
        p.problems(
          'Findings',
          'Diagnosed problems by member and cause. See the status page for details.',
          findings,
          '{{member}} {{cause}} {{peer}}',
          [[0, 'not checked', 'blue'], [1, 'warning', 'orange'], [2, 'critical', 'red']],
          'no finding',
          q.of('up'),
          width=12
        ),
        p.lines(
          'Disk latency',
          'Mean latency of WAL fsyncs and backend commits, which should stay below 10 ms and 25 ms. A gap means that the disk is hung or the cluster is idle.',
          [
            p.query(q.member('member_wal_fsync_seconds'), q.memberLegend + ' fsync'),
            p.query(q.member('member_backend_commit_seconds'), q.memberLegend + ' commit'),
            p.fallback(
              '%s or %s' % [q.of('member_wal_fsync_seconds'), q.of('member_backend_commit_seconds')],
              'no syncs',
              q.of('cluster_member_metrics_complete') + ' == 1'
            ),
          ],
          unit='s',
          width=12,
          height=7,
          softMax=0.01,
          empty='no member metrics'
        ),
      ]),
      p.row('Members', [
        p.table(
          'Members',
          'Current state of each member. Unreachable members show only their name. Maintenance: time left in the window.',
          [
            p.now(q.withInfo(q.max('member_up'), 'member, etcd_endpoint, version')),
            p.now(q.max('member_working')),
            p.now(q.max('member_is_leader')),
            p.now(q.max('member_listed_as_learner')),
            p.now(q.max('member_alarm', 'alarm')),
            p.now(used),
            p.now(q.max('member_db_bytes')),
            p.now(q.lag),
            p.now(q.max('member_revision')),
            p.now('%s and %s' % [q.maintenance, q.max('member_up')]),
          ],
          'member_id',
          [
            { field: 'member', name: 'Name', unit: 'string' },
            { field: 'Value #B', name: 'Healthy', mappings: [[0, 'no', 'red'], [1, 'yes', 'transparent']], thresholds: p.thresholds([[1, 'transparent']], 'red') },
            { field: 'Value #J', name: 'Maintenance', unit: 's', decimals: 0, thresholds: p.thresholds([[1, 'blue']], 'transparent') },
            { field: 'Value #C', name: 'Leader', mappings: yesNo },
            { field: 'Value #D', name: 'Learner', mappings: yesNo },
            { field: 'Value #E', name: 'Alarms', thresholds: p.thresholds([[1, 'red']], 'transparent') },
            { field: 'Value #F', name: 'Quota used', unit: 'percentunit', decimals: 0, thresholds: p.thresholds([[c.quota.high, 'orange'], [c.quota.critical, 'red']], 'transparent') },
            { field: 'Value #G', name: 'Database', unit: 'bytes' },
            { field: 'Value #H', name: 'Lag', unit: 'none', thresholds: p.thresholds([[c.lag.entries, 'orange']], 'transparent') },
            { field: 'Value #I', name: 'Revision', unit: 'none' },
            { field: 'version', name: 'Version', unit: 'string' },
            { field: 'etcd_endpoint', name: 'Endpoint', unit: 'string', width: 260 },
            { field: 'member_id', name: 'Member ID', unit: 'string', width: 160 },
          ],
          height=6
        ),
        p.timeline(
          'State',
          'Whether each member responded and served a read.',
          [p.query(q.named('(0 * %s + 3 or %s + %s)' % [q.maintenance, q.max('member_up'), q.max('member_working')]), q.memberLegend)],
          [[0, 'unreachable', 'red'], [1, 'unhealthy', 'orange'], [2, 'works', 'green'], [3, 'maintenance', 'blue']],
          width=8
        ),
        p.timeline(
          'Leader',
          'The leader over time. A gap across all members means there was no leader.',
          [member('member_is_leader')],
          [[0, ' ', 'transparent'], [1, 'leads', 'blue']],
          width=8
        ),
        p.problems(
          'Alarm history',
          'NOSPACE blocks writes until space is reclaimed and the alarm is disarmed. CORRUPT means that members have inconsistent data.',
          '(%s) > 0' % q.named(q.max('member_alarm'), ['alarm']),
          '{{alarm}} {{member}}',
          [[1, 'raised', 'red']],
          'no alarm',
          q.of('member_alarm'),
          width=8
        ),
      ]),
      p.row('Replication', [
        p.lines(
          'Apply lag',
          'Raft entries not yet applied. A small lag is normal under load, because members are sampled milliseconds apart.',
          [p.query(q.named(q.lag), q.memberLegend)],
          decimals=0,
          softMax=c.lag.entries,
          thresholds=p.limits([c.lag.entries]),
          width=12
        ),
        p.lines(
          'Writes per second',
          'Committed raft entries: writes, lease renewals and member changes.',
          [
            p.query(
              'max without (member_id) (deriv(%s[$__rate_interval]))' % q.of('member_raft_index'),
              'entries per second'
            ),
          ],
          width=12
        ),
        p.stat(
          'Member conflicts',
          'Conflicting member lists and cluster IDs. If this stays above 0, a member missed a change or an endpoint belongs to another cluster.',
          [
            p.query('%s + %s - 2' % [
              q.max('cluster_distinct_member_lists'),
              q.max('cluster_distinct_cluster_ids'),
            ]),
          ],
          thresholds=bad,
          width=8
        ),
        p.stat(
          'Data consistency',
          'Result of the last consistency check (hashkv), which compares all keys at one revision. Without that check: whether a quorum of members confirmed the hash of the newest backup.',
          [p.query(std.join('\nor ', consistency))],
          mappings=p.mappings([[0, 'members differ', 'red'], [1, 'members match', 'green'], [2, 'quorum matches', 'green']]),
          color='background',
          width=8,
          empty='not confirmed'
        ),
        p.stat(
          'Last consistency check',
          'Time since the members were compared (hashkv). Without that check: age of the newest backup, if a quorum confirmed its hash.',
          [p.query('time() - (%s or (%s))' % [lastComparison, confirmedBackup])],
          unit='s',
          decimals=0,
          width=8,
          empty='unknown'
        ),
      ]),
      p.row('Space', [
        p.lines(
          'Quota usage',
          'The cluster rejects writes at 100%.',
          [p.query(q.named('(%s)' % used), q.memberLegend)],
          unit='percentunit',
          max=1,
          width=10,
          thresholds=p.limits([c.quota.high, c.quota.critical]),
          empty='quota unknown'
        ),
        p.lines(
          'Database',
          'Total and in-use database size of the largest member. Defragmentation reclaims the difference.',
          [
            p.query('max without (member_id) (%s)' % q.of('member_db_bytes'), 'file'),
            p.query('max without (member_id) (%s)' % q.of('member_db_in_use_bytes'), 'in use'),
            p.query('min without (member_id) (%s)' % q.of('member_quota_bytes'), 'quota'),
          ],
          unit='bytes',
          width=10,
          colors={ quota: 'orange' }
        ),
        p.stat(
          'Days until a certificate expires',
          'Earliest expiry of the server, client and CA certificates. TLS connections fail once a certificate expires. Short-lived certificates count only when they are due for renewal.',
          [
            p.query('min(%s) or %s or %s' % [
              q.certificateDays(c.certificate),
              q.when(q.of('certificate_not_after_timestamp_seconds'), -1),
              q.when('max(%s) == 0' % q.of('endpoint_tls'), -2),
            ]),
          ],
          unit='none',
          decimals=0,
          width=4,
          height=8,
          thresholds=p.thresholds([[c.certificate.criticalDays, 'orange'], [c.certificate.warningDays, 'green']], 'red'),
          mappings=p.mappings([[-1, 'no renewal due', 'green'], [-2, 'no TLS', 'gray']]),
          empty='unknown'
        ),
      ]),
      p.row('Database contents', [
        p.lines(
          'Largest resources',
          'Size in the latest backup, including old revisions. Non-Kubernetes keys appear as other unless listed in backup.named_prefixes.',
          p.queryOr('topk(10, max without () (%s))' % q.of('backup_resource_bytes'), '{{resource}}', 'none recorded', q.newestBackup + ' > 0'),
          unit='bytes',
          empty='no backup'
        ),
        p.lines(
          'Written bytes by resource',
          'Write throughput seen by the archive. Run `etcd-warden keys top` for namespaces and keys.',
          p.queryOr('topk(10, max without () (rate(%s[$__rate_interval])))' % q.of('archive_change_bytes_total'), '{{resource}}', 'none', archived),
          unit='Bps',
          empty='no archive'
        ),
        p.lines(
          'Deletions per second',
          'Deleted keys by resource. `etcd-warden keys history --deleted` groups them into incidents.',
          p.queryOr('topk(10, max without (operation) (rate(%s[$__rate_interval])))' % q.of('archive_changes_total', 'operation="delete"'), '{{resource}}', 'none', archived),
          empty='no archive'
        ),
      ]),
      p.row('Watchers, leases and compaction', [
        p.lines(
          'Watchers',
          'Watchers per member. Continuous growth indicates a client leak.',
          [member('member_watchers')],
          decimals=0,
          softMax=10,
          empty='no member metrics'
        ),
        p.lines(
          'Leases',
          'Leases granted and not revoked since each member started. Continuous growth indicates a client leak.',
          [member('member_leases')],
          decimals=0,
          softMax=10,
          empty='no member metrics'
        ),
        p.lines(
          'Revisions since compaction',
          'Revisions retained by each member. Without compaction, the database grows until it reaches its quota.',
          [p.query(q.named('clamp_min(%s - %s, 0)' % [q.max('member_revision'), q.max('member_compact_revision')]), q.memberLegend)],
          decimals=0,
          empty='no member metrics'
        ),
      ]),
      p.row('Requests from etcd-warden', [
        p.lines(
          'RPC latency',
          'Status RPC latency per member. This call does not read from disk.',
          [p.query(q.probeLatency('status'), q.memberLegend)],
          unit='s'
        ),
        p.lines(
          'Failed RPCs',
          'Failed RPCs by member and reason. unauthenticated and permission_denied mean that etcd is up but rejects the user.',
          [
            p.query('sum without (rpc, etcd_endpoint) (%s)' % q.withEndpointName(failures), '{{member}} {{reason}}'),
            p.fallback(failures, 'none', q.of('up')),
          ],
          unit='ops',
          draw='bars',
          stack=true
        ),
        p.timeline(
          'Endpoints',
          'Whether each endpoint responded before the scrape timeout. An endpoint is shown by its URL until its member is known.',
          [p.query('max without () (%s)' % q.withEndpointName(q.of('endpoint_up')), q.memberLegend)],
          [[0, 'down', 'red'], [1, 'up', 'green']],
          width=8,
          height=8
        ),
      ]),
    ] + native.rows(c)
  )
