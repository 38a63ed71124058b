// Assembles the rule groups. Change or remove an alert by its name:
//   mixin { _alerts+:: { EtcdEvenVoters:: null, EtcdQuorumLost+: { severity: 'page' } } }
local duration = import 'duration.libsonnet';
local text = import 'text.libsonnet';

{
  local c = $._config,
  local w = (import 'helpers.libsonnet')(c),
  local problems = (import 'problems.libsonnet')(c, w),

  // Each file returns its alerts, and in the hidden field `records` the recording rules by group.
  local subjects = [
    import 'diagnosis.libsonnet',
    import 'membership.libsonnet',
    import 'storage.libsonnet',
    import 'backups.libsonnet',
    import 'archive.libsonnet',
    import 'drills.libsonnet',
    import 'recovery.libsonnet',
    import 'exporter.libsonnet',
    import 'native.libsonnet',
  ] + (if c.allAlerts then [import 'all-alerts.libsonnet'] else []),

  _alerts+:: std.foldl(function(all, subject) all + subject(c, w, problems), subjects, {}),

  local rule(name, alert) = {
    local wait = duration.scaled(alert['for'], c.timeScale),

    alert: name,
    expr: text.content(alert.expr),
    [if duration.seconds(alert['for']) > 0 then 'for']: duration.text(wait),
    labels: { severity: alert.severity, [if std.get(alert, 'backup', false) then 'backup']: 'true' },
    annotations: {
      // The template trims these line breaks, so they only make the rule file readable.
      local format(template) = std.strReplace(text.line(template), ' {{- ', '\n{{- '),
      summary: format(alert.summary),
      description: format(alert.description),
      runbook_url: c.runbookURLPattern % name,
    },
  },

  local alerts = $._alerts,
  local names = std.objectFields(alerts),
  // Records come first in the group that needs them, which saves an evaluation interval.
  local rulesOf(group) = std.get(alerts.records, group, []) + [
    rule(name, stage)
    for name in names
    if alerts[name].group == group
    for stage in problems.stagesOf(alerts[name])
  ],

  local first = ['diagnosis', 'etcd-targets'],
  local groups = first + std.setDiff(std.set([alerts[name].group for name in names]), first),
  local isNative(group) = std.startsWith(group, 'etcd-'),

  // Alerts on etcd's own metrics have a separate file, because many users do not scrape these metrics.
  wardenAlerts:: {
    groups: [{ name: 'etcd-warden-' + group, rules: rulesOf(group) } for group in groups if !isNative(group)],
  },
  nativeAlerts:: {
    groups: [{ name: group, rules: rulesOf(group) } for group in groups if isNative(group)],
  },

  prometheusAlerts+:: { groups+: $.wardenAlerts.groups + $.nativeAlerts.groups },
  prometheusRules+:: {
    groups+: [
      { name: 'etcd-warden-maintenance', rules: (import 'maintenance.libsonnet')(c, w) },
      { name: 'etcd-warden-deprecated', rules: (import 'deprecated.libsonnet')(w) },
    ],
  },
}
