// Alerts about backups and their copies.
function(c, w, p)
  local newest = 'etcd_cluster:etcdwarden_backup_timestamp_seconds:max';
  local attempted = 'etcd_cluster:etcdwarden_backup_last_attempt_timestamp_seconds:max';
  local copied = 'etcd_cluster_destination:etcdwarden_backup_copy_timestamp_seconds:max';
  local ageLimit = 'etcd_cluster:etcdwarden_backup_age_limit_seconds:max';
  local objective = 'etcd_cluster:etcdwarden_backup_objective_seconds:max';
  local keys = 'etcd_cluster:etcdwarden_backup_resource_keys:sum';
  local isPending(unless='') = w.max(w.last('backup_copy_pending') + unless) + ' > 0';
  local lastFailure = w.andDiagnosis('EtcdBackupFailing');

  {
    records+:: {
      backups: [
        {
          record: newest,
          expr: '# The latest backup of any replica, or 0 if there is none.\n'
                + w.max(w.last('backup_last_success_timestamp_seconds')),
        },
        {
          record: attempted,
          expr: '# The latest attempt of any replica, unless another problem would explain its failure.\n'
                + w.max(w.last('backup_last_attempt_timestamp_seconds') + w.unlessSuppressed('EtcdBackupFailing')),
        },
        {
          record: copied,
          expr: '# The latest backup at each destination, or 0 if there is none.\n'
                + w.max(w.last('backup_copy_last_success_timestamp_seconds')),
        },
        {
          record: objective,
          expr: '# The setting backup.objective, or else %s.\n%s\nor 0 * %s + %d'
                % [c.backup.maxAge, w.max(w.last('backup_objective_seconds')), newest, w.seconds(c.backup.maxAge)],
        },
        {
          record: ageLimit,
          expr: '# Without backup.objective, the last scheduled backup must have succeeded.\ntime() - %s\nor %s'
                % [w.max('%s\nunless %s' % [w.last('backup_due_timestamp_seconds'), w.last('backup_objective_seconds')]), objective],
        },
        {
          record: keys,
          expr: '# The number of keys in the latest backup.\nmax by (%s) (sum without (resource) (%s))'
                % [w.cluster, w.last('backup_resource_keys')],
        },
      ],
    },

    EtcdBackupMissing: {
      group: 'backups',
      severity: 'warning',
      'for': '15m',
      backup: true,
      // EtcdBackupLost reports the first day. This takes over a little earlier, so that there is no gap.
      expr: '%s == 0' % newest
            + (if c.allAlerts then '' else '\nunless max_over_time(%s[%s]) > 0' % [newest, w.window('23h')]),
      summary: '%s has no backup' % w.clusterName,
      description: |||
        There is no backup to restore from.%s First step: run %s, and fix any error that it reports.
      ||| % [lastFailure, w.command('backup take')],
    },

    EtcdBackupLost: {
      group: 'backups',
      severity: 'critical',
      'for': '5m',
      backup: true,
      expr: '%s == 0\nand max_over_time(%s[%s]) > 0' % [newest, newest, w.window('1d')],
      summary: 'all backups of %s are gone' % w.clusterName,
      description: |||
        Backups existed within the last day, but none are usable now. They were deleted or
        quarantined, or their file system is not mounted. First step: check that the backup disk is
        mounted, and then run %s.
      ||| % [w.command('backup list')],
    },

    EtcdBackupUnknown: {
      group: 'backups',
      severity: 'critical',
      'for': '15m',
      // The first metric exists whenever backups are configured.
      expr: '%s\nunless %s' % [w.max(w.last('backup_in_progress')), newest],
      summary: 'the backup directory of %s cannot be read' % w.clusterName,
      description: |||
        %s New backups fail, and the other backup alerts cannot fire. First step: check the disk or
        file server of the backup directory with `df` and `dmesg`, and the directory's permissions.
      ||| % [w.diagnosis('EtcdBackupUnknown', 'The state of the backups is unknown.')],
    },

    EtcdBackupTooOld: {
      group: 'backups',
      severity: 'critical',
      'for': '5m',
      backup: true,
      expr: 'time() - (%s > 0)\n> %s' % [newest, ageLimit],
      summary: 'the newest backup of %s is {{ $value | humanizeDuration }} old' % w.clusterName,
      description: |||
        That is more than the objective or the schedule allows.%s First step: run %s, and fix any
        error that it reports.
      ||| % [lastFailure, w.command('backup take')],
    },

    EtcdBackupFailing: {
      group: 'backups',
      severity: 'warning',
      'for': '5m',
      // Only a success resolves the alert, not the start of the next attempt.
      expr: '%s > %s\nunless (%s > 0\n%s)' % [
        attempted,
        newest,
        w.max(w.last('backup_in_progress')),
        w.unlessFiring('EtcdBackupFailing'),
      ],
      summary: 'the last backup of %s failed' % w.clusterName,
      description: |||
        %s Earlier backups are kept. First step: fix the cause, which %s helps to find, and then run
        %s.
      ||| % [
        w.diagnosis('EtcdBackupFailing', 'The backup started at {{ $value | humanizeTimestamp }} failed or was quarantined.'),
        w.command('doctor'),
        w.command('backup take'),
      ],
    },

    EtcdBackupScheduleLate: {
      group: 'backups',
      severity: 'warning',
      'for': '5m',
      expr: 'time() - %s > %s' % [
        w.min(w.last('backup_next_run_timestamp_seconds') + w.unlessSuppressed('EtcdBackupScheduleLate')),
        w.threshold('seconds', w.seconds(c.backup.late)),
      ],
      summary: 'a scheduled backup of %s is {{ $value | humanizeDuration }} late' % w.clusterName,
      description: |||
        The backup could not be queued. The backup directory is not writable, or the queue is full.
        First step: run %s.
      ||| % [w.command('doctor')],
    },

    EtcdBackupVerificationWeak: {
      // The backups group has reached Mimir's limit of 20 rules, and this needs none of its records.
      group: 'drills',
      severity: 'warning',
      'for': '1h',
      expr: '%s < %s' % [w.max(w.last('backup_verification_level')), w.threshold('level', c.backup.level)],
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
      expr: |||
        %(size)s
        < %(largestSize)s * %(share)s
        unless on (%(cluster)s) %(keys)s
        >= %(mostKeys)s * %(share)s
      ||| % {
        cluster: w.cluster,
        size: w.max(w.last('backup_last_success_size_bytes')),
        largestSize: w.max(largest('etcdwarden_backup_last_success_size_bytes')),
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
      expr: p.select('EtcdBackupDamaged'),
      summary: '%s has damaged backups' % w.clusterName,
      description: |||
        %s First step: see which with %s, and check for disk errors and manual changes in the backup
        directory.
      ||| % [
        w.diagnosis(null, 'A manifest or snapshot is missing, or the two do not match.'),
        w.command('backup list'),
      ],
    },

    EtcdBackupQuarantined: {
      group: 'backups',
      severity: 'warning',
      'for': '0s',
      expr: p.select('EtcdBackupQuarantined'),
      summary: '%s has backups in quarantine' % w.clusterName,
      description: |||
        Members had inconsistent data, a hash did not match the cluster, or a drill found
        corruption. These backups do not count as usable. First step: read the reason in %s.
      ||| % [w.command('backup list')],
    },

    EtcdBackupStoreLow: {
      group: 'backups',
      severity: 'warning',
      'for': '1m',
      // A full disk is reported right away. Low space must last, because drills use some temporarily.
      // Giving up history is reported for an hour, even if that has made enough room.
      expr: w.min(|||
        %(free)s and (
          %(full)s == 1
          # Or too few backups fit. The low watermark includes room for 3.
          or (max_over_time(etcdwarden_backup_store_free_bytes[%(window)s]) - %(low)s)
          / %(size)s + 3 < %(backups)s
          or time() - %(thinned)s < 3600
        )
      ||| % {
        free: w.last('backup_store_free_bytes'),
        full: w.last('backup_store_full'),
        low: w.last('backup_store_low_bytes'),
        size: w.last('backup_last_success_size_bytes'),
        thinned: w.last('backup_store_thinned_timestamp_seconds'),
        window: w.window('14m'),
        backups: w.threshold('backups', c.backup.free),
      }),
      summary: 'the backup disk of %s has {{ $value | humanize1024 }}B of free space' % w.clusterName,
      description: |||
        The disk is full or nearly full, or old backups were just given up to make room. Backups and
        the archive stop before the disk fills up. First step: add space, or see what retention
        keeps with %s.
      ||| % [w.command('backup prune --dry-run --explain')],
    },

    EtcdBackupCopyFailing: {
      group: 'backups',
      severity: 'warning',
      'for': '30m',
      expr: p.select('EtcdBackupCopyFailing'),
      summary: 'backups of %s cannot be copied to {{ $labels.destination }}' % w.clusterName,
      description: |||
        %s New backups and changes may exist only on this host. First step: check the destination's
        credentials, network or mount; %s tests an upload.
      ||| % [
        w.diagnosis(null, 'The last upload failed, or the destination could not be listed.'),
        w.command('doctor'),
      ],
    },

    EtcdBackupCopyMissing: {
      group: 'backups',
      severity: 'warning',
      'for': '2h',
      expr: '%s == 0\nand %s' % [copied, isPending(w.unlessUploadsFail)],
      summary: 'no backup of %s was ever copied to {{ $labels.destination }}' % w.clusterName,
      description: |||
        Uploads are pending, and the destination has no backups yet. First step: test an upload with
        %s.
      ||| % [w.command('doctor')],
    },

    EtcdBackupCopyTooOld: {
      group: 'backups',
      severity: 'critical',
      'for': '15m',
      // A scheduled run that finds no change makes no backup, so there may be nothing to copy.
      expr: |||
        %s
        - ignoring (destination) group_right () (%s > 0)
        > ignoring (destination) group_left () %s
        and %s
      ||| % [newest, copied, objective, isPending()],
      summary: 'the newest copy of %s at {{ $labels.destination }} is too old' % w.clusterName,
      description: |||
        The destination is {{ $value | humanizeDuration }} behind the latest local backup, and
        losing the backup host would lose all newer ones.%s First step: test an upload with %s.
      ||| % [w.andDiagnosis('EtcdBackupCopyFailing'), w.command('doctor')],
    },
  }
