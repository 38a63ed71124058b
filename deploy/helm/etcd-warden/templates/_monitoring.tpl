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

{{- /* Helm's own error for a missing CRD does not say which value asks for it. The check is skipped in `helm template`,
which knows no kinds, and in Argo CD, which gets no result from a lookup and may install the CRDs with this chart. */}}
{{- define "etcd-warden.checkOperator" -}}
{{- $scrape := .Values.scrapeConfig }}
{{- $needs := list
      (list "serviceMonitor.enabled=false" (include "etcd-warden.monitors" (list . "ServiceMonitor")) "v1/ServiceMonitor")
      (list "prometheusRule.enabled=false" (include "etcd-warden.monitors" (list . "PrometheusRule")) "v1/PrometheusRule")
      (list "alertmanagerConfig.enabled=false" .Values.alertmanagerConfig.enabled "v1alpha1/AlertmanagerConfig")
      (list "scrapeConfig.memberMetrics=" $scrape.memberMetrics "v1alpha1/ScrapeConfig")
      (list "scrapeConfig.clusters.enabled=false" $scrape.clusters.enabled "v1alpha1/ScrapeConfig")
      (list "scrapeConfig.members.enabled=false" ($scrape.members).enabled "v1alpha1/ScrapeConfig")
      (list "scrapeConfig.native.enabled=false" $scrape.native.enabled "v1alpha1/ScrapeConfig") }}
{{- $kinds := list }}
{{- $switches := list }}
{{- range $needs }}
{{- if and (index . 1) (not ($.Capabilities.APIVersions.Has (print "monitoring.coreos.com/" (last .)))) }}
{{- $kinds = append $kinds (last . | base) }}
{{- $switches = append $switches (first .) }}
{{- end }}
{{- end }}
{{- if and $kinds (include "etcd-warden.inCluster" .) (.Capabilities.APIVersions.Has "v1/Namespace") }}
{{- if lookup "v1" "Namespace" "" "kube-system" }}
{{- fail (printf (print "the cluster lacks the Prometheus Operator's CRDs for %s. Install the operator, or add --set %s. "
      "If prepare-chart wrote your values, you can instead repeat it in the same directory with --prometheus-release none")
      (uniq $kinds | join ", ") (join "," $switches)) }}
{{- end }}
{{- end }}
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
