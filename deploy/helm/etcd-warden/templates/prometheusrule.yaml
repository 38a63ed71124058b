{{- if include "etcd-warden.monitors" (list . "PrometheusRule") }}
{{- $labels := .Values.prometheusRule.alertLabels }}
{{- if .Values.alertmanagerConfig.enabled }}
{{- $labels = merge (dict "namespace" .Release.Namespace) $labels }}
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
    {{- $jobs := printf "%s|%[1]s-clusters" .Values.monitoring.jobName }}
    {{- range (.Files.Get "files/prometheusrule.yaml" | replace "warden|warden-clusters" $jobs | fromYaml).spec.groups }}
    {{- $rules := list }}
    {{- range .rules }}
    {{- if not (has (default "" .alert) $.Values.prometheusRule.leaveOut) }}
    {{- if .alert }}
    {{- $_ := set . "labels" (merge (dict) $labels (default dict .labels)) }}
    {{- end }}
    {{- $rules = append $rules . }}
    {{- end }}
    {{- end }}
    {{- if $rules }}
    - name: {{ .name }}
      rules: {{- toYaml $rules | nindent 8 }}
    {{- end }}
    {{- end }}
{{- end }}
