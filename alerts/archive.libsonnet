// Alerts about the continuous archive.
function(c, w)
  local covered = 'etcdwarden_archive_covered_timestamp_seconds';
  local started = 'etcdwarden_exporter_config_last_reload_success_timestamp_seconds';
  local destination = w.cluster + ', destination';

  {
    EtcdArchiveBehind: {
      group: 'archive',
      severity: 'warning',
      'for': '0s',
      // Every etcd-warden has its own archive. A moment can be restored if one archive has the moment.
      // After a start, the covered time is unknown until the archive follows. Then the time counts from
      // the last reload of the configuration.
      expr: |||
        time() - (
          %s > 0
          or %s
        )
        > %d
      ||| % [
        w.max('cluster', covered),
        w.min('cluster', '0 * %s + on (job, instance) group_left () %s' % [covered, started]),
        w.seconds(c.archive.behind),
      ],
      summary: 'the continuous archive of %s is {{ $value | humanizeDuration }} behind' % w.clusterName,
      description: |||
        Later writes are not in the archive yet, so a restore would lose them. Either the disk of
        etcd-warden is nearly full, or the archive cannot follow the cluster. The log of etcd-warden
        has the reason.
      |||,
    },

    EtcdArchiveQuarantined: {
      group: 'archive',
      severity: 'warning',
      'for': '0s',
      expr: '%s > 0' % w.max('cluster', 'etcdwarden_archive_quarantined'),
      summary: 'a backup contradicts the continuous archive of %s' % w.clusterName,
      description: |||
        A backup and the archive have different data for the same revisions. The changes that no
        earlier backup has proven are in quarantine, and cannot be restored. Two members may have
        different data.
      |||,
    },

    EtcdArchiveDamaged: {
      group: 'archive',
      severity: 'warning',
      // The automatic repair from a destination comes first.
      'for': '5m',
      expr: |||
        %s > 0
        or max by (%s) (etcdwarden_archive_copy_holes) > 0
      ||| % [w.max('cluster', 'etcdwarden_archive_holes'), destination],
      summary: 'the continuous archive of %s is damaged{{ with $labels.destination }} at {{ . }}{{ end }}' % w.clusterName,
      description: |||
        Files of the archive are missing or damaged, and etcd-warden could not repair them. The
        moments from such a hole up to the next backup cannot be restored from this place.
        `etcd-warden backup ranges` lists the moments that are left.
      |||,
    },

    EtcdMassDeletion: {
      group: 'archive',
      severity: 'warning',
      'for': '0s',
      expr: 'time() - (%s > 0) < %d' % [
        w.max('cluster', 'etcdwarden_archive_mass_deletion_timestamp_seconds'),
        w.seconds(c.archive.massDeletion),
      ],
      summary: 'unusually many keys of %s were deleted {{ $value | humanizeDuration }} ago' % w.clusterName,
      description: |||
        {{ with %s }}`etcd-warden keys restore --incident {{ . | first | label "incident" }}` shows
        what can come back. {{ end }}`etcd-warden keys history --deleted --since 2h` lists all
        deletions. etcd-warden pins the state before the deletion for seven days.
      ||| % w.ask('etcdwarden_archive_mass_deletion_info{%s}'),
    },

    EtcdArchiveCopyFailing: {
      group: 'archive',
      severity: 'warning',
      'for': '30m',
      expr: |||
        min by (%(destination)s) (etcdwarden_archive_copy_up) == 0
        or max by (%(destination)s) (etcdwarden_archive_copy_pending) > %(pending)d
      ||| % { destination: destination, pending: c.archive.pending },
      summary: 'the continuous archive of %s does not reach {{ $labels.destination }}' % w.clusterName,
      description: |||
        Either the last copy to this destination failed, or more than %d segments of the archive
        wait for their copy. etcd-warden tries again by itself.
      ||| % c.archive.pending,
    },

    EtcdDestinationIncomplete: {
      group: 'archive',
      severity: 'warning',
      'for': '15m',
      // A destination whose copies fail has an alert of its own.
      expr: |||
        max by (%(destination)s) (etcdwarden_backup_copy_lost) > 0
        or (
          max by (%(cluster)s) (%(covered)s)
          - on (%(cluster)s) group_right ()
          max by (%(destination)s) (etcdwarden_destination_restorable_timestamp_seconds)
          > %(behind)d
          unless min by (%(destination)s) (etcdwarden_backup_copy_up) == 0
          unless min by (%(destination)s) (etcdwarden_archive_copy_up) == 0
        )
      ||| % {
        cluster: w.cluster,
        covered: covered,
        destination: destination,
        behind: w.seconds(c.archive.destinationBehind),
      },
      summary: '{{ $labels.destination }} can restore less of %s than it should' % w.clusterName,
      description: |||
        Either this destination has lost copies that cannot be made again, or the newest time that
        it alone can restore is more than %s behind the archive on the machine of etcd-warden.
      ||| % c.archive.destinationBehind,
    },
  }
