{{- if and (include "etcd-warden.inCluster" .) .Values.alertmanagerConfig.enabled (not .Values.alertmanagerConfig.directRoute) }}
{{- $matchers := list }}
{{- range (.Files.Get "files/routes.yaml" | fromYaml).backups.matchers }}
{{- $matchers = append $matchers (printf "%s%s%q" .name .matchType .value) }}
{{- end }}
{{- /* Labels that routes commonly match get the prefix source_, which exporter/webhook/notification.cc removes. */}}
{{- $renamed := concat (list "severity" "namespace" "team" "service") (keys (default dict .Values.prometheusRule.alertLabels)) }}
{{- range .Values.prometheusRule.alerts }}
{{- $renamed = concat $renamed (keys (default dict .labels) (default dict (.escalated).labels)) }}
{{- end }}
{{- $renamed = without $renamed "alertname" "backup" "etcd_cluster" | uniq | sortAlpha }}
{{- $labels := dict "alertstate" "" }}
{{- range $renamed }}{{ $_ := set $labels . "" }}{{ end }}
{{- $_ := set $labels "severity" "none" }}
{{- $_ := set $labels "namespace" .Release.Namespace }}
# An alert that matches an AlertmanagerConfig skips the default receiver. So the webhook gets a copy of each
# alert that requests a backup, and the original is routed as usual.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "etcd-warden.fullname" . }}-trigger
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-warden.monitoringLabels" . | nindent 4 }}
spec:
  groups:
    - name: etcd-warden-trigger
      interval: 5s  # delays the backup by up to this time
      rules:
        - alert: WardenBackupTrigger
          expr: |
            {{ range $renamed }}label_replace({{ end }}label_replace(
              ALERTS{alertstate="firing", {{ join ", " $matchers }}, alertname!="WardenBackupTrigger"},
              {{- range $renamed }}
              "source_{{ . }}", "$1", "{{ . }}", "(.+)"),
              {{- end }}
              "source_alertname", "$1", "alertname", "(.+)")
          labels: {{- toYaml $labels | nindent 12 }}
          annotations:
            summary: {{ "{{ $labels.source_alertname }} requests a backup of {{ $labels.etcd_cluster }}" | quote }}
            description: This alert is only for etcd-warden's webhook. If it notified you, route it to an empty receiver. Do not silence it.
{{- end }}
