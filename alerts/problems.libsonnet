// Turns the problems that the daemon exports into alerts. diagnosis.json is a copy of its tables in
// exporter/diagnosis, which have the delays, and the texts for when the daemon supplies none.
local table = import 'diagnosis.json';
local text = import 'text.libsonnet';

function(c, w)
  local merged = 'etcd_cluster:etcdwarden_problem:max';
  local down = 'etcd_cluster:etcdwarden_problem:down';
  local outages = ['EtcdClusterUnreachable', 'EtcdQuorumLost', 'EtcdMemberNotWorking', 'EtcdMemberUnreachable'];
  local select(name, more='') = '%s{alert="%s"%s}' % [if std.member(outages, name) then down else merged, name, more];
  local andFiring = 'and on (%s, alert, member_id, cause, destination) ALERTS{alertstate="firing"}' % w.cluster;
  local unlessAvailable =
    '\nunless ignoring (%s,\n  alert, severity, member, address\n) etcdwarden_available == 1' % w.replica;

  {
    select:: select,
    outages:: outages,
    unlessAvailable:: unlessAvailable,

    // Extend the result with `headline` and `condition`, and optionally the fields above `expr`.
    incident(name):: {
      local entry = table.alerts[name],
      local withId(command) = std.strReplace(command, ' ID ', ' {{ $labels.member_id }} '),
      local step(source) = ' %s.' % std.strReplace(withId(source.first_step), ' --cluster CLUSTER', self.clusterFlag),

      group: 'diagnosis',
      severity: entry.severity,
      'for': entry.delay,
      escalatesFor: std.get(entry, 'escalated_delay'),
      clusterFlag: ' --cluster {{ $labels.etcd_cluster }}',
      // Whether the summary ends with the likely cause.
      namesCause: false,
      // The settings under `limits` that decide when the daemon reports the problem.
      limits: null,
      // For an alert with a single cause, which the headline states.
      onlyCause: null,

      // The rule of an alert that escalates takes one severity, or else both.
      expr: (if self.limits == null then '' else '# limits: %s\n' % self.limits) + (
        if self.escalatesFor == null then select(name)
        else if self.stage == null then 'max without (severity) (%s)' % select(name)
        else select(name, ', severity="%s"' % self.stage)
      ),
      stage: null,
      summary: self.headline + (if self.namesCause then w.quote(null, '{{ with .reason }}: {{ . }}{{ end }}', '') else ''),
      description: w.quote(
        if 'native' in self then name else null,
        w.finding + '{{ with .unusual }} Unusual: {{ . }}.{{ end }} {{ .effect }} ' + w.firstStep,
        '%s%s First step:%s' % [
          // With allAlerts, the mixin's thresholds apply instead of the daemon's conditions.
          if c.allAlerts then '' else text.content(self.condition) + ' ',
          entry.effect,
          step(if self.onlyCause == null then entry else table.causes[self.onlyCause]),
        ]
      ),
    },

    // Overrides expect the escalated rule first.
    stagesOf(alert)::
      if std.get(alert, 'escalatesFor') == null || alert.severity != 'warning' then [alert]
      else [
        alert { stage: 'critical', severity: 'critical', 'for': alert.escalatesFor, condition: alert.escalation },
        alert { stage: 'warning' },
      ],

    records:: [
      {
        record: merged,
        expr: |||
          # The problems that any replica reports. The value is the code of the likely cause.
          # etcd-warden leaves out what a worse problem or planned maintenance explains.
          %(current)s
          # A restart resolves nothing: confirmed problems stay until a replica can judge them again.
          or %(merged)s and %(unjudged)s
          # Nor does an incident resolve a warning that was firing before it.
          or %(merged)s %(andFiring)s
          and ignoring (%(replica)s,
            member_id, member, cause, destination
          ) %(suppressed)s
        ||| % {
          merged: merged,
          andFiring: andFiring,
          replica: w.replica,
          suppressed: w.last('alert_suppressed'),
          current: w.max('etcdwarden_problem', 'confirmed, basis'),
          unjudged: w.max(|||
            (
              last_over_time(etcdwarden_problem{confirmed="true"}[%s])
              # With a shortened `for`, an alert fires before its problem is confirmed.
              # An escalation is left out, because it would match its own warning.
              or last_over_time(etcdwarden_problem{severity!="critical"}[%s])
              %s
            )
            unless ignoring (%s,
              alert, severity, member_id, member, address, cause, peer, destination, confirmed
            ) etcdwarden_diagnosis_ready == 1
          ||| % [w.window('10m'), w.window('10m'), andFiring, w.replica], 'confirmed, basis'),
        },
      },
      {
        record: down,
        expr: '# A member or cluster is down only if no replica can read from it.\n%s{alert=~"%s"}'
              % [merged, std.join('|', outages)] + unlessAvailable,
      },
    ],
  }
