// Lets one alert report each incident. The setting `allAlerts` switches all of this off.
//
// The daemon groups its findings into incidents, and names the alerts that may report each of them
// (etcdwarden_incident_alert). The other files have the rules for the time without such a daemon.
local text = import 'text.libsonnet';

function(c, w)
  local announced = 'etcdwarden_incident_alert';
  local firing = 'etcd_cluster_incident:etcdwarden_incident_alert:firing';
  local notified = 'etcd_cluster_incident:etcdwarden_incident_alert:notified';
  local identity = w.member + ', cause, peer';
  local incident = w.cluster + ', incident';
  // Rules with windows of five minutes still see a fault for so long after its end.
  local afterwards = w.window('6m');

  // An alert outlasts so long a time in which the daemon is not scraped.
  local gap = w.window('10m');

  local isFiring(names) = 'ALERTS{alertname=~"%s", alertstate="firing"}' % names;
  local failures = 'Etcd(ClusterUnreachable|QuorumLost|WritesStalled|MemberNotWorking|MemberUnreachable|MemberRestarting)';

  // When the rule of an alert itself is silent, because the daemon judges the same facts.
  local byDaemon = 'etcdwarden_incidents_open';
  local duringIncident = 'max_over_time(etcdwarden_incidents_open[%s]) > 0' % w.window('15m');
  // Series without the name of a cluster may belong to any cluster.
  local byPages = |||
    etcdwarden_cluster_member_metrics_complete == 1
      or max_over_time(%s[%s])
      or max(max_over_time(%s[%s]))
  ||| % [isFiring(failures), afterwards, announced, afterwards];

  // Another replica of etcd-warden may see what this replica does not.
  local unlessSeen(labels, metric) =
    '\n    unless on (%s) etcdwarden_%s == 1' % [w[labels], metric];

  // `reports`: the daemon names this alert for incidents (exporter/diagnosis/alert_table.cc).
  // `current`: no window delays the end of the fault, so only alerts that still fire hold this alert back.
  // `rises`: the alert is critical if a consequence is, and then waits no longer than this.
  local reported(silence, more={}) = { silence: silence, reports: true } + more;
  local judged = {
    [name]: reported(byDaemon)
    for name in [
      'EtcdDataLost',
      'EtcdAlarmCorrupt',
      'EtcdWritesStalled',
      'EtcdAlarmNoSpace',
      'EtcdEndpointWrongCluster',
      'EtcdSplitView',
      'EtcdHashMismatch',
      'EtcdRevisionDivergence',
      'EtcdMemberRestarting',
      'EtcdQuotaCritical',
      'EtcdQuotaHigh',
      'EtcdDatabaseSizeSkew',
      'EtcdNoFaultTolerance',
      'EtcdFrequentLeaderChanges',
      'EtcdMemberLagging',
    ]
  } + {
    [name]: reported(byPages)
    for name in [
      'EtcdWalFsyncSlow',
      'EtcdBackendCommitSlow',
      'EtcdPeerSendFailing',
      'EtcdPeerRoundTripSlow',
      'EtcdGrpcErrorsHigh',
      'EtcdProposalsFailing',
      'EtcdProposalsPending',
      'EtcdGrpcErrors',
      'EtcdSlowApplies',
      'EtcdGrpcSlow',
    ]
  } + {
    EtcdQuorumLost: reported(byDaemon, { doubt: unlessSeen('cluster', 'cluster_quorum_read_success') }),
    EtcdClusterUnreachable: reported(byDaemon, { doubt: unlessSeen('cluster', 'up') }),
    EtcdMemberNotWorking: reported(byDaemon, { doubt: unlessSeen('member', 'member_working'), current: true }),
    EtcdMemberUnreachable: reported(byDaemon, { doubt: unlessSeen('member', 'member_up'), rises: '5m', current: true }),
    EtcdMemberUnstarted: reported(byDaemon, { rises: '5m', current: true }),
    EtcdMemberAtRisk: reported(duringIncident, { rises: '5m' }),
    // Prometheus knows the growth also in the first minutes after a start of the daemon.
    EtcdDatabaseFilling: reported(duringIncident),
    // The daemon reports these faults under another name.
    EtcdMemberNoLeader: { silence: byDaemon },
    EtcdApplyStalled: { silence: byDaemon },
    EtcdWalFsyncVerySlow: { silence: byPages },
    EtcdFilesHigh: { silence: byPages },
  };

  // Alerts that do not begin while one of their causes fires, nor in the minutes after it.
  // `lasts`: this gauge outlasts the cause, so for a day only a rise of the gauge begins the alert.
  local outages = 'Etcd(ClusterUnreachable|QuorumLost|WritesStalled)';
  local wrongData = 'Etcd(HashMismatch|AlarmCorrupt|RevisionDivergence|SplitView)';
  local noBackup = 'EtcdBackup(TooOld|Missing|Lost|Unknown)';
  local follows(causes, labels=w.cluster) = { causes: std.join('|', causes), labels: labels };
  local consequences = {
    EtcdWardenInstanceDown: follows(['EtcdWardenDown'], 'job, instance'),
    EtcdWardenScrapeSlow: follows([failures, 'EtcdMemberAtRisk']),
    EtcdWardenAuthFailing: follows([failures]),
    EtcdEndpointDown: follows([failures]),
    EtcdEndpointNotMember: follows([outages, 'EtcdEndpointWrongCluster']),
    EtcdMemberNotCovered: follows([outages, 'EtcdSplitView']),
    EtcdMembersUnexpected: follows(['EtcdMemberUnstarted', 'EtcdSplitView']),
    EtcdEvenVoters: follows(['EtcdMemberUnstarted']),
    EtcdLearnerStuck: follows(['EtcdMemberUnstarted']),
    EtcdCheckDisabled: follows([failures, 'EtcdMemberAtRisk']),
    EtcdMetricsDown: follows([failures, 'EtcdMemberAtRisk']),
    EtcdMetricsMissing: follows([failures]),
    EtcdHashCheckStale: follows([failures]),
    EtcdQuotaProjected: follows(['EtcdQuota(High|Critical)', 'EtcdDatabaseFilling', 'EtcdAlarmNoSpace']),
    EtcdDefragmentationRecommended: follows(['EtcdQuota(High|Critical)', 'EtcdAlarmNoSpace']),
    EtcdCertificateExpiring: follows(['EtcdCertificateExpiringSoon'], w.certificate),
    EtcdArchiveBehind: follows([outages, 'EtcdDataLost']),
    EtcdArchiveQuarantined: follows([wrongData]) { lasts: 'etcdwarden_archive_quarantined' },
    EtcdBackupQuarantined: follows([wrongData]) { lasts: 'etcdwarden_backup_quarantined' },
    EtcdBackupFailing: follows([outages, wrongData, noBackup, 'EtcdDataLost']),
    EtcdBackupScheduleLate: follows([noBackup]),
    EtcdBackupMissing: follows(['EtcdBackupLost']),
    EtcdBackupShrunk: follows(['EtcdDataLost']),
    // Backups and the archive have the same destinations.
    EtcdArchiveCopyFailing: follows(['EtcdBackupCopyFailing'], w.cluster + ', destination'),
    EtcdBackupCopyFailing: follows(['EtcdArchiveCopyFailing'], w.cluster + ', destination'),
    EtcdRestoreDrillOverdue: follows(['EtcdBackup(Missing|Lost|Unknown)', 'EtcdRestoreDrillFailed']),
  };

  // An alert continues while the daemon names it. It begins if it is due, unless people know of the
  // incident through an alert of the same or a higher rank.
  local ofIncident(name, severity, selected, how) = |||
    max by (%(identity)s, member, address) (
      %(announced)s{%(selector)s}
        and on (%(identity)s) %(own)s
      or %(own)s
        and on (%(cluster)s) last_over_time(%(open)s[%(gap)s])
        unless on (%(cluster)s) %(open)s
      or %(announced)s{%(selector)s, due="true"}
        unless %(announced)s{%(selector)s} <= on (%(incident)s) group_left () %(notified)s%(doubt)s
    )
  ||| % {
    announced: announced,
    notified: if std.get(how, 'current', false) then firing else notified,
    own: 'ALERTS{alertname="%s", severity="%s", alertstate="firing"}' % [name, severity],
    open: byDaemon,
    gap: gap,
    cluster: w.cluster,
    identity: identity,
    incident: incident,
    selector: 'alert="%s"%s' % [name, if selected then ', severity="%s"' % severity else ''],
    doubt: std.get(how, 'doubt', ''),
  };

  local withMessage(name, alert) =
    local found = w.ask(
      announced + '{%s}', ",alert='%s',member_id='%%s',cause='%%s'" % name, ' $labels.member_id $labels.cause'
    );
    local page = w.ask('etcdwarden_exporter_page_info and on (job, instance) etcdwarden_up{%s}');
    alert {
      summary: '{{ with %s }}%s: {{ . | first | label "summary" }}{{ else }}%s{{ end }}'
               % [found, w.clusterName, text.content(alert.summary)],
      description: std.join('', [
        '{{ with %s }}{{ with first . }}{{ label "effect" . }}' % found,
        '{{ with label "evidence" . }} Also found: {{ . }}{{ end }} First step: {{ label "first_step" . }}.{{ end }}',
        '{{ with %s }} Status page: {{ . | first | label "url" }}/?cluster={{ $labels.etcd_cluster }}{{ end }}' % page,
        '{{ else }}%s{{ end }}' % text.content(alert.description),
      ]),
    };

  local silenced(alert, silence) =
    '(\n%s\n)\nunless on (%s) (\n  %s\n)' % [text.content(alert.expr), w.cluster, text.content(silence)];

  local reportRules(name, alert, how) =
    local rises = std.objectHas(how, 'rises') && alert.severity == 'warning';
    local worded = withMessage(name, alert);
    local sooner = if rises && w.seconds(how.rises) < w.seconds(alert['for']) then how.rises else alert['for'];
    (if rises then [worded { severity: 'critical', 'for': sooner, expr: ofIncident(name, 'critical', true, how) }] else [])
    + [worded { expr: ofIncident(name, alert.severity, rises, how) + 'or ' + silenced(alert, how.silence) }];

  {
    // The rules for one alert of the other files: one, or two with different severities.
    rulesOf(name, alert)::
      if c.allAlerts then [alert]
      else if std.objectHas(consequences, name) then
        local how = consequences[name];
        local unchanged =
          if !std.objectHas(how, 'lasts') then ''
          else '\nunless on (%(labels)s) (\n  max_over_time(%(causes)s[%(day)s])\n  and on (%(labels)s) %(gauge)s <= %(gauge)s offset %(short)s\n  unless on (%(labels)s) %(own)s\n)' % {
            labels: how.labels,
            causes: isFiring(how.causes),
            day: w.window('1d'),
            gauge: how.lasts,
            short: w.window('5m'),
            own: isFiring(name),
          };
        [alert {
          expr: '(\n%s\n)\nunless on (%s) (\n  max_over_time(%s[%s])\n  unless on (%s) %s\n)' % [
            text.content(alert.expr),
            how.labels,
            isFiring(how.causes),
            afterwards,
            how.labels,
            isFiring(name),
          ] + unchanged,
        }]
      else if !std.objectHas(judged, name) then [alert]
      else if std.objectHas(judged[name], 'reports') then reportRules(name, alert, judged[name])
      else [alert { expr: silenced(alert, judged[name].silence) }],

    records:: if c.allAlerts then [] else [
      {
        // The highest rank among the alerts of an incident that fire.
        record: firing,
        expr: |||
          max by (%s) (
            %s
            and on (%s, alert, severity)
              label_replace(ALERTS{alertstate="firing", alertname=~"Etcd.+"}, "alert", "$1", "alertname", "(.+)")
          )
        ||| % [incident, announced, identity],
      },
      {
        // An alert that has ended holds back only lower ranks: the same fault can return.
        record: notified,
        expr: '%(firing)s >= %(before)s\nor %(before)s - 0.5' % {
          firing: firing,
          before: 'max_over_time(%s[%s])' % [firing, afterwards],
        },
      },
    ],
  }
