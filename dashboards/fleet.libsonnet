// All clusters at once: is everything all right, and if not, where?
local duration = import '../alerts/duration.libsonnet';
local q = import 'queries.libsonnet';

function(c, b, p)
  local overdue = q.backupOverdue(duration.seconds(c.backup.maxAge));
  // One row for each cluster, also while two members hold themselves to be its leader.
  local leader = 'topk without (member) (1, max without (member_id) (%s == 1))' % q.member('member_is_leader');
  // The version of most members: during an upgrade there are two.
  local version = 'topk without (version) (1, count without (member_id) (%s))' % q.withInfo(q.max('member_up'), 'version');
  // Rules and overrides add arbitrary labels to alerts, so only the known labels can match them.
  local firing = '0 * %(up)s + on (etcd_cluster) group_left () %(alerts)s or 0 * %(up)s or on (etcd_cluster) %(alerts)s' % {
    up: q.max('up'),
    alerts: 'count by (etcd_cluster) (%s)' % q.firing('etcd_cluster=~"$cluster"'),
  };
  // A cluster of one or two voters can never survive a failure: only larger ones are judged.
  local tolerance = '%s and %s > 2' % [q.tolerated, q.voters];
  local count(expr) = q.orZero('count(%s)' % expr);
  local bad = p.thresholds([[1, 'red']]);
  local warn = p.thresholds([[1, 'orange']]);
  local quotaSteps = p.thresholds([[c.quota.high, 'orange'], [c.quota.critical, 'red']]);
  // In the table only what is wrong has a colour.
  local quiet(steps) = p.thresholds(steps, 'transparent');

  local columns = [
    { field: 'etcd_cluster', name: 'Cluster', links: b.clusterLink(c), width: 180 },
    { field: 'Value #B', name: 'Firing', thresholds: quiet([[1, 'orange']]) },
    { field: 'Value #C', name: 'Tolerance', thresholds: p.thresholds([[0, 'orange'], [1, 'transparent']], 'red') },
    { field: 'Value #K', name: 'Maintenance', unit: 's', decimals: 0, thresholds: quiet([[1, 'blue']]) },
    { field: 'Value #D', name: 'Alarms', thresholds: quiet([[1, 'red']]) },
    { field: 'Value #E', name: 'Quota used', unit: 'percentunit', decimals: 0, thresholds: quiet([[c.quota.high, 'orange'], [c.quota.critical, 'red']]) },
    { field: 'Value #F', name: 'Backup age', unit: 's', decimals: 0 },
    { field: 'Value #L', name: 'Overdue', mappings: [[0, 'no', 'transparent'], [1, 'yes', 'red']], thresholds: quiet([[1, 'red']]) },
    {
      field: 'Value #G',
      name: 'Last drill',
      thresholds: p.thresholds([[1, 'transparent']], 'orange'),
      mappings: [[0, 'failed', 'orange'], [1, 'ok', 'transparent']],
    },
    {
      field: 'Value #H',
      name: 'Cert. days',
      unit: 'none',
      decimals: 0,
      thresholds: p.thresholds([[c.certificate.criticalDays, 'orange'], [c.certificate.warningDays, 'transparent']], 'red'),
    },
    { field: 'Value #I', name: 'Lag', thresholds: quiet([[c.lag.entries, 'orange']]) },
    { field: 'member', name: 'Leader', unit: 'string' },
    { field: 'version', name: 'Version', unit: 'string' },
  ];

  b.board(
    c,
    'fleet',
    'etcd-warden / Fleet',
    'Health and alerts for all monitored etcd clusters.',
    [b.variable('cluster', 'Cluster', 'etcdwarden_up{%s}' % q.scrape, 'etcd_cluster')],
    [
      b.annotation(
        'Alarm raised',
        'etcd raised an alarm',
        'sum without (member_id) (%s) > 0' % q.of('member_alarm'),
        '{{alarm}} in {{etcd_cluster}}',
        'red'
      ),
    ],
    [
      p.row('Now', [
        p.stat(
          'Alerts firing',
          'Firing alerts, except informational ones. See the tables below for details.',
          [p.query(count(q.firing()))],
          thresholds=warn
        ),
        p.stat(
          'Unreachable',
          'Clusters with no reachable endpoint. If every cluster is affected, check connectivity from etcd-warden first.',
          [p.query(count('%s == 0' % q.max('up')))],
          thresholds=bad
        ),
        p.stat(
          'Without quorum',
          'Clusters rejecting writes because too few voting members respond or a linearizable read failed.',
          [
            p.query(
              count('(%s < 0 unless %s == 1) or %s == 0' % [
                q.tolerated,
                q.max('cluster_quorum_read_success'),
                q.max('cluster_quorum_read_success'),
              ])
            ),
          ],
          thresholds=bad
        ),
        p.stat(
          'No fault tolerance',
          'Clusters with at least three voting members that would lose quorum after one more failure.',
          [p.query(count('(%s) <= 0' % tolerance))],
          thresholds=warn
        ),
        p.stat(
          'Alarms',
          'Members with a NOSPACE or CORRUPT alarm. Their clusters reject writes.',
          [p.query(q.orZero('sum(%s)' % q.max('member_alarm', 'alarm')))],
          thresholds=bad
        ),
        p.stat(
          'Highest quota usage',
          'Highest database quota usage. A cluster rejects writes at 100%.',
          [p.query('max(%s)' % q.quotaShare)],
          unit='percentunit',
          decimals=0,
          thresholds=quotaSteps,
          empty='quota unknown'
        ),
        p.stat(
          'Backups overdue',
          'Clusters that have no backup, or whose newest backup is older than their objective or schedule allows (%s without either).' % c.backup.maxAge,
          [p.query(count('(%s) == 1 or %s == 0' % [overdue, q.newestBackup]))],
          thresholds=bad
        ),
        p.stat(
          'Monitored clusters',
          'Number of configured clusters.',
          [p.query('count(%s)' % q.max('up'))]
        ),
      ]),
      p.row('Clusters', [
        p.table(
          'Clusters',
          'Clusters with firing alerts come first. Tolerance: member failures the cluster can survive. Maintenance: time left in the window. Overdue: the newest backup is older than the objective or schedule allows. Lag: Raft entries pending on the slowest member. Click a cluster for details.',
          [
            p.now(version),
            p.now(firing),
            p.now(q.tolerated),
            p.now('sum without (member_id) (%s)' % q.max('member_alarm', 'alarm')),
            p.now(q.quotaShare),
            p.now(q.backupAge),
            p.now(q.min('drill_last_result')),
            p.now(q.certificateDays(c.certificate)),
            p.now('max without (member_id) (%s)' % q.lag),
            p.now(leader),
            p.now('max without (member_id) %s' % q.maintenance),
            p.now(overdue),
          ],
          'etcd_cluster',
          columns,
          height=8,
          first='Firing'
        ),
        p.alerts(
          'Alerts',
          'Firing and pending etcd-warden alerts. Each has a runbook.',
          '{alertname=~"Etcd.+"}',
          width=24,
          height=7,
          runbooks=c.runbookURLPattern
        ),
      ]),
      p.row('Over time', [
        p.lines(
          'Quota usage',
          'Quota usage of the fullest member (top ten clusters). A cluster rejects writes at 100%.',
          [p.query('topk(10, %s)' % q.quotaShare, '{{etcd_cluster}}')],
          unit='percentunit',
          width=12,
          max=1,
          thresholds=p.limits([c.quota.high, c.quota.critical]),
          empty='quota unknown'
        ),
        p.lines(
          'Backup age',
          'Age of the newest backup (top ten clusters).',
          [p.query('topk(10, %s)' % q.backupAge, '{{etcd_cluster}}')],
          unit='s',
          width=12,
          empty='no backup'
        ),
        p.events(
          'Elections',
          'New Raft terms in the preceding five minutes (top ten clusters). Frequent elections indicate slow disks, network problems or CPU starvation.',
          p.queryOr('topk(10, max without (member_id) (changes(%s[5m])) > 0)' % q.of('member_raft_term'), '{{etcd_cluster}}', 'none', q.of('member_raft_term')),
          width=12
        ),
        p.lines(
          'Fault tolerance',
          'Member failures that each cluster can survive (lowest ten clusters). A negative value means quorum is lost.',
          [p.query('bottomk(10, %s)' % q.tolerated, '{{etcd_cluster}}')],
          width=12,
          min=null,
          decimals=0
        ),
      ]),
    ]
  )
