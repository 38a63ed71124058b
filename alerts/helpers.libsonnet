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
    // Overrides can add any label to an alert, so this matches only the cluster's.
    unlessFiring(alert):: 'unless on (%s) ALERTS{alertname="%s", alertstate="firing"}' % [self.cluster, alert],
    // Apply this before merging, so that a partitioned replica cannot silence the others. An alert
    // that is already firing is exempt, because it would look resolved.
    unlessSuppressed(alert, ignored='alert')::
      if config.allAlerts then ''
      else '\nunless ignoring (%s) (\n  %s\n  %s\n)'
           % [ignored, self.last('alert_suppressed{alert="%s"}' % alert), self.unlessFiring(alert)],
    // A number that `etcd-warden rules` and the Helm chart can override. It must follow a space and
    // end its line.
    threshold(name, value):: (if value == std.floor(value) then '%d' else '%g') % value + ' # threshold: ' + name,

    // A time window, as in rate(x[...]), and the same duration as a number of seconds.
    window:: window,
    half(length):: duration.text(std.max(1, std.floor(self.seconds(length) / 2))),
    seconds(length):: duration.scaled(length, config.timeScale),

    // A template that renders `format` with the labels of the daemon's text about `alert`, or else
    // `otherwise`. It matches on all labels of the alert, so that no other site or member is quoted.
    // `alert` is null if it is among those labels.
    // The pattern leaves out __name__, and names that a selector would have to quote.
    quote(alert, format, otherwise)::
      if config.allAlerts then otherwise
      else std.join('', [
        '{{ $m := "%s" }}{{ range $k, $v := $labels }}' % (if alert == null then '' else "alert='%s'," % alert),
        '{{ if match `^[a-z]\\w*$` $k }}{{ $m = printf "%s%s=%q," $m $k $v }}{{ end }}{{ end }}\n',
        '{{- range printf "topk(1, etcdwarden_problem_info{%s})" $m | query }}',
        '{{ with .Labels }}%s{{ end }}' % format,
        if otherwise == '' then '' else '\n{{- else }}' + text.content(otherwise),
        '{{ end }}',
      ]),
    // The second label is usually absent, which older versions of vmalert print as "<no value>".
    finding: 'Diagnosis: {{ .finding }}{{ or .finding_rest "" }}',
    firstStep: 'First step: {{ .step }}{{ or .step_rest "" }}',
    // The daemon's finding, for an alert whose first step is always the same.
    diagnosis(alert, otherwise):: self.quote(alert, self.finding, otherwise),
    // The same as a further sentence, which may be absent.
    andDiagnosis(alert):: self.quote(alert, ' ' + self.finding, ''),
    command(words):: '`etcd-warden %s --cluster {{ $labels.etcd_cluster }}`' % words,
    // An upload failure has one alert, however many kinds of upload it affects.
    unlessUploadsFail:
      if config.allAlerts then ''
      else '\nunless ignoring (alert, confirmed, basis) ' + self.last('problem{alert="EtcdBackupCopyFailing"}'),

    clusterName: 'etcd cluster {{ $labels.etcd_cluster }}',
    memberName: 'member {{ or $labels.member $labels.member_id }}',
  }
