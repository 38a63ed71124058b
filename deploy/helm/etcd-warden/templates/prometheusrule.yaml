{{- if include "etcd-warden.monitors" (list . "PrometheusRule") }}
{{- include "etcd-warden.checkTemplates" (list . "prometheusRule" .Values.prometheusRule) }}
{{- $labels := include "etcd-warden.alertLabels" . | fromYaml }}
{{- $sites := include "etcd-warden.siteLabels" . | splitList ", " }}
{{- $jobs := printf "%s|%[1]s-clusters" .Values.monitoring.jobName }}
{{- $file := include "etcd-warden.withSiteLabels" (list . "files/prometheusrule.yaml") }}
{{- $groups := ($file | replace "warden|warden-clusters" $jobs | fromYaml).spec.groups }}
{{- $all := list }}
{{- range $groups }}{{ $all = concat $all .rules }}{{ end }}
{{- range $all }}
{{- if .alert }}{{ $_ := set . "labels" (merge (dict) $labels .labels) }}{{ end }}
{{- if .alert }}{{ include "etcd-warden.editCommands" (list $ .) }}{{ end }}
{{- if and .alert $.Values.prometheusRule.runbookURL }}
{{- $_ := set .annotations "runbook_url" (replace "%s" .alert $.Values.prometheusRule.runbookURL) }}
{{- end }}
{{- end }}
{{- range $name, $settings := .Values.prometheusRule.alerts }}
{{- include "etcd-warden.editAlert" (dict "rules" $all "sites" $sites "name" $name "settings" $settings) }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "etcd-warden.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-warden.monitoringLabels" . | nindent 4 }}
spec:
  groups:
    {{- range $groups }}
    {{- $rules := list }}
    {{- range .rules }}
    {{- if not (or .removed (has (default "" .alert) $.Values.prometheusRule.leaveOut)) }}
    {{- $rules = append $rules . }}
    {{- end }}
    {{- end }}
    {{- if $rules }}
    - name: {{ .name }}
      rules: {{- toYaml $rules | nindent 8 }}
    {{- end }}
    {{- end }}
{{- end }}
