// One cluster: its members, what they have in common, and where they differ.
local duration = import '../alerts/duration.libsonnet';
local text = import '../alerts/text.libsonnet';
local q = import 'queries.libsonnet';

function(c, b, p)
  local native = (import 'native.libsonnet')(b, p);
  local member(metric, matchers='') = p.query(q.member(metric, matchers), q.memberLegend);
  local behind(newest, own) = q.named(|||
    clamp_min(
      %s
      - on (etcd_cluster) group_right ()
        %s, 0)
  ||| % [q.perCluster(newest), q.perMember(own)]);
  local quotaSteps = p.thresholds([[c.quota.high, 'orange'], [c.quota.critical, 'red']]);
  local used = '%s / (%s > 0)' % [q.perMember('member_db_bytes'), q.perMember('member_quota_bytes')];
  // Seconds until the straight line through the data in use meets the quota.
  local full = |||
    min((%(quota)s - %(inUse)s)
    / (max by (etcd_cluster, member_id) (deriv(%(series)s[%(window)s])) > 0))
  ||| % {
    quota: q.perMember('member_quota_bytes'),
    inUse: q.perMember('member_db_in_use_bytes'),
    series: q.of('member_db_in_use_bytes'),
    window: c.quota.projectedWindow,
  };
  local level(name) = 'max by (member, cause, peer) (%s)' % q.of('finding', 'level="%s"' % name);
  local findings = '2 * %s or %s or 0 * %s' % [level('critical'), level('warning'), level('unknown')];
  local yesNo = [[0, 'no', 'transparent'], [1, 'yes', 'green']];
  local bad = p.thresholds([[1, 'red']]);
  // The value is the failure tolerance, which gives the colour; the label `text` is shown. A cluster of one
  // or two voters can never survive a failure, so it counts as tolerant while all of them answer.
  local reachable = q.perCluster('cluster_voters_working');
  local listed = q.perCluster('cluster_members', 'role="voter"');
  local voters = |||
    label_join(
      (%(tolerated)s and on (etcd_cluster) %(listed)s > 2 or on (etcd_cluster) 2 * (%(reachable)s - %(listed)s) + 1)
      * on (etcd_cluster) group_left (reachable) count_values by (etcd_cluster) ("reachable", %(reachable)s)
      * on (etcd_cluster) group_left (voters) count_values by (etcd_cluster) ("voters", %(listed)s),
      "text", " of ", "reachable", "voters"
    )
  ||| % { tolerated: q.tolerated, reachable: reachable, listed: listed };

  b.board(
    c,
    'cluster',
    'etcd-warden / Cluster',
    'One etcd cluster: members, leadership, replication, space, and how it answers.',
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
        'the raft term rose',
        'changes(max by (etcd_cluster) (%s)[1m:15s]) > 0' % q.of('member_raft_term'),
        'New term',
        'purple'
      ),
      b.annotation(
        'Alarm raised',
        'an alarm of etcd',
        'sum by (alarm) (%s) > 0' % q.of('member_alarm'),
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
          'Alerts of this cluster with the severities critical and warning. The Fleet board lists them.',
          [p.query('count(%s) or vector(0)' % q.firing('etcd_cluster=~"$cluster"'))],
          thresholds=p.thresholds([[1, 'orange']])
        ),
        p.stat(
          'Voters working',
          'Voters through which a read succeeds, of all voters in the member list. Orange: the next failure ends all writes. Red: the quorum is lost.',
          [p.query(voters, '{{text}}')],
          thresholds=p.thresholds([[0, 'orange'], [1, 'green']], 'red'),
          text='name'
        ),
        p.stat(
          'Quorum read',
          'Whether a linearizable read succeeded, which proves that the quorum works.',
          [p.query(q.perCluster('cluster_quorum_read_success'))],
          mappings=p.mappings([[0, 'failed', 'red'], [1, 'ok', 'green']]),
          color='background',
          empty='no voter answers'
        ),
        p.stat(
          'Alarms',
          'Members for which the alarm NOSPACE or CORRUPT is raised. The cluster refuses writes until the alarm is disarmed.',
          [p.query(q.orZero('sum(%s)' % q.perMember('member_alarm')))],
          thresholds=bad
        ),
        p.stat(
          'Quota used',
          'The share of the database quota that the fullest member uses. At 100% the cluster refuses writes.',
          [p.query(q.quotaShare)],
          unit='percentunit',
          decimals=0,
          thresholds=quotaSteps,
          empty='quota unknown'
        ),
        p.stat(
          'Quota is reached in',
          'Time until the quota is reached, if the data continues to grow as in the last %s. The estimate needs a few hours of history.' % c.quota.projectedWindow,
          [p.query(text.content(full))],
          unit='s',
          decimals=0,
          thresholds=p.thresholds([[duration.seconds(c.quota.projectedAhead), 'orange'], [7 * 86400, 'green']], 'red'),
          empty='no growth'
        ),
        p.stat(
          'Backup age',
          'Age of the newest backup as a share of the objective (%s if none is configured). Above 100%% the backup is overdue.' % c.backup.maxAge,
          [p.query(q.backupShare(duration.seconds(c.backup.maxAge)))],
          unit='percentunit',
          decimals=0,
          thresholds=p.thresholds([[0.8, 'orange'], [1, 'red']]),
          empty='no backup'
        ),
        p.stat(
          'Disagreement',
          'Additional member lists and cluster ids among the members. Above 0 for several minutes: a member missed a change, or an endpoint belongs to another cluster.',
          [
            p.query('%s + %s - 2' % [
              q.perCluster('cluster_distinct_member_lists'),
              q.perCluster('cluster_distinct_cluster_ids'),
            ]),
          ],
          thresholds=bad
        ),
        p.table(
          'Incidents',
          'The last incidents, as the status page of etcd-warden lists them. An incident without an end continues.',
          [
            p.now('max by (incident, began, severity, summary) (%s)' % q.of('incident_began_timestamp_seconds')),
            p.now('max by (incident) (%s - on (job, instance, etcd_cluster, incident) %s)' % [
              q.of('incident_ended_timestamp_seconds'),
              q.of('incident_began_timestamp_seconds'),
            ]),
          ],
          'incident',
          [
            { field: 'began', name: 'Began (UTC)', unit: 'string', width: 180 },
            { field: 'Value #B', name: 'Ended after', unit: 's', decimals: 0, width: 120 },
            { field: 'severity', name: 'Severity', unit: 'string', width: 100 },
            { field: 'summary', name: 'What happened', unit: 'string' },
          ],
          height=5,
          first='Began (UTC)'
        ),
        p.timeline(
          'Findings',
          'What the diagnosis has found, by member and cause. The status page of etcd-warden has the evidence.',
          [p.query(findings, '{{member}} {{cause}} {{peer}}')],
          [[0, 'not checked', 'blue'], [1, 'warning', 'orange'], [2, 'critical', 'red']],
          width=14,
          empty='no finding'
        ),
        p.lines(
          'Sync of the disks',
          'Mean time that the write-ahead log of each member needs to reach the disk. Below 10 ms is good. The line of a member ends if its disk hangs, or if the cluster gets no writes.',
          [member('member_wal_fsync_seconds')],
          unit='s',
          width=10,
          height=7,
          softMax=0.01,
          empty='no writes, or no metrics page'
        ),
      ]),
      p.row('Members', [
        p.table(
          'Members',
          'Every member of the member list and its present state. A member that does not answer keeps its name and has no other values.',
          [
            p.now('topk by (member_id) (1, max by (member_id, member, etcd_endpoint, version) (last_over_time(%s[1d])))' % q.of('member_info')),
            p.now('max by (member_id) (%s)' % q.of('member_working')),
            p.now('max by (member_id) (%s)' % q.of('member_is_leader')),
            p.now('max by (member_id) (%s)' % q.of('member_listed_as_learner')),
            p.now('sum by (member_id) (%s)' % q.perMember('member_alarm')),
            p.now('max by (member_id) (%s / (%s > 0))' % [q.perMember('member_db_bytes'), q.perMember('member_quota_bytes')]),
            p.now('max by (member_id) (%s)' % q.of('member_db_bytes')),
            p.now('max by (member_id) (%s)' % behind('member_raft_index', 'member_raft_applied_index')),
            p.now('max by (member_id) (%s)' % q.of('member_revision')),
          ],
          'member_id',
          [
            { field: 'member', name: 'Name', unit: 'string' },
            { field: 'Value #B', name: 'Works', mappings: [[0, 'no', 'red'], [1, 'yes', 'transparent']], thresholds: p.thresholds([[1, 'transparent']], 'red') },
            { field: 'Value #C', name: 'Leader', mappings: yesNo },
            { field: 'Value #D', name: 'Learner', mappings: yesNo },
            { field: 'Value #E', name: 'Alarms', thresholds: p.thresholds([[1, 'red']], 'transparent') },
            { field: 'Value #F', name: 'Quota used', unit: 'percentunit', decimals: 0, thresholds: p.thresholds([[c.quota.high, 'orange'], [c.quota.critical, 'red']], 'transparent') },
            { field: 'Value #G', name: 'Database', unit: 'bytes' },
            { field: 'Value #H', name: 'Lag', unit: 'none', thresholds: p.thresholds([[c.lag.entries, 'orange']], 'transparent') },
            { field: 'Value #I', name: 'Revision', unit: 'none' },
            { field: 'version', name: 'Version', unit: 'string' },
            { field: 'etcd_endpoint', name: 'Endpoint', unit: 'string', width: 260 },
            { field: 'member_id', name: 'Member id', unit: 'string', width: 160 },
          ],
          height=6
        ),
        p.timeline(
          'State',
          'Whether each listed member answered, and whether a read went through it.',
          [p.query(q.named('(%s + %s)' % [q.perMember('member_up'), q.perMember('member_working')]), q.memberLegend)],
          [[0, 'no answer', 'red'], [1, 'does not work', 'orange'], [2, 'works', 'green']],
          width=8
        ),
        p.timeline(
          'Leader',
          'Which member was the leader. A gap in all lines means that the cluster had no leader.',
          [member('member_is_leader')],
          [[0, ' ', 'transparent'], [1, 'leads', 'blue']],
          width=8
        ),
        p.timeline(
          'Alarms',
          'Raised alarms. NOSPACE stops writes until there is space and the alarm is disarmed. CORRUPT means that members hold different data.',
          [p.query('(%s) > 0' % q.named('max by (etcd_cluster, alarm, member_id) (%s)' % q.of('member_alarm')), '{{alarm}} {{member}}')],
          [[1, 'raised', 'red']],
          width=8,
          empty='no alarm'
        ),
      ]),
      p.row('Replication', [
        p.lines(
          'Behind the newest entry',
          'Raft entries that each member must still apply. A few are normal under load, because the members are asked some milliseconds apart.',
          [p.query(behind('member_raft_index', 'member_raft_applied_index'), q.memberLegend)],
          decimals=0,
          softMax=c.lag.entries,
          thresholds=p.thresholds([[c.lag.entries, 'orange']])
        ),
        p.lines(
          'Writes per second',
          'Committed raft entries: writes, lease renewals and member changes.',
          [
            p.query(
              'max by (etcd_cluster) (deriv(%s[$__rate_interval]))' % q.of('member_raft_index'),
              'entries per second'
            ),
          ]
        ),
        p.stat(
          'Members with other data',
          'Members that differed in the last consistency check, which compares all keys at one revision.',
          [p.query(q.perCluster('hashkv_mismatched_members'))],
          thresholds=bad,
          width=4,
          height=8,
          empty='no consistency check'
        ),
        p.stat(
          'Last consistency check',
          'Time since the members were compared.',
          [p.query('time() - (%s > 0)' % q.perCluster('hashkv_last_success_timestamp_seconds'))],
          unit='s',
          decimals=0,
          width=4,
          height=8,
          empty='no consistency check'
        ),
      ]),
      p.row('Space', [
        p.lines(
          'Share of the quota',
          'At 100% the cluster refuses writes.',
          [p.query(q.named('(%s)' % used), q.memberLegend)],
          unit='percentunit',
          max=1,
          thresholds=quotaSteps,
          empty='quota unknown'
        ),
        p.lines(
          'Database',
          'The size of the database file and the part of it that holds data, for the largest member. A defragmentation frees the difference.',
          [
            p.query('max by (etcd_cluster) (%s)' % q.of('member_db_bytes'), 'file'),
            p.query('max by (etcd_cluster) (%s)' % q.of('member_db_in_use_bytes'), 'in use'),
            p.query('min by (etcd_cluster) (%s)' % q.of('member_quota_bytes'), 'quota'),
          ],
          unit='bytes',
          colors={ quota: 'red' }
        ),
        p.lines(
          'Days until a certificate expires',
          'The first certificate of each kind to expire. With an expired certificate, members and clients refuse each other.',
          [
            p.query(
              '(min by (use) (%s) - time()) / 86400' % q.of('certificate_not_after_timestamp_seconds'),
              '{{use}}'
            ),
          ],
          unit='none',
          decimals=0,
          thresholds=p.thresholds([[c.certificate.criticalDays, 'orange'], [c.certificate.warningDays, 'green']], 'red'),
          empty='no TLS'
        ),
      ]),
      p.row('What fills the database', [
        p.lines(
          'Largest resources',
          'Keys and values in the newest backup, with old values. Keys that are not of Kubernetes count as other, unless backup.named_prefixes names them.',
          [p.query('topk(10, max by (resource) (%s))' % q.of('backup_resource_bytes'), '{{resource}}')],
          unit='bytes',
          empty='no backup'
        ),
        p.lines(
          'Written bytes by resource',
          'Changes that the continuous archive receives. `etcd-warden keys top` names the namespaces and the keys.',
          [p.query('topk(10, max by (resource) (rate(%s[$__rate_interval])))' % q.of('archive_change_bytes_total'), '{{resource}}')],
          unit='Bps',
          empty='no archive'
        ),
        p.lines(
          'Deletions per second',
          'Deleted keys by resource. `etcd-warden keys history --deleted` groups them into incidents.',
          [p.query('topk(10, max by (resource) (rate(%s[$__rate_interval])))' % q.of('archive_changes_total', 'operation="delete"'), '{{resource}}')],
          empty='no archive'
        ),
      ]),
      p.row('Watchers, leases and compaction', [
        p.lines(
          'Watchers',
          'Watchers at each member. A number that only grows means that a client leaks them.',
          [member('member_watchers')],
          decimals=0,
          softMax=10,
          empty='no metrics page'
        ),
        p.lines(
          'Leases',
          'Leases that each member has granted and not revoked since its start. A number that only grows means that a client leaks them.',
          [member('member_leases')],
          decimals=0,
          softMax=10,
          empty='no metrics page'
        ),
        p.lines(
          'Revisions since the compaction',
          'The history that each member keeps. Each compaction makes the line drop. Without compactions, the database grows until it is full.',
          [p.query(q.named('clamp_min(%s - %s, 0)' % [q.perMember('member_revision'), q.perMember('member_compact_revision')]), q.memberLegend)],
          decimals=0,
          empty='no metrics page'
        ),
      ]),
      p.row('Answers to etcd-warden', [
        p.lines(
          'Duration of calls',
          'Time that each endpoint needed to answer Status, which reads nothing from the disk.',
          [
            p.query(
              'max by (etcd_endpoint) (%s)' % q.of('endpoint_rpc_duration_seconds', 'rpc="status"'),
              '{{etcd_endpoint}}'
            ),
          ],
          unit='s'
        ),
        p.lines(
          'Failed calls',
          'Failed calls by endpoint and reason. The reasons unauthenticated and permission_denied mean that the server is up and refuses the user.',
          [
            p.query(
              'sum by (etcd_endpoint, reason) (rate(%s[$__rate_interval])) > 0' % q.of('rpc_failures_total'),
              '{{etcd_endpoint}} {{reason}}'
            ),
          ],
          unit='ops',
          draw='bars',
          stack=true,
          empty='none'
        ),
        p.timeline(
          'Endpoints',
          'Whether each endpoint answered within the scrape.',
          [p.query('max by (etcd_endpoint) (%s)' % q.of('endpoint_up'), '{{etcd_endpoint}}')],
          [[0, 'down', 'red'], [1, 'up', 'green']],
          width=8,
          height=8
        ),
      ]),
    ] + native.rows(c)
  )
