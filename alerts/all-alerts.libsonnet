// The deprecated setting `allAlerts`: every alert fires by itself, and by the mixin's thresholds.
// This file replaces the expressions that would select the daemon's choice.
function(c, w, p)
  local cluster(expression) = 'max by (%s) (%s)' % [w.cluster, expression];
  local member(expression) = 'max by (%s) (%s)' % [w.member, expression];
  local applied = 'etcdwarden_member_raft_applied_index';
  local committed = 'etcdwarden_member_raft_index';
  local maintenance = 'etcd_cluster_member_id:etcdwarden_maintenance:active';
  local used = 'etcd_cluster_member_id:etcdwarden_member_quota_used:ratio';

  local behind(newest, own) = '(%s - on (%s) group_right () %s)' % [cluster(newest), w.cluster, member(own)];
  local recent(how, metric) = '%s(%s[%s])' % [how, metric, w.window(c.lag.window)];
  local all(conditions) = std.join('\nand ', conditions);
  // A removed member that still runs is reported as EtcdEndpointNotMember.
  local unlessRemoved = '\nunless (%s unless %s and on (%s) etcdwarden_member_listed)'
                        % [member('etcdwarden_member_info'), member('etcdwarden_member_listed'), w.cluster];
  local unlessInMaintenance = '\nunless ' + maintenance;
  local inUse = member('etcdwarden_member_db_in_use_bytes') + unlessRemoved;

  local finding(name, dropped) = {
    escalatesFor: null,
    expr: w.max('etcdwarden_finding{alert="%s"}' % name, dropped)
          + (if std.member(p.outages, name) then p.unlessAvailable else ''),
  };
  local ofCluster = [
    'EtcdClusterUnreachable',
    'EtcdDataLost',
    'EtcdEndpointNotMember',
    'EtcdEndpointWrongCluster',
    'EtcdHashMismatch',
    'EtcdMembersUnexpected',
    'EtcdQuorumLost',
    'EtcdSplitView',
    'EtcdWritesStalled',
  ];
  local ofMember = [
    'EtcdAlarmCorrupt',
    'EtcdAlarmNoSpace',
    'EtcdLearnerStuck',
    'EtcdMemberNotWorking',
    'EtcdMemberRestarting',
    'EtcdMemberUnreachable',
    'EtcdMemberUnstarted',
  ];

  local expressions = {
    EtcdMemberNoLeader: member('etcdwarden_member_has_leader') + ' == 0' + unlessRemoved + unlessInMaintenance,
    EtcdApplyStalled: all([
      '%s > %s' % [member(committed), member(applied)],
      member(recent('changes', applied)) + ' == 0',
      member(recent('changes', committed)) + ' > 0',
    ]) + unlessInMaintenance,
    // A member that is catching up is faster than the cluster.
    EtcdMemberLagging: all([
      '%s > %d' % [behind(committed, applied), c.lag.entries],
      '%s <= on (%s) group_left () %g * %s'
      % [member(recent('deriv', applied)), w.cluster, c.lag.pace, recent('deriv', 'etcd_cluster:%s:max' % committed)],
    ]) + unlessRemoved + unlessInMaintenance,
    EtcdRevisionDivergence: all([
      '%s > %d' % [behind('etcdwarden_member_revision', 'etcdwarden_member_revision'), c.divergence.revisions],
      '%s < %d' % [behind(committed, applied), c.divergence.entries],
    ]) + unlessRemoved + '\nor ' + member('etcdwarden_finding{alert="EtcdRevisionDivergence"}'),
    EtcdDatabaseSizeSkew: all([
      '%s / min by (%s) (%s) > %g' % [cluster(inUse), w.cluster, inUse, c.sizeSkew.ratio],
      '%s > %d' % [cluster(inUse), c.sizeSkew.bytes],
    ]),
    EtcdFrequentLeaderChanges: |||
      changes(etcd_cluster:etcdwarden_member_raft_term:max[%(window)s]) >= %(count)d
      unless on (%(cluster)s) last_over_time(%(maintenance)s[%(window)s])
      or %(found)s
    ||| % {
      window: w.window(c.elections.window),
      count: c.elections.count,
      cluster: w.cluster,
      maintenance: maintenance,
      found: cluster('etcdwarden_finding{cause="elections"}'),
    },
    EtcdQuotaHigh: '%s > %g' % [used, c.quota.high],
    EtcdQuotaCritical: '%s > %g' % [used, c.quota.critical],
    EtcdDatabaseFilling: all([
      member('predict_linear(etcdwarden_member_db_in_use_bytes[%s], %d) > etcdwarden_member_quota_bytes'
             % [w.window('10m'), w.seconds('1h')]),
      member('etcdwarden_member_db_bytes > etcdwarden_member_db_bytes offset ' + w.window('2m')),
      '%s > %g' % [used, c.quota.projectedFrom],
    ]),
    EtcdEvenVoters: cluster('etcdwarden_cluster_members{role="voter"}') + ' % 2 == 0',
    EtcdArchiveQuarantined: w.max('etcdwarden_archive_quarantined > 0'),
    EtcdBackupQuarantined: w.max('etcdwarden_backup_quarantined > 0'),
    EtcdBackupCopyFailing: w.max('etcdwarden_backup_copy_up == 0'),
    EtcdRestoreDrillFailed: w.max('etcdwarden_drill_last_result == 0'),
  };

  { [name]+: { expr: expressions[name] } for name in std.objectFields(expressions) }
  + { [name]+: finding(name, 'level, cause, peer, member, member_id') for name in ofCluster }
  + { [name]+: finding(name, 'level, cause, peer') for name in ofMember }
  + { [name]+: finding(name, 'level') for name in ['EtcdCheckDisabled', 'EtcdMemberAtRisk'] }
  + {
    // Nothing escalates, so this is the alert that pages for a member that stays down.
    EtcdNoFaultTolerance+: finding('EtcdNoFaultTolerance', 'level, cause') {
      severity: 'critical',
      'for': '15m',
      expr+: '\nunless on (%s) etcd_cluster:etcdwarden_cluster_failure_tolerance:union > 0' % w.cluster,
    },
  }
