// Alerts about drills, which rehearse a restore.
function(c, w, p)
  {
    EtcdRestoreDrillFailed: {
      group: 'drills',
      severity: 'warning',
      'for': '0s',
      expr: p.select('EtcdRestoreDrillFailed'),
      summary: 'the last restore drill of %s failed' % w.clusterName,
      description: |||
        %s A backup found to be corrupt is quarantined. First step: fix the cause, and repeat the
        drill with %s.
      ||| % [
        w.diagnosis(null, 'The test restore did not produce a running etcd that matches the backup.'),
        w.command('drill latest'),
      ],
    },

    EtcdRestoreDrillOverdue: {
      group: 'drills',
      severity: 'warning',
      'for': '30m',
      // A drill that finds no etcd to start has done all that it can, so it counts. Without a success,
      // the time counts from the last reload, which may have added the schedule. The intervals of a
      // cron expression differ, so the longest recent one counts.
      expr: w.min(|||
        (time() - (
          %(filesOnly)s
          or %(success)s > 0
          or 0 * %(interval)s
          + ignoring (etcd_cluster) group_left () etcdwarden_exporter_config_last_reload_success_timestamp_seconds
        )) / max_over_time(%(interval)s[%(window)s])
        and %(scheduled)s
      ||| % {
        filesOnly: w.last('drill_files_only_timestamp_seconds'),
        success: w.last('drill_last_success_timestamp_seconds'),
        scheduled: w.last('drill_interval_seconds'),
        interval: 'etcdwarden_drill_interval_seconds',
        window: w.window(c.drill.window),
      }) + ' > ' + w.threshold('intervals', c.drill.intervals),
      summary: 'no restore drill of %s has succeeded for {{ printf "%%.1f" $value }} intervals' % w.clusterName,
      description: |||
        No drill has succeeded on schedule, so recent backups are untested. First step: run %s.
      ||| % [w.command('drill latest')],
    },

    EtcdRestoreTooSlow: {
      group: 'drills',
      severity: 'warning',
      'for': '0s',
      expr: w.max('%s\n> %s' % [w.last('drill_last_duration_seconds'), w.last('drill_objective_seconds')]),
      summary: 'a restore of %s takes {{ $value | humanizeDuration }}' % w.clusterName,
      description: |||
        The last successful drill exceeded `backup.drill.objective`, measured from writing the
        data directory until etcd served a read.
      |||,
    },
  }
