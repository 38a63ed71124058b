// Is there something to restore from, how old is it, how far is it proven, where are its copies, and would
// a restore work?
local duration = import '../alerts/duration.libsonnet';
local q = import 'queries.libsonnet';

function(c, b, p)
  local newest = q.newestBackup;
  local overdue = q.backupOverdue(duration.seconds(c.backup.maxAge));
  local drill = q.min('drill_last_result');
  local restoreShare = '%s / (%s > 0)' % [q.max('drill_last_duration_seconds'), q.max('drill_objective_seconds')];
  local behind = '%s - ignoring (destination) group_right () (%s > 0)' % [newest, q.max('backup_copy_last_success_timestamp_seconds')];
  local covered = q.max('archive_covered_timestamp_seconds');
  local archiveBehind = 'clamp_min(time() - (%s > 0), 0)' % covered;
  local archiveCopyBehind = 'clamp_min(time() - (%s > 0), 0)' % q.max('archive_copy_covered_timestamp_seconds');
  local hasDestination = q.of('backup_copy_pending');
  local noDestination = 'count(%s) unless count(%s)' % [newest, hasDestination];
  local noDestinationText = p.mappings([[-1, 'no destination', 'gray']]);
  local neverCopied = q.max('backup_copy_last_success_timestamp_seconds') + ' == 0';
  local failingCopies = 'min without () (%s) == 0' % q.of('backup_copy_up');

  // The first backup usually ends before the first scrape, so the counters never show an increase for it.
  // The timestamps do show it.
  local recent(timestamp) = '(0 * (time() - %s < 300) + 1)' % timestamp;
  local increased(counter) = 'sum without () (increase(%s[5m])) > 0' % q.of(counter);
  local attempted = q.max('backup_last_attempt_timestamp_seconds');
  local succeeded = '%s or %s' % [increased('backup_successes_total'), recent(newest)];
  local failed = '%s or ignoring (stage) (%s and %s > %s unless %s > 0)'
                 % [increased('backup_failures_total'), recent(attempted), attempted, newest, q.max('backup_in_progress')];
  local skipped = increased('backup_runs_skipped_total');
  local meanStage(total) = 'sum without (etcd_cluster) (%s) / sum without (etcd_cluster) (%s)'
                           % [total % q.of('backup_stage_duration_seconds_' + part) for part in ['sum', 'count']];
  local bad = p.thresholds([[1, 'red']]);
  local warn = p.thresholds([[1, 'orange']]);
  local quiet(steps) = p.thresholds(steps, 'transparent');
  local proofs = [[0, 'bytes', 'orange'], [1, 'pages', 'orange'], [2, 'records', 'transparent'], [3, 'quorum', 'transparent']];

  b.board(
    c,
    'backups',
    'etcd-warden / Backups',
    'Backup age, verification, storage, off-site copies and restore drills for each cluster.',
    [b.variable('cluster', 'Cluster', 'etcdwarden_up{%s}' % q.scrape, 'etcd_cluster')],
    [
      b.annotation(
        'Backup',
        'a backup was completed',
        '%s > 0' % q.changes(q.of('backup_successes_total')),
        '{{etcd_cluster}}',
        'green'
      ),
      b.annotation(
        'Failed',
        'a backup failed',
        'sum without () (%s) > 0' % q.changes(q.of('backup_failures_total')),
        '{{etcd_cluster}}: {{stage}}',
        'red'
      ),
    ],
    [
      p.row('Now', [
        p.stat(
          'Alerts firing',
          'Firing alerts for backups, copies and drills, except informational ones.',
          [p.query(q.orZero('count(%s)' % q.firing('alertname=~"Etcd(Backup|Restore).+"')))],
          thresholds=warn
        ),
        p.stat(
          'Without a backup',
          'Clusters with a backup directory that contains no usable backup.',
          [p.query(q.orZero('count(%s == 0)' % newest))],
          thresholds=bad
        ),
        p.stat(
          'Overdue',
          'Clusters whose newest backup is older than their objective or schedule allows (%s without either).' % c.backup.maxAge,
          [p.query(q.orZero('sum(%s)' % overdue))],
          thresholds=bad
        ),
        p.stat(
          'Verification',
          'Lowest verification level among the latest backups. bytes: checksum matches. pages: all pages are intact. records: all records are valid. quorum: hash verified by a quorum.',
          [p.query('min(%s)' % q.min('backup_verification_level'))],
          mappings=p.mappings([[0, 'bytes', 'orange'], [1, 'pages', 'orange'], [2, 'records', 'green'], [3, 'quorum', 'green']]),
          thresholds=p.thresholds([[c.backup.level, 'green']], 'orange'),
          empty='no backup'
        ),
        p.stat(
          'Copies failing',
          'Destinations whose last upload failed. See the etcd-warden log for the cause.',
          [p.query('count(%s) or %s or %s' % [failingCopies, q.when(hasDestination, 0), q.when(noDestination, -1)])],
          mappings=noDestinationText,
          thresholds=warn
        ),
        p.stat(
          'Failed drills',
          'Clusters whose last restore drill failed. etcd-warden drill --history prints the step and the reason.',
          [p.query('sum(1 - %s)' % drill)],
          thresholds=warn,
          empty='no result'
        ),
        p.stat(
          'Unusable',
          'Damaged backups, which are missing a file, and quarantined backups, which failed a hash comparison or a drill.',
          [p.query(q.orZero('sum(%s + %s)' % [q.max('backup_damaged'), q.max('backup_quarantined')]))],
          thresholds=warn
        ),
        p.stat(
          'Backups that still fit',
          'How many more backups fit on disk, for the cluster with the least space.',
          [
            p.query(
              'min(%s / (%s > 0))' % [q.min('backup_store_free_bytes'), q.max('backup_last_success_size_bytes')]
            ),
          ],
          thresholds=p.thresholds([[c.backup.free, 'green']], 'orange'),
          decimals=0,
          empty='no backup'
        ),
      ]),
      p.row('Clusters', [
        p.table(
          'Clusters',
          'Oldest backups first. Overdue: older than the objective or schedule allows. At risk: revisions not yet backed up. Restore time: last drill duration as a percentage of its objective.',
          [
            p.now(overdue),
            p.now(q.backupAge),
            p.now(q.max('backup_revisions_at_risk')),
            p.now(q.min('backup_verification_level')),
            p.now(drill),
            p.now(restoreShare),
            p.now('clamp_min(%s - time(), 0)' % q.min('backup_next_run_timestamp_seconds')),
            p.now(q.max('backup_stored')),
            p.now('time() - (%s > 0)' % q.min('backup_oldest_timestamp_seconds')),
            p.now(q.max('backup_last_success_size_bytes')),
            p.now(q.max('backup_stored_bytes')),
            p.now(q.min('backup_store_free_bytes')),
            p.now(q.max('backup_pinned')),
          ],
          'etcd_cluster',
          [
            { field: 'etcd_cluster', name: 'Cluster', width: 180 },
            { field: 'Value #B', name: 'Age', unit: 's', decimals: 0 },
            { field: 'Value #A', name: 'Overdue', mappings: [[0, 'no', 'transparent'], [1, 'yes', 'red']], thresholds: quiet([[1, 'red']]) },
            { field: 'Value #C', name: 'At risk' },
            { field: 'Value #D', name: 'Verified', mappings: proofs, thresholds: p.thresholds([[c.backup.level, 'transparent']], 'orange') },
            { field: 'Value #E', name: 'Last drill', mappings: [[0, 'failed', 'orange'], [1, 'ok', 'transparent']], thresholds: p.thresholds([[1, 'transparent']], 'orange') },
            { field: 'Value #F', name: 'Restore time', unit: 'percentunit', decimals: 0, thresholds: quiet([[0.8, 'orange'], [1, 'red']]) },
            { field: 'Value #G', name: 'Next in', unit: 's', decimals: 0 },
            { field: 'Value #H', name: 'Backups' },
            { field: 'Value #I', name: 'Oldest', unit: 's', decimals: 0 },
            { field: 'Value #J', name: 'Size', unit: 'bytes', decimals: 1 },
            { field: 'Value #K', name: 'Space used', unit: 'bytes', decimals: 1 },
            { field: 'Value #L', name: 'Space free', unit: 'bytes', decimals: 1 },
            { field: 'Value #M', name: 'Pinned' },
          ],
          height=8,
          first='Age'
        ),
      ]),
      p.row('Backups', [
        p.lines(
          'Backup age',
          'Age of the newest backup (top ten clusters).',
          [p.query('topk(10, %s)' % q.backupAge, '{{etcd_cluster}}')],
          unit='s',
          empty='no backup'
        ),
        p.events(
          'Results',
          'Backups in the preceding five minutes. A run that found no changes counts as a success. A scheduled backup is skipped if etcd-warden was down or the previous one was still queued.',
          [
            p.query('sum(%s)' % succeeded, 'succeeded'),
            p.query('sum(%s)' % failed, 'failed'),
            p.query('sum(%s)' % skipped, 'skipped'),
            p.fallback(std.join(' or ', [succeeded, failed, skipped]), 'idle', newest),
          ],
          colors={ succeeded: 'green', failed: 'red', skipped: 'orange' }
        ),
        p.events(
          'Failures by stage',
          'connect, auth: etcd was unreachable or rejected the user. stream: the transfer was interrupted. write: local disk error. verify: corrupt data. upload, prune: failures after the backup.',
          p.queryOr(failed, '{{etcd_cluster}} {{stage}}', 'none', newest)
        ),
        p.lines(
          'Stage duration',
          'Mean duration of each stage in the last six hours. If Prometheus saw no backup in that time, the mean since etcd-warden started.',
          p.queryOr('%s >= 0 or %s' % [meanStage('increase(%s[6h])'), meanStage('%s')], '{{stage}}', 'no backup since startup', newest),
          unit='s'
        ),
        p.lines(
          'Latest backup size',
          'Backup size follows the database file, which only shrinks after defragmentation.',
          [p.query('topk(10, %s)' % q.max('backup_last_success_size_bytes'), '{{etcd_cluster}}')],
          unit='bytes'
        ),
        p.events(
          'Webhook decisions',
          'Decisions in the preceding five minutes. capped, rejected and truncated mean that an alert failed to trigger a backup.',
          p.queryOr(
            'sum without (etcd_cluster) (increase(etcdwarden_webhook_decisions_total{%s, decision!="heartbeat"}[5m])) > 0' % q.scrape,
            '{{decision}}',
            'none',
            'etcdwarden_exporter_build_info{%s}' % q.scrape
          )
        ),
      ]),
      p.row('Copies and restore drills', [
        p.timeline(
          'Failing destinations',
          'Destinations whose last upload failed.',
          p.queryOr(failingCopies, '{{etcd_cluster}}: {{destination}}', 'no failure', hasDestination, -1)
          + [p.fallback(hasDestination, 'no destination', newest, -2)],
          [[-2, 'not configured', 'gray'], [-1, 'ok', 'green'], [0, 'fails', 'red']],
          width=12
        ),
        p.timeline(
          'Failed drills over time',
          'Clusters whose last drill failed. A drill starts a real etcd on a restored backup and compares its data with the backup.',
          p.queryOr(drill + ' == 0', '{{etcd_cluster}}', 'no failure', drill, -1) + [p.fallback(drill, 'no result', newest, -2)],
          [[-2, 'not tested', 'gray'], [-1, 'ok', 'green'], [0, 'failed', 'red']],
          width=12
        ),
        p.stat(
          'Off-site copy lag',
          'Longest time between the latest backup and the latest copy at a destination. This data is at risk if the host is lost.',
          [p.query('%s or clamp_min(max(%s), 0) or %s' % [q.when(neverCopied, -2), behind, q.when(noDestination, -1)])],
          unit='s',
          decimals=0,
          width=6,
          mappings=noDestinationText + p.mappings([[-2, 'no copy yet', 'orange']]),
          empty='no copy'
        ),
        p.stat(
          'Time since the last heartbeat',
          'The always-firing Watchdog alert confirms delivery from Prometheus through Alertmanager to etcd-warden.',
          [p.query('time() - min(max without () (etcdwarden_webhook_last_heartbeat_timestamp_seconds{%s}) > 0)' % q.scrape)],
          unit='s',
          decimals=0,
          width=6,
          thresholds=p.thresholds([[duration.seconds(c.heartbeat), 'red']]),
          empty='no heartbeat'
        ),
        p.stat(
          'Time since the last good drill',
          'For the cluster whose last successful drill is the oldest.',
          [p.query('max(time() - (%s > 0))' % q.max('drill_last_success_timestamp_seconds'))],
          unit='s',
          decimals=0,
          width=6,
          empty='none yet'
        ),
        p.stat(
          'Jobs waiting',
          'Requested backups that have not started.',
          [p.query('sum(etcdwarden_webhook_queue_depth{%s})' % q.scrape)],
          width=6,
          thresholds=p.thresholds([[5, 'orange']])
        ),
      ]),
      p.row('Continuous archive', [
        p.table(
          'Archives',
          'Highest lag first. Lag: period of writes a restore would lose. At risk: revisions not yet archived. Gaps: unrecoverable periods. Quarantined: parts that differ from a backup. Holes: missing or damaged files, locally or at the worst destination.',
          [
            p.now(archiveBehind),
            p.now(q.min('archive_revisions_at_risk')),
            p.now(q.max('archive_gaps')),
            p.now(q.max('archive_quarantined')),
            p.now(q.max('archive_holes')),
            p.now(q.max('archive_copy_holes', 'destination')),
            p.now(q.max('archive_stored_bytes')),
          ],
          'etcd_cluster',
          [
            { field: 'etcd_cluster', name: 'Cluster', width: 180 },
            { field: 'Value #A', name: 'Lag', unit: 's', decimals: 0, thresholds: quiet([[duration.seconds(c.archive.behind), 'orange']]) },
            { field: 'Value #B', name: 'At risk' },
            { field: 'Value #C', name: 'Gaps' },
            { field: 'Value #D', name: 'Quarantined', thresholds: quiet([[1, 'orange']]) },
            { field: 'Value #E', name: 'Holes', thresholds: quiet([[1, 'orange']]) },
            { field: 'Value #F', name: 'Holes in copies', thresholds: quiet([[1, 'orange']]) },
            { field: 'Value #G', name: 'Size', unit: 'bytes', decimals: 1 },
          ],
          height=8,
          first='Lag'
        ),
        p.lines(
          'Archive lag',
          'Age of the latest recovery point (top ten archives), normally a few seconds. Destination series show off-site recovery points, which can lag by minutes on an idle cluster.',
          [
            p.query('topk(10, %s)' % archiveBehind, '{{etcd_cluster}}'),
            p.query('topk(10, %s)' % archiveCopyBehind, '{{etcd_cluster}}: {{destination}}'),
          ],
          unit='s',
          width=10,
          empty='no archive'
        ),
        p.lines(
          'Archive size',
          'Compressed changes in the backup directories, without the backups.',
          [p.query('topk(10, %s)' % q.max('archive_stored_bytes'), '{{etcd_cluster}}')],
          unit='bytes',
          width=10,
          empty='no archive'
        ),
        p.stat(
          'Segments pending upload',
          'For the destination that is furthest behind. Each segment holds about ten seconds of changes. Pending segments are at risk if the host is lost.',
          [p.query('max(%s) or %s' % [q.of('archive_copy_pending'), q.when(q.of('archive_following'), -1)])],
          width=4,
          height=8,
          thresholds=p.thresholds([[c.archive.pending, 'orange']]),
          mappings=noDestinationText,
          empty='no archive'
        ),
      ]),
    ]
  )
