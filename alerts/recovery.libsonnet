// The alert for failed recovery checks that have no alert of their own.
function(c, w, p)
  {
    EtcdRecoveryCheckFailed: {
      group: 'backups',
      severity: 'warning',
      // Long enough for a key rotation, which ends with a test of the new key.
      'for': '30m',
      expr: p.select('EtcdRecoveryCheckFailed'),
      summary: '%s may not be recoverable: the {{ $labels.cause }} check has failed' % w.clusterName,
      description: w.quote(
        null,
        w.finding + ' ' + w.firstStep,
        'First step: run %s.' % w.command('status')
      ),
    },
  }
