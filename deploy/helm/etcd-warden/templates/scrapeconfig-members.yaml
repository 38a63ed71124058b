{{- if and (include "etcd-warden.inCluster" .) (eq (include "etcd-warden.memberMetrics" .) "proxy") }}
{{- $monitoring := .Values.monitoring }}
apiVersion: monitoring.coreos.com/v1alpha1
kind: ScrapeConfig
metadata:
  name: {{ include "etcd-warden.fullname" . }}-members
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-warden.monitoringLabels" . | nindent 4 }}
spec:
  {{- if (default dict .Values.scrapeConfig.members).enabled }}
  jobName: etcd
  {{- else }}
  jobName: warden-members
  # /sd/members sets job="etcd", which the stock etcd alerts would select.
  relabelings:
    - {action: replace, targetLabel: job, replacement: warden-members}
  {{- end }}
  scheme: {{ upper .Values.web.scheme }}
  scrapeInterval: {{ $monitoring.interval }}
  scrapeTimeout: {{ $monitoring.scrapeTimeout }}
  {{- with include "etcd-warden.httpClient" . }}
  {{- . | nindent 2 }}
  {{- end }}
  httpSDConfigs:
    - url: {{ include "etcd-warden.url" . }}/sd/members
      {{- with include "etcd-warden.httpClient" . }}
      {{- . | nindent 6 }}
      {{- end }}
{{- end }}
