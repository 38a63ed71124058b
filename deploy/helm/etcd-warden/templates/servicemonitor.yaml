{{- if include "etcd-warden.monitors" (list . "ServiceMonitor") }}
{{- $monitoring := .Values.monitoring }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "etcd-warden.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-warden.monitoringLabels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "etcd-warden.selectorLabels" . | nindent 6 }}
  namespaceSelector:
    matchNames: [{{ .Release.Namespace }}]
  endpoints:
    - port: {{ .Values.web.scheme }}
      scheme: {{ .Values.web.scheme }}
      {{- with include "etcd-warden.httpClient" . }}
      {{- . | nindent 6 }}
      {{- end }}
      path: /metrics
      interval: {{ $monitoring.interval }}
      scrapeTimeout: {{ $monitoring.scrapeTimeout }}
      {{- if .Values.scrapeConfig.clusters.enabled }}
      # The clusters have separate scrapes.
      params:
        collect[]: [self]
      {{- end }}
      relabelings:
        # Without this rule, the job would have the name of the Service, which contains "etcd": see
        # monitoring.jobName.
        - {action: replace, targetLabel: job, replacement: {{ $monitoring.jobName | quote }}}
        {{- with .Values.serviceMonitor.relabelings }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.serviceMonitor.metricRelabelings }}
      metricRelabelings: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
