{{- /* Applies prometheusRule.siteLabels, .replicaLabels and .alerts, with the same edits as exporter/setup/rule_overrides.cc. */}}

{{- /* Must match clusterLabels and replicaLabels in alerts/config.libsonnet. */}}
{{- define "etcd-warden.defaultSiteLabels" }}cluster, site, region, datacenter, env{{ end }}
{{- define "etcd-warden.defaultReplicaLabels" }}job, instance, pod, node, host, hostname, zone, replica, prometheus_replica{{ end }}

{{- /* The labels for every alert, as YAML. */}}
{{- define "etcd-warden.alertLabels" }}
{{- $labels := .Values.prometheusRule.alertLabels }}
{{- if .Values.alertmanagerConfig.enabled }}
{{- $labels = merge (dict "namespace" .Release.Namespace) $labels }}
{{- end }}
{{- toYaml $labels }}
{{- end }}

{{- /* The site labels, separated by commas. A label that is fixed for every alert cannot identify a site. */}}
{{- define "etcd-warden.siteLabels" }}
{{- $sites := .Values.prometheusRule.siteLabels }}
{{- if kindIs "invalid" $sites }}{{ $sites = include "etcd-warden.defaultSiteLabels" . | splitList ", " }}{{ end }}
{{- range include "etcd-warden.alertLabels" . | fromYaml | keys }}{{ $sites = without $sites . }}{{ end }}
{{- join ", " $sites }}
{{- end }}

{{- /* Includes the fixed labels: Prometheus fails a rule whose alerts differ only in a label that it overwrites. */}}
{{- define "etcd-warden.replicaLabels" }}
{{- $labels := include "etcd-warden.defaultReplicaLabels" . | splitList ", " }}
{{- $more := default list .Values.prometheusRule.replicaLabels }}
{{- range include "etcd-warden.siteLabels" . | splitList ", " }}
  {{- if has . $more }}{{ fail (printf "prometheusRule.replicaLabels: %s is a site label; remove it from prometheusRule.siteLabels" .) }}{{ end }}
  {{- $labels = without $labels . }}
{{- end }}
{{- concat $labels $more (include "etcd-warden.alertLabels" . | fromYaml | keys | sortAlpha) | uniq | join ", " }}
{{- end }}

{{- /* (list $ path): the chart's file with the configured site and replica labels. */}}
{{- define "etcd-warden.withSiteLabels" }}
{{- $root := first . }}
{{- $old := include "etcd-warden.defaultSiteLabels" $root }}
{{- $new := include "etcd-warden.siteLabels" $root }}
{{- $text := $root.Files.Get (last .) }}
{{- if not $new }}{{ $text = replace (print $old ", ") "" $text }}{{ end }}
{{- $text | replace $old $new | replace (include "etcd-warden.defaultReplicaLabels" $root) (include "etcd-warden.replicaLabels" $root) }}
{{- end }}

{{- /* (list $ rule): rewrites the commands in the alert's description, so that they can be pasted. */}}
{{- define "etcd-warden.editCommands" }}
{{- $root := first . }}
{{- $rule := last . }}
{{- $text := $rule.annotations.description }}
{{- /* `kubectl exec` may fail during these, because the pod or the API server is down. */}}
{{- if has $rule.alert (list "EtcdClusterUnreachable" "EtcdNoLeader" "EtcdQuorumLost" "EtcdWardenDown") }}
  {{- with include "etcd-warden.nodeTools" $root }}
    {{- $text = replace "`etcd-warden status`" (printf "`sudo %s/etcd-warden status`" .) $text }}
  {{- end }}
{{- else }}
  {{- with include "etcd-warden.podCommand" $root }}{{ $text = replace "`etcd-warden " (printf "`%s " .) $text }}{{ end }}
{{- end }}
{{- $_ := set $rule.annotations "description" $text }}
{{- end }}

{{- /* Edits .stages in place. `for` and `severity` apply to the last one, labels and annotations to all. */}}
{{- define "etcd-warden.editStages" }}
{{- $rule := last .stages }}
{{- if hasKey .settings "for" }}{{ $_ := set $rule "for" (toString .settings.for) }}{{ end }}
{{- with .settings.severity }}{{ $_ := set $rule.labels "severity" . }}{{ end }}
{{- range $name, $value := .settings.labels }}
  {{- if has $name $.sites }}
    {{- fail (printf "prometheusRule.alerts.%s.labels.%s is a site label; remove it from prometheusRule.siteLabels" $rule.alert $name) }}
  {{- end }}
  {{- range $.stages }}{{ $_ := set .labels $name $value }}{{ end }}
{{- end }}
{{- range $name, $value := .settings.annotations }}
  {{- range $.stages }}{{ $_ := set .annotations $name $value }}{{ end }}
{{- end }}
{{- end }}

{{- /* Applies .settings to the alert .name in .rules, and marks unwanted rules as `removed`. */}}
{{- define "etcd-warden.editAlert" }}
{{- $path := print "prometheusRule.alerts." .name }}
{{- /* An alert that escalates has two rules, with the escalated one first. */}}
{{- $stages := list }}
{{- range .rules }}{{ if eq (toString .alert) $.name }}{{ $stages = append $stages . }}{{ end }}{{ end }}
{{- if not $stages }}{{ fail (print $path ": unknown alert; `etcd-warden help runbooks` lists the alerts") }}{{ end }}
{{- $escalates := gt (len $stages) 1 }}
{{- $initial := last $stages }}
{{- include "etcd-warden.editStages" (dict "sites" .sites "stages" $stages "settings" .settings) }}

{{- range $name, $value := .settings.thresholds }}
  {{- $pattern := printf "(?m)\\S+( # threshold: %s)$" (regexQuoteMeta $name) }}
  {{- $deprecated := and (eq $name "fallback") (has $.name (list "EtcdQuotaHigh" "EtcdQuotaCritical")) }}
  {{- if not (or $deprecated (regexMatch $pattern $initial.expr)) }}
    {{- $known := regexFindAll "# threshold: \\w+" $initial.expr -1 | uniq | join ", " | replace "# threshold: " "" }}
    {{- fail (printf "%s.thresholds.%s: unknown threshold; this alert has %s. Member, quota and latency thresholds are under clusters[].limits in the etcd-warden configuration" $path $name (default "none" $known)) }}
  {{- end }}
  {{- $_ := set $initial "expr" (regexReplaceAll $pattern $initial.expr (print (toJson $value) "${1}")) }}
{{- end }}

{{- with .settings.escalated }}
  {{- if not $escalates }}{{ fail (print $path ".escalated: this alert has only one severity; move its keys up one level") }}{{ end }}
  {{- include "etcd-warden.editStages" (dict "sites" $.sites "stages" (initial $stages) "settings" .) }}
{{- end }}

{{- if not (dig "enabled" true .settings) }}
  {{- range $stages }}{{ $_ := set . "removed" true }}{{ end }}
{{- else if and $escalates (eq (first $stages).labels.severity $initial.labels.severity) }}
  {{- /* Only the severity tells the two stages apart, so one rule now has to cover both. */}}
  {{- $_ := set $initial "expr" ($initial.expr | replace ", severity=\"warning\"" "" | printf "max without (severity) (%s)") }}
  {{- $_ := set (first $stages) "removed" true }}
{{- end }}
{{- end }}
