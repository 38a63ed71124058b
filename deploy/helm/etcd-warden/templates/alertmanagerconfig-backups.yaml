{{- if and (include "etcd-warden.inCluster" .) .Values.alertmanagerConfig.enabled }}
{{- $route := (.Files.Get "files/routes.yaml" | fromYaml).backups }}
{{- if not .Values.alertmanagerConfig.directRoute }}
{{- $names := dict "name" "alertname" "matchType" "=~" "value" "WardenBackupTrigger|EtcdWardenTest" }}
{{- $_ := set $route "matchers" (append $route.matchers $names) }}
{{- $_ := set $route "groupBy" (append $route.groupBy "source_alertname") }}
{{- end }}
apiVersion: monitoring.coreos.com/v1alpha1
kind: AlertmanagerConfig
metadata:
  name: {{ include "etcd-warden.fullname" . }}-backups
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-warden.monitoringLabels" . | nindent 4 }}
spec:
  # Alerts that ask for a backup. The operator adds `continue`, so that other routes match as well.
  route: {{- include "etcd-warden.route" $route | nindent 4 }}
  receivers:
    {{- include "etcd-warden.receiver" . | nindent 4 }}
  {{- if .Values.alertmanagerConfig.inhibitRules }}
  inhibitRules: {{- include "etcd-warden.withSiteLabels" (list . "files/inhibitrules.yaml") | fromYamlArray | toYaml | nindent 4 }}
  {{- end }}
{{- end }}
