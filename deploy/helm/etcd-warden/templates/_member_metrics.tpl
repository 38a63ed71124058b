{{- /* How Prometheus scrapes etcd's own metrics: "proxy", "direct" or "". The deprecated switches win, so
       that an upgrade does not rename their job. */}}
{{- define "etcd-warden.memberMetrics" }}
{{- with .Values.scrapeConfig }}
{{- if (default dict .members).enabled }}proxy
{{- else if .native.enabled }}direct
{{- else }}{{ default "" .memberMetrics }}
{{- end }}
{{- end }}
{{- end }}
