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
        Recent writes have not been archived and would be lost in a restore.%s First step: check the
        backup disk and the access to etcd with %s.
      ||| % [w.andDiagnosis('EtcdArchiveBehind'), w.command('doctor')],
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
        First step: compare the members with %s.
      ||| % w.command('endpoint hashkv'),
    },

    EtcdArchiveDamaged: {
      group: 'archive',
      severity: 'warning',
      // The automatic repair from a destination comes first.
      'for': '5m',
      expr: p.select('EtcdArchiveDamaged'),
      summary: 'the continuous archive of %s is damaged{{ with $labels.destination }} at {{ . }}{{ end }}' % w.clusterName,
      description: |||
        %s Times between the damage and the next backup cannot be restored from this location. First
        step: see what is still recoverable with %s.
      ||| % [
        w.diagnosis(null, 'Archive files are missing or corrupt and could not be repaired.'),
        w.command('backup ranges'),
      ],
    },

    EtcdMassDeletion: {
      group: 'archive',
      severity: 'warning',
      'for': '0s',
      expr: 'time() - %s < %s' % [
        // The label `incident` makes each deletion an alert. Older daemons report only the latest.
        w.max('%s\nor ignoring (incident) %s > 0' % [
          w.last('archive_mass_deletion_began_timestamp_seconds'),
          w.last('archive_mass_deletion_timestamp_seconds'),
        ]),
        w.threshold('seconds', w.seconds(c.archive.massDeletion)),
      ],
      // Without an incident, the query would match the text about another deletion.
      summary: 'mass deletion in %s{{ if $labels.incident }}%s{{ end }}'
               % [w.clusterName, w.quote('EtcdMassDeletion', ': {{ .reason }}', '')],
      description: |||
        The deletion began {{ $value | humanizeDuration }} ago. etcd-warden pins the state before it for
        seven days. First step: if this was a mistake, stop what is deleting the keys, and
        {{- if $labels.incident }} preview the restore with %s, which also shows the keys. Add --apply to
        restore them.
        {{- else }} find the pinned backup with %s.{{ end }}
      ||| % [w.command('keys restore --incident {{ $labels.incident }}'), w.command('backup list')],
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
        w.unlessSuppressed('EtcdArchiveCopyFailing', 'alert, destination') + w.unlessUploadsFail,
      ]),
      summary: 'the continuous archive of %s is not being uploaded to {{ $labels.destination }}' % w.clusterName,
      description: |||
        {{ if $value }}{{ $value }} segments are waiting{{ else }}The last upload failed{{ end }},
        so recent changes exist only on this host. First step: test an upload with %s, and check the
        destination's bandwidth limit.
      ||| % [w.command('doctor')],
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
        %s First step: see what it can restore with %s, and look for a lifecycle rule or job that
        deletes its files.
      ||| % [
        w.diagnosis('EtcdDestinationIncomplete', 'The destination has lost backups, or is too far behind the local archive.'),
        w.command('backup ranges'),
      ],
    },
  }
