{{- /* (list selector labels): "true" if the label selector matches. As in the operator, a missing one matches nothing. */}}
{{- define "etcd-warden.selects" -}}
{{- $selector := first . }}
{{- $labels := last . }}
{{- if kindIs "map" $selector }}
{{- $matches := true }}
{{- range $key, $value := $selector.matchLabels }}
{{- if not (and (hasKey $labels $key) (eq (get $labels $key) $value)) }}{{ $matches = false }}{{ end }}
{{- end }}
{{- range $selector.matchExpressions }}
{{- $found := hasKey $labels .key }}
{{- if .values }}{{ $found = and $found (has (get $labels .key) .values) }}{{ end }}
{{- if ne $found (has .operator (list "In" "Exists")) }}{{ $matches = false }}{{ end }}
{{- end }}
{{- if $matches }}true{{ end }}
{{- end }}
{{- end }}

{{- /* (list $ serverKind selectorPrefix consequence): a warning if no such server selects this release's objects. */}}
{{- define "etcd-warden.selectorWarning" -}}
{{- $root := index . 0 }}
{{- $kind := index . 1 }}
{{- $field := print (index . 2) "Selector" }}
{{- $namespaceField := print (index . 2) "NamespaceSelector" }}
{{- $namespace := $root.Release.Namespace }}
{{- $labels := include "etcd-warden.monitoringLabels" $root | fromYaml }}
{{- $namespaceLabels := dig "metadata" "labels" (dict "kubernetes.io/metadata.name" $namespace) (lookup "v1" "Namespace" "" $namespace) }}
{{- $reasons := list }}
{{- $selected := false }}
{{- if $root.Capabilities.APIVersions.Has (print "monitoring.coreos.com/v1/" $kind) }}
{{- range (lookup "monitoring.coreos.com/v1" $kind "" "").items }}
{{- $server := printf "%s/%s" .metadata.namespace .metadata.name }}
{{- $watches := eq .metadata.namespace $namespace }}
{{- if hasKey .spec $namespaceField }}
{{- $watches = include "etcd-warden.selects" (list (get .spec $namespaceField) $namespaceLabels) }}
{{- end }}
{{- if not $watches }}
{{- $reasons = append $reasons (printf "%s: add the %s namespace to its %s." $server $namespace $namespaceField) }}
{{- else if not (hasKey .spec $field) }}
{{- $reasons = append $reasons (printf "%s: set its %s." $server $field) }}
{{- else if include "etcd-warden.selects" (list (get .spec $field) $labels) }}
{{- $selected = true }}
{{- else }}
{{- $reasons = append $reasons (printf "%s: make monitoring.labels match its %s, %s." $server $field (toJson (get .spec $field))) }}
{{- end }}
{{- end }}
{{- end }}
{{- if not $selected }}

WARNING: no {{ $kind }} resource {{ index . 3 }}.
{{- range default (list "None was found in the cluster.") $reasons }}
  {{ . }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The lookups are opt-in, because Helm aborts if the user may not list these resources in all namespaces. */}}
{{- define "etcd-warden.monitoringNotes" -}}
{{- $scraped := include "etcd-warden.monitors" (list . "ServiceMonitor") }}
{{- if not $scraped }}

No ServiceMonitor was created. Set serviceMonitor.enabled, or configure Prometheus to scrape port {{ .Values.web.port }} of each pod.
{{- end }}
{{- if and .Values.webhook.tokenSecret.name (not .Values.alertmanagerConfig.enabled) }}

No heartbeat or backup alert will arrive until you set alertmanagerConfig.enabled, or add the Alertmanager routes yourself.
{{- end }}
{{- if .Values.monitoring.checkSelectors }}
{{- if $scraped }}
{{- include "etcd-warden.selectorWarning" (list . "Prometheus" "serviceMonitor" "will scrape the pods") }}
{{- end }}
{{- if or (include "etcd-warden.monitors" (list . "PrometheusRule")) .Values.alertmanagerConfig.enabled }}
{{- include "etcd-warden.selectorWarning" (list . "Prometheus" "rule" "will load the alert rules") }}
{{- end }}
{{- if .Values.alertmanagerConfig.enabled }}
{{- include "etcd-warden.selectorWarning" (list . "Alertmanager" "alertmanagerConfig" "will send the heartbeat and backup alerts") }}
{{- end }}
{{- else if $scraped }}

Nothing is scraped unless monitoring.labels matches your Prometheus. To verify that here, set monitoring.checkSelectors.
{{- end }}
{{- end }}
