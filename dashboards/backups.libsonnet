// Is there something to restore from, how old is it, how far is it proven, where are its copies, and would
// a restore work?
local duration = import '../alerts/duration.libsonnet';
local q = import 'queries.libsonnet';

function(c, b, p)
  local newest = q.perCluster('backup_last_success_timestamp_seconds');
  local age = 'time() - (%s > 0)' % newest;
  local maxAge = duration.seconds(c.backup.maxAge);
  local share = q.backupShare(maxAge);
  local destination(metric) = 'max by (etcd_cluster, destination) (%s)' % q.of(metric);
  local increase(metric, labels, matchers='') =
    'sum by (%s) (increase(%s[5m])) > 0' % [labels, q.of(metric, matchers)];
  local drill = q.minPerCluster('drill_last_result');
  local restoreShare = '%s / (%s > 0)' % [q.perCluster('drill_last_duration_seconds'), q.perCluster('drill_objective_seconds')];
  local behind = '%s - on (etcd_cluster) group_right () (%s > 0)' % [newest, destination('backup_copy_last_success_timestamp_seconds')];
  local covered = q.perCluster('archive_covered_timestamp_seconds');
  local archiveBehind = 'clamp_min(time() - (%s > 0), 0)' % covered;
  local archiveCopyBehind = 'clamp_min(time() - (%s > 0), 0)' % destination('archive_copy_covered_timestamp_seconds');
  local bad = p.thresholds([[1, 'red']]);
  local warn = p.thresholds([[1, 'orange']]);
  local quiet(steps) = p.thresholds(steps, 'transparent');
  local ageSteps = [[0.8, 'orange'], [1, 'red']];
  local proofs = [[0, 'bytes', 'orange'], [1, 'pages', 'orange'], [2, 'records', 'transparent'], [3, 'quorum', 'transparent']];

  b.board(
    c,
    'backups',
    'etcd-warden / Backups',
    'Backups of each cluster: age, proof, space, copies away from the machine, the alerts that ask for them, and restore drills.',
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
        'sum by (etcd_cluster, stage) (%s) > 0' % q.changes(q.of('backup_failures_total')),
        '{{etcd_cluster}}: {{stage}}',
        'red'
      ),
    ],
    [
      p.row('Now', [
        p.stat(
          'Alerts firing',
          'Alerts about backups, copies and drills with the severities critical and warning.',
          [p.query('count(ALERTS{alertstate="firing", alertname=~"Etcd(Backup|Restore).+", severity=~"critical|warning"}) or vector(0)')],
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
          'Clusters whose newest backup is older than their objective (%s if none is configured).' % c.backup.maxAge,
          [p.query(q.orZero('count((%s) > 1)' % share))],
          thresholds=bad
        ),
        p.stat(
          'Weakest proof',
          'Proof of the newest backup, for the cluster with the weakest proof. bytes: as sent. pages: every page is whole. records: every record is valid. quorum: a quorum of the voters has the same data.',
          [p.query('min(%s)' % q.minPerCluster('backup_verification_level'))],
          mappings=p.mappings([[0, 'bytes', 'orange'], [1, 'pages', 'orange'], [2, 'records', 'green'], [3, 'quorum', 'green']]),
          thresholds=p.thresholds([[c.backup.level, 'green']], 'orange'),
          empty='no backup'
        ),
        p.stat(
          'Copies failing',
          'Destinations to which the last copy failed. The log of etcd-warden has the reason.',
          [p.query(q.orZero('count(min by (etcd_cluster, destination) (%s) == 0)' % q.of('backup_copy_up')))],
          thresholds=warn
        ),
        p.stat(
          'Failed drills',
          'Clusters whose last restore drill failed. etcd-warden drill --history prints the step and the reason.',
          [p.query(q.orZero('count(%s == 0)' % drill))],
          thresholds=warn
        ),
        p.stat(
          'Not usable',
          'Backups that are damaged or in quarantine. A damaged backup lacks a file. A backup in quarantine was contradicted by the voters or by a drill.',
          [p.query(q.orZero('sum(%s + %s)' % [q.perCluster('backup_damaged'), q.perCluster('backup_quarantined')]))],
          thresholds=warn
        ),
        p.stat(
          'Backups that still fit',
          'Free space in the backup directory, in multiples of the newest backup, for the cluster with the least space.',
          [
            p.query(
              'min(%s / (%s > 0))' % [q.minPerCluster('backup_store_free_bytes'), q.perCluster('backup_last_success_size_bytes')]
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
          'The clusters with the oldest backups are at the top. Of objective: 100% is the age that the newest backup may reach. At risk: revisions that are not in a backup. Restore time: measured by the last drill, as a share of its objective.',
          [
            p.now(share),
            p.now(age),
            p.now(q.perCluster('backup_revisions_at_risk')),
            p.now(q.minPerCluster('backup_verification_level')),
            p.now(drill),
            p.now(restoreShare),
            p.now('clamp_min(%s - time(), 0)' % q.minPerCluster('backup_next_run_timestamp_seconds')),
            p.now(q.perCluster('backup_stored')),
            p.now('time() - (%s > 0)' % q.minPerCluster('backup_oldest_timestamp_seconds')),
            p.now(q.perCluster('backup_last_success_size_bytes')),
            p.now(q.perCluster('backup_stored_bytes')),
            p.now(q.minPerCluster('backup_store_free_bytes')),
            p.now(q.perCluster('backup_pinned')),
          ],
          'etcd_cluster',
          [
            { field: 'etcd_cluster', name: 'Cluster', width: 180 },
            { field: 'Value #A', name: 'Of objective', unit: 'percentunit', decimals: 0, thresholds: quiet(ageSteps) },
            { field: 'Value #B', name: 'Age', unit: 's', decimals: 0 },
            { field: 'Value #C', name: 'At risk' },
            { field: 'Value #D', name: 'Proof', mappings: proofs, thresholds: p.thresholds([[c.backup.level, 'transparent']], 'orange') },
            { field: 'Value #E', name: 'Last drill', mappings: [[0, 'failed', 'orange'], [1, 'ok', 'transparent']], thresholds: p.thresholds([[1, 'transparent']], 'orange') },
            { field: 'Value #F', name: 'Restore time', unit: 'percentunit', decimals: 0, thresholds: quiet(ageSteps) },
            { field: 'Value #G', name: 'Next in', unit: 's', decimals: 0 },
            { field: 'Value #H', name: 'Backups' },
            { field: 'Value #I', name: 'Oldest', unit: 's', decimals: 0 },
            { field: 'Value #J', name: 'Size', unit: 'bytes', decimals: 1 },
            { field: 'Value #K', name: 'Space used', unit: 'bytes', decimals: 1 },
            { field: 'Value #L', name: 'Space free', unit: 'bytes', decimals: 1 },
            { field: 'Value #M', name: 'Pinned' },
          ],
          height=8,
          first='Of objective'
        ),
      ]),
      p.row('Backups', [
        p.lines(
          'Age, share of the objective',
          'Age of the newest backup, for the ten clusters with the oldest backups. The line falls with each backup. Above 100% a backup is overdue.',
          [p.query('topk(10, %s)' % share, '{{etcd_cluster}}')],
          unit='percentunit',
          softMax=1,
          thresholds=p.thresholds([[1, 'red']])
        ),
        p.events(
          'Results',
          'Backups in five minutes by result. Skipped: scheduled backups that will not be made up for, because etcd-warden was down or the previous backup was still waiting.',
          [
            p.query('sum(increase(%s[5m])) > 0' % q.of('backup_successes_total'), 'succeeded'),
            p.query('sum(increase(%s[5m])) > 0' % q.of('backup_failures_total'), 'failed'),
            p.query('sum(increase(%s[5m])) > 0' % q.of('backup_runs_skipped_total'), 'skipped'),
          ],
          colors={ succeeded: 'green', failed: 'red', skipped: 'orange' }
        ),
        p.events(
          'Failures by stage',
          'connect, auth: the cluster could not be reached or refused the user. stream: the transfer ended early. write: the disk of the backup directory. verify: the data was damaged. upload, prune: after the backup.',
          [p.query(increase('backup_failures_total', 'etcd_cluster, stage'), '{{etcd_cluster}} {{stage}}')]
        ),
        p.lines(
          'Duration of the stages, p90',
          'Duration of each stage, for the backups of the last six hours.',
          [
            p.query(
              'histogram_quantile(0.9, sum by (stage, le) (increase(%s[6h]))) > 0' % q.of('backup_stage_duration_seconds_bucket'),
              '{{stage}}'
            ),
          ],
          unit='s',
          empty='no backup in six hours'
        ),
        p.lines(
          'Size of the newest backup',
          'The size follows the database file, which becomes smaller only by a defragmentation.',
          [p.query('topk(10, %s)' % q.perCluster('backup_last_success_size_bytes'), '{{etcd_cluster}}')],
          unit='bytes'
        ),
        p.events(
          'Alerts that asked for a backup',
          'What each alert led to. The decisions capped, rejected and truncated mean that an alert should have led to a backup and did not.',
          [
            p.query(
              'sum by (decision) (increase(etcdwarden_webhook_decisions_total{%s, decision!="heartbeat"}[5m])) > 0' % q.scrape,
              '{{decision}}'
            ),
          ]
        ),
      ]),
      p.row('Copies and restore drills', [
        p.timeline(
          'Destinations that fail',
          'Destinations to which the last copy failed.',
          [
            p.query(
              'min by (etcd_cluster, destination) (%s) == 0' % q.of('backup_copy_up'),
              '{{etcd_cluster}}: {{destination}}'
            ),
          ],
          [[0, 'fails', 'red']],
          width=8,
          height=8,
          empty='no failure'
        ),
        p.lines(
          'Copies are behind by',
          'Time between the newest backup and its newest copy. If the machine is lost, this time is lost as well.',
          [p.query('topk(10, %s)' % behind, '{{etcd_cluster}}: {{destination}}')],
          unit='s',
          min=null,
          empty='no copy'
        ),
        p.timeline(
          'Failed drills over time',
          'Clusters whose last drill failed. A drill starts a real etcd on a restored backup and compares its data with the backup.',
          [p.query(drill + ' == 0', '{{etcd_cluster}}')],
          [[0, 'failed', 'red']],
          width=8,
          height=8,
          empty='no failure'
        ),
        p.stat(
          'Time since the last heartbeat',
          'The alert Watchdog always fires. It proves that alerts travel from Prometheus over Alertmanager to etcd-warden.',
          [p.query('time() - (max(etcdwarden_webhook_last_heartbeat_timestamp_seconds{%s}) > 0)' % q.scrape)],
          unit='s',
          decimals=0,
          width=8,
          thresholds=p.thresholds([[duration.seconds(c.heartbeat), 'red']]),
          empty='no heartbeat'
        ),
        p.stat(
          'Time since the last good drill',
          'For the cluster whose last successful drill is the oldest.',
          [p.query('max(time() - (%s > 0))' % q.perCluster('drill_last_success_timestamp_seconds'))],
          unit='s',
          decimals=0,
          width=8,
          empty='no drill'
        ),
        p.stat(
          'Jobs waiting',
          'Requested backups that have not started.',
          [p.query('sum(etcdwarden_webhook_queue_depth{%s})' % q.scrape)],
          width=8,
          thresholds=p.thresholds([[5, 'orange']])
        ),
      ]),
      p.row('Continuous archive', [
        p.table(
          'Archives',
          'The archives that are the furthest behind are at the top. Behind: a restore would lose the writes of this time. At risk: revisions that are not in the archive. Gaps: times whose moments cannot be restored. Contradicted: parts of the archive that differ from a backup. Holes: missing or damaged files, here or at the worst destination.',
          [
            p.now(archiveBehind),
            p.now(q.minPerCluster('archive_revisions_at_risk')),
            p.now(q.perCluster('archive_gaps')),
            p.now(q.perCluster('archive_quarantined')),
            p.now(q.perCluster('archive_holes')),
            p.now(q.perCluster('archive_copy_holes')),
            p.now(q.perCluster('archive_stored_bytes')),
          ],
          'etcd_cluster',
          [
            { field: 'etcd_cluster', name: 'Cluster', width: 180 },
            { field: 'Value #A', name: 'Behind', unit: 's', decimals: 0, thresholds: quiet([[duration.seconds(c.archive.behind), 'orange']]) },
            { field: 'Value #B', name: 'At risk' },
            { field: 'Value #C', name: 'Gaps' },
            { field: 'Value #D', name: 'Contradicted', thresholds: quiet([[1, 'orange']]) },
            { field: 'Value #E', name: 'Holes', thresholds: quiet([[1, 'orange']]) },
            { field: 'Value #F', name: 'Holes in copies', thresholds: quiet([[1, 'orange']]) },
            { field: 'Value #G', name: 'Size', unit: 'bytes', decimals: 1 },
          ],
          height=8,
          first='Behind'
        ),
        p.lines(
          'Archives are behind by',
          'Time since the newest moment that can be restored, for the ten archives that are the furthest behind. A healthy archive is behind by some seconds. A line with the name of a destination is for a restore from this destination alone; it can be minutes behind while no client writes.',
          [
            p.query('topk(10, %s)' % archiveBehind, '{{etcd_cluster}}'),
            p.query('topk(10, %s)' % archiveCopyBehind, '{{etcd_cluster}}: {{destination}}'),
          ],
          unit='s',
          empty='no archive'
        ),
        p.lines(
          'Size of the archives',
          'Compressed changes in the backup directories, without the backups.',
          [p.query('topk(10, %s)' % q.perCluster('archive_stored_bytes'), '{{etcd_cluster}}')],
          unit='bytes',
          empty='no archive'
        ),
        p.lines(
          'Segments that wait for their copy',
          'A segment has the changes of about ten seconds. If the machine is lost, the waiting segments are lost as well.',
          [p.query('topk(10, %s)' % destination('archive_copy_pending'), '{{etcd_cluster}}: {{destination}}')],
          empty='no archive'
        ),
      ]),
    ]
  )
