{{- if and (include "etcd-warden.inCluster" .) .Values.alertmanagerConfig.enabled }}
{{- $route := (.Files.Get "files/routes.yaml" | fromYaml).heartbeat }}
{{- $name := dict "name" "alertname" "matchType" "=" "value" (dig "webhook" "heartbeat" "Watchdog" .Values.config) }}
{{- $_ := set $route "matchers" (append $route.matchers $name) }}
# The heartbeat needs a separate object, because a route of the operator cannot match "backup or heartbeat". A route that
# matches more would keep other alerts from their receivers.
apiVersion: monitoring.coreos.com/v1alpha1
kind: AlertmanagerConfig
metadata:
  name: {{ include "etcd-warden.fullname" . }}-heartbeat
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-warden.monitoringLabels" . | nindent 4 }}
spec:
  route: {{- include "etcd-warden.route" $route | nindent 4 }}
  receivers:
    {{- include "etcd-warden.receiver" . | nindent 4 }}
{{- end }}
