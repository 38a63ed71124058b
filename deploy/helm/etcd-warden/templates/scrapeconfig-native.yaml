{{- $native := .Values.scrapeConfig.native }}
{{- $query := printf "scheme=%s&port=%v" $native.scheme $native.port }}
{{- if and (include "etcd-warden.inCluster" .) (eq (include "etcd-warden.memberMetrics" .) "direct") }}
apiVersion: monitoring.coreos.com/v1alpha1
kind: ScrapeConfig
metadata:
  name: {{ include "etcd-warden.fullname" . }}-native
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-warden.monitoringLabels" . | nindent 4 }}
spec:
  jobName: {{ if $native.enabled }}{{ $native.jobName }}{{ else }}warden-members{{ end }}
  scheme: {{ upper $native.scheme }}
  scrapeInterval: {{ .Values.monitoring.interval }}
  scrapeTimeout: {{ .Values.monitoring.scrapeTimeout }}
  {{- with $native.tlsConfig }}
  tlsConfig: {{- toYaml . | nindent 4 }}
  {{- end }}
  httpSDConfigs:
    - url: {{ include "etcd-warden.url" . }}/sd/native?{{ $query }}
      {{- with include "etcd-warden.httpClient" . }}
      {{- . | nindent 6 }}
      {{- end }}
  relabelings:
    - {action: replace, sourceLabels: [__meta_etcd_cluster], targetLabel: etcd_cluster}
    - {action: replace, sourceLabels: [__meta_etcd_member_id], targetLabel: member_id}
    - {action: replace, sourceLabels: [__meta_etcd_member_name], targetLabel: member}
{{- end }}
