// Alerts about backups and their copies.
function(c, w)
  local cluster(metric) = w.max('cluster', 'etcdwarden_' + metric);
  local newest = cluster('backup_last_success_timestamp_seconds');
  // The configured objective, or the default.
  local objective = '(%s or 0 * %s + %d)' % [
    cluster('backup_objective_seconds'),
    newest,
    w.seconds(c.backup.maxAge),
  ];
  local destination = w.cluster + ', destination';
  local copied = 'max by (%s) (etcdwarden_backup_copy_last_success_timestamp_seconds)' % destination;
  local pending = 'max by (%s) (etcdwarden_backup_copy_pending)' % destination;

  {
    EtcdBackupMissing: {
      group: 'backups',
      severity: 'warning',
      'for': '15m',
      backup: true,
      expr: '%s == 0' % newest,
      summary: '%s has no backup' % w.clusterName,
      description: |||
        There is no backup to restore from. Run `etcd-warden backup take`.
      |||,
    },

    EtcdBackupLost: {
      group: 'backups',
      severity: 'critical',
      'for': '5m',
      backup: true,
      expr: |||
        %s == 0
        and on (%s) %s > 0
      ||| % [
        newest,
        w.cluster,
        w.max('cluster', 'max_over_time(etcdwarden_backup_last_success_timestamp_seconds[%s])' % w.window('1d')),
      ],
      summary: 'all backups of %s are gone' % w.clusterName,
      description: |||
        Backups existed within the last day, but none are usable now. They were deleted or
        quarantined, or their file system is not mounted.
      |||,
    },

    EtcdBackupUnknown: {
      group: 'backups',
      severity: 'critical',
      'for': '15m',
      expr: |||
        %s
        unless on (%s) %s
      ||| % [cluster('backup_in_progress'), w.cluster, newest],
      summary: 'the backup directory of %s cannot be read' % w.clusterName,
      description: |||
        Backup status is unknown, so the other backup alerts for this cluster cannot fire.
      |||,
    },

    EtcdBackupTooOld: {
      group: 'backups',
      severity: 'critical',
      'for': '5m',
      backup: true,
      // Without an objective, the schedule limits the age.
      expr: |||
        time() - (%s > 0)
        > (
          %s
          or time() - %s
          or 0 * %s + %d
        )
      ||| % [
        newest,
        cluster('backup_objective_seconds'),
        cluster('backup_due_timestamp_seconds'),
        newest,
        w.seconds(c.backup.maxAge),
      ],
      summary: 'the newest backup of %s is {{ $value | humanizeDuration }} old' % w.clusterName,
      description: |||
        The latest backup is older than the configured objective, or than the schedule allows if
        there is no objective. Restoring it would lose all later writes.
      |||,
    },

    EtcdBackupFailing: {
      group: 'backups',
      severity: 'warning',
      'for': '5m',
      expr: |||
        %(attempt)s > %(newest)s
        and on (%(cluster)s) %(running)s == 0
      ||| % {
        cluster: w.cluster,
        attempt: cluster('backup_last_attempt_timestamp_seconds'),
        newest: newest,
        running: cluster('backup_in_progress'),
      },
      summary: 'the last backup of %s failed' % w.clusterName,
      description: |||
        The backup started at {{ $value | humanizeTimestamp }} failed or was quarantined. See
        etcdwarden_backup_failures_total for the stage and the etcd-warden log for the error.
      |||,
    },

    EtcdBackupScheduleLate: {
      group: 'backups',
      severity: 'warning',
      'for': '5m',
      expr: 'time() - %s > %s' % [
        w.min('cluster', 'etcdwarden_backup_next_run_timestamp_seconds'),
        w.threshold('seconds', w.seconds(c.backup.late)),
      ],
      summary: 'a scheduled backup of %s is {{ $value | humanizeDuration }} late' % w.clusterName,
      description: |||
        The backup could not be queued. The backup directory is not writable, or the queue is full.
      |||,
    },

    EtcdBackupVerificationWeak: {
      group: 'backups',
      severity: 'warning',
      'for': '1h',
      expr: '%s < %s' % [cluster('backup_verification_level'), w.threshold('level', c.backup.level)],
      summary: 'the newest backup of %s is verified only to level {{ $value }}' % w.clusterName,
      description: |||
        Backups below level %d have not had every page and record verified.
      ||| % c.backup.level,
    },

    EtcdBackupShrunk: {
      group: 'backups',
      severity: 'info',
      'for': '15m',
      // Compaction and defragmentation also shrink a backup, but it keeps its keys.
      local largest(metric) = 'max_over_time(%s[%s])' % [metric, w.window(c.backup.shrunkWindow)],
      local keys = 'etcd_cluster:etcdwarden_backup_resource_keys:sum',
      expr: |||
        %(size)s
        < %(largestSize)s * %(share)s
        unless on (%(cluster)s) %(keys)s >= %(mostKeys)s * %(share)s
      ||| % {
        cluster: w.cluster,
        size: cluster('backup_last_success_size_bytes'),
        largestSize: w.max('cluster', largest('etcdwarden_backup_last_success_size_bytes')),
        keys: keys,
        mostKeys: largest(keys),
        share: w.threshold('share', c.backup.shrunk),
      },
      summary: 'the newest backup of %s is much smaller than earlier backups' % w.clusterName,
      description: |||
        Check for a mass deletion or endpoints that point to the wrong cluster.
      |||,
    },

    EtcdBackupDamaged: {
      group: 'backups',
      severity: 'warning',
      'for': '0s',
      expr: '%s > 0' % cluster('backup_damaged'),
      summary: '%s has damaged backups: {{ $value }}' % w.clusterName,
      description: |||
        A manifest or snapshot is missing, or the two do not match. Check for disk errors and manual
        changes in the backup directory.
      |||,
    },

    EtcdBackupQuarantined: {
      group: 'backups',
      severity: 'warning',
      'for': '0s',
      expr: '%s > 0' % cluster('backup_quarantined'),
      summary: '%s has backups in quarantine: {{ $value }}' % w.clusterName,
      description: |||
        Backups are quarantined if members have inconsistent data, the hash does not match the
        cluster, or a drill finds corruption. They do not count as usable backups; the latest are
        kept for investigation.
      |||,
    },

    EtcdBackupStoreLow: {
      group: 'backups',
      severity: 'warning',
      'for': '1m',
      // A full disk is reported right away. Low space must last, because drills use some temporarily.
      expr: |||
        %(free)s and (
          %(full)s == 1
          or %(recent)s
          < %(size)s * %(backups)s
        )
      ||| % {
        local peak = 'max_over_time(etcdwarden_backup_store_free_bytes[%s])' % w.window('14m'),
        free: w.min('cluster', 'etcdwarden_backup_store_free_bytes'),
        full: cluster('backup_store_full'),
        // The daemon's watermark includes three backups, which the threshold replaces. An older daemon has none.
        recent: w.min('cluster', '%s - etcdwarden_backup_store_low_bytes + 3 * etcdwarden_backup_last_success_size_bytes or %s' % [peak, peak]),
        size: cluster('backup_last_success_size_bytes'),
        backups: w.threshold('backups', c.backup.free),
      },
      summary: 'the backup disk of %s {{ if %s }}is full, with{{ else }}has{{ end }} {{ $value | humanize1024 }}B of free space'
               % [w.clusterName, w.ask('etcdwarden_backup_store_full{%s} == 1')],
      description: |||
        Backups and the archive stop when the disk is full. Add space or shorten retention.
      |||,
    },

    EtcdBackupCopyFailing: {
      group: 'backups',
      severity: 'warning',
      'for': '30m',
      expr: 'min by (%s) (etcdwarden_backup_copy_up) == 0' % destination,
      summary: 'backups of %s cannot be copied to {{ $labels.destination }}' % w.clusterName,
      description: |||
        The last upload failed, or the destination could not be listed. Uploads are retried
        automatically.
      |||,
    },

    EtcdBackupCopyMissing: {
      group: 'backups',
      severity: 'warning',
      'for': '2h',
      expr: |||
        %s == 0
        and on (%s) %s > 0
      ||| % [copied, destination, pending],
      summary: 'no backup of %s was ever copied to {{ $labels.destination }}' % w.clusterName,
      description: |||
        Uploads are pending, and the destination has no backups yet.
      |||,
    },

    EtcdBackupCopyTooOld: {
      group: 'backups',
      severity: 'critical',
      'for': '15m',
      // Compares the destination with the catalogue; EtcdBackupTooOld is about the catalogue. A scheduled
      // run that finds no change makes no backup, so there is nothing to copy.
      expr: |||
        %(newest)s
        - on (%(cluster)s) group_right ()
          (%(copied)s > 0)
        > on (%(cluster)s) group_left () %(objective)s
        and on (%(destination)s)
          %(pending)s > 0
      ||| % {
        newest: newest,
        cluster: w.cluster,
        destination: destination,
        objective: objective,
        copied: copied,
        pending: pending,
      },
      summary: 'the newest copy of %s at {{ $labels.destination }} is too old' % w.clusterName,
      description: |||
        The destination lags the latest local backup by more than the objective. Losing the backup
        host would lose all newer backups.
      |||,
    },
  }
