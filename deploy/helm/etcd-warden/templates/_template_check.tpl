{{- /* The operator rejects the whole PrometheusRule if one label or annotation is an invalid template. */}}

{{- /* (list $ path text): checks the syntax and the variables, like exporter/setup/template_check.cc. */}}
{{- define "etcd-warden.checkTemplate" }}
{{- $path := index . 1 }}
{{- $text := last . }}
{{- $variables := splitList " " "$labels $value $externalLabels $externalURL $activeAt $alertID $expr $for $groupID $interval $isPartial $type" }}

{{- /* Function names depend on the version of Prometheus and are left to promtool. Helm's parser rejects functions that it
does not know, so every word except Go's keywords becomes `print`. */}}
{{- $words := without (regexFindAll `[A-Za-z_]\w*` $text -1)
      "block" "break" "continue" "define" "else" "end" "if" "range" "template" "with" }}
{{- $text = regexReplaceAll (printf `([\s{(|=])(%s)\b` (append $words "print" | join "|")) $text "${1}print" }}

{{- /* Let Helm parse the text without running it. Its error quotes the source, which includes the path. */}}
{{- $text = regexReplaceAll `(\{\{-?\s*)define\b` $text "${1}with" }}
{{- $source := printf "fix the template in %s: {{if false}}" $path }}
{{- range $variables }}{{ $source = printf "%s{{%s := 0}}" $source . }}{{ end }}
{{- $_ := tpl (print $source $text " {{else}}{{end}}") (first .) }}
{{- end }}

{{- /* (list $ path value): checks every string in the value. */}}
{{- define "etcd-warden.checkTemplates" }}
{{- $value := last . }}
{{- if kindIs "map" $value }}
  {{- range $key, $child := $value }}
    {{- include "etcd-warden.checkTemplates" (list (first $) (print (index $ 1) "." $key) $child) }}
  {{- end }}
{{- else if contains "{{" (toString $value) }}
  {{- include "etcd-warden.checkTemplate" (list (first .) (index . 1) (toString $value)) }}
{{- end }}
{{- end }}
