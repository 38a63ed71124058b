// The alerts that report incidents. The daemon decides when they fire, and supplies their facts.
// `condition` is the text for when it does not, as while it restarts.
//
// Mimir accepts 20 rules per group by default. The urgent alerts share a group with the recording
// rules. Those that set another `group` can fire one evaluation interval later.
function(c, w, p)
  local name = if c.allAlerts then w.memberName else 'member {{ $labels.member }} ({{ $labels.address }})';
  local member = name + ' of ' + w.clusterName;
  local suspect = '{{ with $labels.member }}; check {{ . }}{{ end }}';

  local tooLong = 'member_down_critical (default 15m)';

  // The daemon reports these faults under another name. The rules remain for overrides and allAlerts.
  local superseded(name) = {
    group: 'membership',
    expr: "# Deprecated: fires only with the mixin's allAlerts. See EtcdMemberNotWorking.\n" + p.select(name),
  };

  {
    records+:: { diagnosis: p.records },

    EtcdQuorumLost: p.incident('EtcdQuorumLost') {
      backup: true,
      headline: '%s has lost its quorum' % w.clusterName,
      condition: 'Some members respond, but no voting member can serve a linearizable read.',
      namesCause: true,
    },

    EtcdClusterUnreachable: p.incident('EtcdClusterUnreachable') {
      // The backup is taken as soon as a member responds again.
      backup: true,
      // Replicas can see the same outage differently, if its members stop a few seconds apart.
      expr+: '\nunless ignoring (alert) ' + p.select('EtcdQuorumLost'),
      headline: 'no endpoint of %s is responding to etcd-warden' % w.clusterName,
      condition: 'No member responds to any request.',
      namesCause: true,
    },

    EtcdWritesStalled: p.incident('EtcdWritesStalled') {
      backup: true,
      headline: '%s is not committing writes' % w.clusterName,
      condition: 'Reads succeed, but writes are pending and nothing has been committed for 3 seconds.',
      onlyCause: 'writes_stall',
    },

    EtcdMemberNotWorking: p.incident('EtcdMemberNotWorking') {
      // Takes a backup while the cluster still has a quorum.
      backup: true,
      headline: '%s is reachable but cannot serve reads' % member,
      condition: 'Reads through this member fail or take over 3 seconds, or it refuses new connections.',
      namesCause: true,
    },

    EtcdMemberUnreachable: p.incident('EtcdMemberUnreachable') {
      backup: true,
      headline: '%s is unreachable' % member,
      condition: 'The member does not respond on any endpoint, while the others have quorum.',
      escalation: 'The voting member has been down for too long, or another is failing or in maintenance too.',
      limits: tooLong,
      namesCause: true,
    },

    EtcdMemberUnstarted: p.incident('EtcdMemberUnstarted') {
      group: 'membership',
      headline: 'member {{ $labels.member_id }} of %s was added and never started' % w.clusterName,
      condition: 'The member is in the member list, but has never joined.',
      escalation: 'The voting member has still not joined, or another member is failing too.',
      limits: tooLong,
    },

    EtcdMemberRestarting: p.incident('EtcdMemberRestarting') {
      backup: true,
      headline: '%s keeps restarting' % member,
      condition: 'etcd has restarted several times within 15 minutes.',
      limits: 'restarts (default 4)',
      onlyCause: 'restarts',
    },

    EtcdMemberAtRisk: p.incident('EtcdMemberAtRisk') {
      headline: '%s{{ with $labels.peer }} (peer: {{ . }}){{ end }} is at risk' % member,
      condition: 'The problem in the `cause` label persists.',
      escalation: 'Fsyncs take over 1 second on average, or many calls fail.',
      limits: 'mean_sync, watchers, leases, descriptors_percent',
      namesCause: true,
    },

    EtcdNoFaultTolerance: p.incident('EtcdNoFaultTolerance') {
      headline: '%s will lose quorum if one more member fails' % w.clusterName,
      condition: |||
        Of three or more voting members, just enough are healthy and connected, and no alert about a
        member explains it.
      |||,
      escalation: 'Of three or more voting members, just enough have been healthy and connected for too long.',
      limits: tooLong,
    },

    EtcdFrequentLeaderChanges: p.incident('EtcdFrequentLeaderChanges') {
      headline: '%s has frequent leader elections' % w.clusterName,
      condition: 'Restarts and maintenance do not explain the elections of the last 15 minutes.',
      limits: 'elections (default 4)',
      onlyCause: 'elections',
    },

    EtcdMemberLagging: p.incident('EtcdMemberLagging') {
      group: 'membership',
      headline: '%s is lagging' % member,
      condition: 'The member has not applied many committed entries.',
      limits: 'lag_entries (default 1000)',
    },

    EtcdEndpointWrongCluster: p.incident('EtcdEndpointWrongCluster') {
      // The endpoint may be a lost member that was started without its data.
      backup: true,
      headline: 'an endpoint of %s belongs to another cluster%s' % [w.clusterName, suspect],
      condition: 'A configured endpoint reports a different cluster ID.',
    },

    EtcdSplitView: p.incident('EtcdSplitView') {
      backup: true,
      headline: 'the members of %s disagree about the member list or the leader' % w.clusterName,
      condition: |||
        Members report different member lists or different leaders in one Raft term, or share an ID.
      |||,
    },

    EtcdDataLost: p.incident('EtcdDataLost') {
      headline: '%s appears to have lost data' % w.clusterName,
      condition: |||
        The cluster is empty, was rolled back or has a new ID, and etcd-warden has no record of a
        restore.
      |||,
    },

    EtcdHashMismatch: p.incident('EtcdHashMismatch') {
      backup: true,
      headline: 'the members of %s have different data%s' % [w.clusterName, suspect],
      condition: 'The last consistency check or backup found different hashes at the same revision.',
    },

    EtcdRevisionDivergence: p.incident('EtcdRevisionDivergence') {
      group: 'membership',
      backup: true,
      headline: '%s has diverged from the other members' % member,
      condition: 'Its revision differs from theirs at the same applied Raft index.',
    },

    EtcdDatabaseSizeSkew: p.incident('EtcdDatabaseSizeSkew') {
      group: 'storage',
      headline: 'the databases of %s have very different sizes%s' % [w.clusterName, suspect],
      condition: |||
        One member uses over 100 MB and 1.5 times as much space as another, and their key counts or
        compaction revisions differ.
      |||,
    },

    EtcdAlarmCorrupt: p.incident('EtcdAlarmCorrupt') {
      backup: true,
      headline: '%s has a CORRUPT alarm{{ with $labels.member }} for member {{ . }}{{ end }}' % w.clusterName,
      condition: 'etcd has detected inconsistent data and raised the alarm.',
    },

    EtcdAlarmNoSpace: p.incident('EtcdAlarmNoSpace') {
      backup: true,
      headline: '%s has a NOSPACE alarm{{ with $labels.member }} on member {{ . }}{{ end }}' % w.clusterName,
      condition: 'A database has reached its quota, and the alarm stays until it is disarmed.',
    },

    EtcdQuotaCritical: p.incident('EtcdQuotaCritical') {
      group: 'storage',
      backup: true,
      headline: '%s has almost reached its database quota' % member,
      condition: 'The database file is almost as large as the quota.',
      limits: 'quota_critical_percent (default 95)',
    },

    EtcdQuotaHigh: p.incident('EtcdQuotaHigh') {
      group: 'storage',
      headline: '%s is approaching its database quota' % member,
      condition: 'The database file takes up most of the quota.',
      limits: 'quota_warning_percent (default 80)',
    },

    EtcdDatabaseFilling: p.incident('EtcdDatabaseFilling') {
      group: 'storage',
      backup: true,
      headline: '%s will reach its database quota within an hour' % member,
      condition: 'The database uses over 20% of the quota, and has grown at that pace for the last minutes.',
    },

    EtcdMemberNoLeader: superseded('EtcdMemberNoLeader') {
      severity: 'warning',
      'for': '2m',
      summary: '%s of %s has no leader' % [w.memberName, w.clusterName],
      description: 'The member is running, but it is partitioned from its peers or the cluster has lost quorum.',
    },

    EtcdApplyStalled: superseded('EtcdApplyStalled') {
      severity: 'critical',
      'for': '5m',
      summary: '%s of %s has stopped applying raft entries' % [w.memberName, w.clusterName],
      description: |||
        The member receives Raft entries but does not apply them. Common causes are a hung disk and
        a deadlock in etcd.
      |||,
    },
  }
