{{- define "etcd-warden.monitoringLabels" -}}
{{ include "etcd-warden.labels" . }}
{{- with .Values.monitoring.labels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- /* "true" or nothing: whether the object of the Prometheus operator with this kind is made. */}}
{{- define "etcd-warden.monitors" -}}
{{- $root := first . }}
{{- $kind := last . }}
{{- $enabled := (index $root.Values (untitle $kind)).enabled }}
{{- if eq (toString $enabled) "auto" }}
{{- $known := $root.Capabilities.APIVersions.Has (print "monitoring.coreos.com/v1/" $kind) }}
{{- $enabled = and ($root.Values.etcd).service $known }}
{{- end }}
{{- if and (include "etcd-warden.inCluster" $root) $enabled }}true{{ end }}
{{- end }}

{{- /* How Prometheus speaks to etcd-warden's own HTTP server. */}}
{{- define "etcd-warden.httpClient" -}}
{{- $client := dict }}
{{- range $key := list "basicAuth" "tlsConfig" }}
{{- with index $.Values.monitoring $key }}{{ $_ := set $client $key . }}{{ end }}
{{- end }}
{{- if $client }}{{ toYaml $client }}{{ end }}
{{- end }}

{{- /* toYaml leaves "=" unquoted, which YAML 1.1 parsers such as Ansible's reject. */}}
{{- define "etcd-warden.route" -}}
{{ toYaml . | replace "matchType: =\n" "matchType: \"=\"\n" }}
{{- end }}

{{- /* The webhook as a receiver of an AlertmanagerConfig. */}}
{{- define "etcd-warden.receiver" -}}
- name: etcd-warden
  webhookConfigs:
    - url: {{ include "etcd-warden.url" . }}/api/v1/alerts/webhook
      sendResolved: true
      httpConfig:
        authorization:
          type: Bearer
          credentials: {{- toYaml .Values.webhook.tokenSecret | nindent 12 }}
        {{- with .Values.monitoring.tlsConfig }}
        tlsConfig: {{- toYaml . | nindent 10 }}
        {{- end }}
{{- end }}
