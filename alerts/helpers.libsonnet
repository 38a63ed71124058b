// Pieces of PromQL and of annotations that all rules share.
local duration = import 'duration.libsonnet';
local text = import 'text.libsonnet';

function(config)
  // These are locals and not fields, because jsonnet evaluates a field again at each use.
  local siteLabels = [label for label in config.clusterLabels if label != 'etcd_cluster'];
  local inSite(labels) = std.join(', ', siteLabels + [labels]);
  local replica = std.join(', ', [label for label in config.replicaLabels if !std.member(siteLabels, label)]);
  local window(length) = duration.text(duration.scaled(length, config.timeScale));
  local restart = window('3m');

  local merge(operator, expression, dropped) =
    local labels = replica + (if dropped == '' then '' else ', ' + dropped);
    '%s without (%s) (\n  %s\n)' % [operator, labels, std.strReplace(text.content(expression), '\n', '\n  ')];

  {
    // These merge the replicas and keep all other labels of the target.
    replica: replica,
    max(expression, dropped=''):: merge('max', expression, dropped),
    min(expression, dropped=''):: merge('min', expression, dropped),
    sum(expression, dropped=''):: merge('sum', expression, dropped),

    // Different scrape jobs have different labels, so a join between them must list its own.
    inSite:: inSite,
    site: std.join(', ', siteLabels),
    cluster: inSite('etcd_cluster'),
    member: inSite('etcd_cluster, member_id'),
    instance: inSite('job, instance'),

    // The metric's last value, which outlasts a restart of the daemon.
    last(metric):: 'last_over_time(etcdwarden_%s[%s])' % [metric, restart],
    // Apply this before merging, so that a partitioned replica cannot silence the others.
    unlessSuppressed(alert, ignored='alert')::
      if config.allAlerts then ''
      else '\nunless ignoring (%s) %s' % [ignored, self.last('alert_suppressed{alert="%s"}' % alert)],
    // A number that `etcd-warden rules` and the Helm chart can override. It must follow a space and
    // end its line.
    threshold(name, value):: (if value == std.floor(value) then '%d' else '%g') % value + ' # threshold: ' + name,

    // A time window, as in rate(x[...]), and the same duration as a number of seconds.
    window:: window,
    half(length):: duration.text(std.max(1, std.floor(self.seconds(length) / 2))),
    seconds(length):: duration.scaled(length, config.timeScale),

    clusterName: 'etcd cluster {{ $labels.etcd_cluster }}',
    memberName: 'member {{ or $labels.member $labels.member_id }}',
  }
