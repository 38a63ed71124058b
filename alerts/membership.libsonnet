// Alerts about membership, endpoints, versions and incomplete checks. None of them is an incident.
function(c, w, p)
  {
    EtcdEndpointNotMember: {
      group: 'membership',
      severity: 'warning',
      'for': '10m',
      expr: p.select('EtcdEndpointNotMember'),
      summary: 'the server at {{ or $labels.member "an endpoint" }} is not a member of %s' % w.clusterName,
      description: |||
        The server responds but is not in the member list. A removed member is still running, or the
        endpoint address is wrong.
      |||,
    },

    EtcdEndpointDown: {
      group: 'membership',
      severity: 'info',
      'for': '15m',
      expr: w.max(w.last('endpoint_up') + w.unlessSuppressed('EtcdEndpointDown', 'alert, etcd_endpoint')) + ' == 0',
      summary: 'endpoint {{ $labels.etcd_endpoint }} of %s is not responding' % w.clusterName,
      description: |||
        Unless a member is down, this address is probably obsolete.
      |||,
    },

    EtcdMemberNotCovered: {
      group: 'membership',
      severity: 'warning',
      'for': '15m',
      expr: w.min(w.last('cluster_client_urls_uncovered') + w.unlessSuppressed('EtcdMemberNotCovered')) + ' > 0',
      summary: '%s has members without an endpoint: {{ $value }}' % w.clusterName,
      description: |||
        These members are not monitored, so failure tolerance is unknown. Add their client URLs to
        `endpoints`, or set `discover: true`.
      |||,
    },

    EtcdMembersUnexpected: {
      group: 'membership',
      severity: 'warning',
      'for': '10m',
      expr: p.select('EtcdMembersUnexpected'),
      summary: '%s does not have the configured number of members' % w.clusterName,
      description: |||
        %s A removed member was not replaced, or an unexpected one has joined. First step: run %s.
      ||| % [
        w.diagnosis(null, 'The member count differs from the configuration.'),
        w.command('member list'),
      ],
    },

    EtcdEvenVoters: {
      group: 'membership',
      severity: 'info',
      'for': '1h',
      expr: p.select('EtcdEvenVoters'),
      summary: '%s has an even number of voting members' % w.clusterName,
      description: |||
        The extra voting member adds no failure tolerance and is one more thing that can fail.
      |||,
    },

    EtcdLearnerStuck: {
      group: 'membership',
      severity: 'warning',
      'for': '1h',
      expr: p.select('EtcdLearnerStuck'),
      summary: '%s of %s is still a learner' % [w.memberName, w.clusterName],
      description: |||
        The learner has not been promoted and cannot vote. Check whether it has caught up,
        then promote it.
      |||,
    },

    EtcdLearnerRoleConflict: {
      group: 'membership',
      severity: 'critical',
      'for': '5m',
      expr: p.select('EtcdLearnerRoleConflict'),
      summary: '%s of %s reports a role that conflicts with the member list'
               % [w.memberName, w.clusterName],
      description: |||
        The member and the member list disagree about whether it is a learner. The cluster may
        tolerate one failure fewer than expected. First step: compare IS LEARNER in %s and %s.
      ||| % [w.command('status -w table'), w.command('member list -w table')],
    },

    EtcdVersionSkew: {
      group: 'membership',
      severity: 'warning',
      'for': '24h',
      backup: true,
      expr: p.select('EtcdVersionSkew'),
      summary: '%s runs different versions of etcd' % w.clusterName,
      description: |||
        %s First step: finish the upgrade, one member at a time. Mixed versions are acceptable for
        hours, but not for days.
      ||| % [w.diagnosis(null, 'An upgrade appears to be incomplete.')],
    },

    EtcdDowngradeInProgress: {
      group: 'membership',
      severity: 'info',
      'for': '1h',
      expr: p.select('EtcdDowngradeInProgress'),
      summary: 'a downgrade of %s is not finished' % w.clusterName,
      description: |||
        A downgrade is still enabled. Complete it or cancel it.
      |||,
    },

    EtcdCheckDisabled: {
      group: 'membership',
      severity: 'info',
      'for': '30m',
      expr: p.select('EtcdCheckDisabled'),
      summary: '{{ if $labels.member_id }}%s of {{ end }}%s is not fully checked: {{ $labels.cause }}'
               % [w.memberName, w.clusterName],
      description: |||
        %s The related alerts cannot fire. First step: see what is missing with %s.
      ||| % [
        w.diagnosis(null, "A check lacks its input, such as a member's metrics or its quota."),
        w.command('doctor'),
      ],
    },

    EtcdHashCheckStale: {
      group: 'membership',
      severity: 'warning',
      'for': '30m',
      // Without any success, the time counts from the start of the process, if that is known.
      local success = 'etcdwarden_hashkv_last_success_timestamp_seconds',
      expr: 'time() - %s\n> %s * %s' % [
        w.max(|||
          max_over_time(%(success)s[%(week)s]) > 0
          or %(success)s + ignoring (etcd_cluster) group_left () process_start_time_seconds
          or %(success)s
        ||| % { success: success, week: w.window('7d') }),
        w.max(w.last('hashkv_interval_seconds')),
        w.threshold('intervals', c.hashCheckIntervals),
      ],
      summary: 'the consistency check of %s is overdue' % w.clusterName,
      description: |||
        No check has succeeded recently, so inconsistent data could go unnoticed.
        The check needs HashKV responses from a quorum, and the root role if authentication is
        enabled. First step: run %s.
      ||| % w.command('endpoint hashkv'),
    },
  }
