// Alerts about the continuous archive.
function(c, w, p)
  {
    EtcdArchiveBehind: {
      group: 'archive',
      severity: 'warning',
      'for': '2m',
      // One replica's archive is enough. The metric is 0 just after a start, so its maximum counts,
      // and the wait lets the archive catch up after a reboot.
      expr: 'time() - %s > %s' % [
        w.max('max_over_time(etcdwarden_archive_covered_timestamp_seconds[%s])\nand %s%s' % [
          w.window('1d'),
          w.last('archive_covered_timestamp_seconds'),
          w.unlessSuppressed('EtcdArchiveBehind'),
        ]),
        w.threshold('seconds', w.seconds(c.archive.behind)),
      ],
      summary: 'the continuous archive of %s is {{ if lt $value 1e9 }}{{ $value | humanizeDuration }} {{ end }}behind' % w.clusterName,
      description: |||
        Recent writes have not been archived and would be lost in a restore. The backup disk may be
        nearly full, or etcd may be unreachable or rejecting the credentials.
        Check the etcd-warden log.
      |||,
    },

    EtcdArchiveQuarantined: {
      group: 'archive',
      severity: 'warning',
      'for': '0s',
      expr: p.select('EtcdArchiveQuarantined'),
      summary: 'a backup does not match the continuous archive of %s' % w.clusterName,
      description: |||
        A backup and the archive disagree about the same revisions, so members may have inconsistent
        data. Changes not verified by an earlier backup are quarantined and cannot be restored.
      |||,
    },

    EtcdArchiveDamaged: {
      group: 'archive',
      severity: 'warning',
      // The automatic repair from a destination comes first.
      'for': '5m',
      expr: p.select('EtcdArchiveDamaged'),
      summary: 'the continuous archive of %s is damaged{{ with $labels.destination }} at {{ . }}{{ end }}' % w.clusterName,
      description: |||
        Archive files are missing or corrupt and could not be repaired. Times between the damage and
        the next backup cannot be restored from this location. Run `etcd-warden backup ranges` to
        see what is still recoverable.
      |||,
    },

    EtcdMassDeletion: {
      group: 'archive',
      severity: 'warning',
      'for': '0s',
      expr: 'time() - %s < %s' % [
        w.max(w.last('archive_mass_deletion_timestamp_seconds') + ' > 0'),
        w.threshold('seconds', w.seconds(c.archive.massDeletion)),
      ],
      summary: 'an unusual number of keys in %s were deleted {{ $value | humanizeDuration }} ago' % w.clusterName,
      description: |||
        `etcd-warden status` shows the command that previews the restore, and `etcd-warden keys history
        --deleted --since 2h` lists all deletions. etcd-warden pins the state before the deletion for
        seven days.
      |||,
    },

    EtcdArchiveCopyFailing: {
      group: 'archive',
      severity: 'warning',
      'for': '30m',
      expr: w.max(|||
        (
          %s == 0
          or %s > %s
        )%s
      ||| % [
        w.last('archive_copy_up'),
        w.last('archive_copy_pending'),
        w.threshold('segments', c.archive.pending),
        w.unlessSuppressed('EtcdArchiveCopyFailing', 'alert, destination'),
      ]),
      summary: 'the continuous archive of %s is not being uploaded to {{ $labels.destination }}' % w.clusterName,
      description: |||
        The last upload failed, or too many segments are waiting. Uploads are retried
        automatically.
      |||,
    },

    EtcdDestinationIncomplete: {
      group: 'archive',
      severity: 'warning',
      'for': '15m',
      // A destination whose copies fail has an alert of its own.
      expr: w.max(|||
        %s > 0
        or %s
        - ignoring (destination) group_right () %s
        > %s
        unless (%s == 0 or %s == 0)
      ||| % [
        w.last('backup_copy_lost'),
        w.last('archive_covered_timestamp_seconds'),
        w.last('destination_restorable_timestamp_seconds'),
        w.threshold('seconds', w.seconds(c.archive.destinationBehind)),
        w.last('backup_copy_up'),
        w.last('archive_copy_up'),
      ]),
      summary: '{{ $labels.destination }} has incomplete backups of %s' % w.clusterName,
      description: |||
        The destination has lost backups that cannot be uploaded again, or its latest recovery point
        is too far behind the local archive.
      |||,
    },
  }
