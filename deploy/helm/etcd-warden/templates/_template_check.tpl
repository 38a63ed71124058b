{{- /* The operator rejects the whole PrometheusRule if one label or annotation is an invalid template. */}}

{{- /* (list $ path text). The names must match exporter/setup/template_check.cc. */}}
{{- define "etcd-warden.checkTemplate" }}
{{- $path := index . 1 }}
{{- $text := last . }}
{{- $variables := splitList " " "$labels $value $externalLabels $externalURL $activeAt $alertID $expr $for $groupID $interval $isPartial $type" }}
{{- $builtins := splitList " " (print
      "and block break call continue define else end eq false ge gt html if index js le len lt ne "
      "nil not or print printf println range slice template true urlquery with") }}
{{- $functions := splitList " " (print
      "args crlfEscape externalURL first formatTime graphLink htmlEscape humanize humanize1024 "
      "humanizeDuration humanizePercentage humanizeTimestamp jsonEscape label match now "
      "parseDuration parseDurationTime pathEscape pathPrefix query queryEscape quotesEscape "
      "reReplaceAll safeHtml sortByLabel stripDomain stripPort strvalue tableLink title toDuration "
      "toLower toTime toUpper urlQueryEscape value") }}

{{- /* Helm's parser would accept Helm's own functions, such as `upper`. */}}
{{- $literal := print `(?s:/\*.*?\*/)|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|` "`[^`]*`" }}
{{- range regexFindAll (print `\{\{(?:` $literal `|[^}])*\}\}`) $text -1 }}
  {{- range regexFindAll (print $literal `|[$.]?[\pL\w]+`) . -1 }}
    {{- if and (regexMatch `^[\pL_]` .) (not (has . (concat $builtins $functions))) }}
      {{- fail (printf "%s: invalid template: unknown function %s; see the Prometheus template reference" $path .) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* Let Helm parse the text without running it. Its error quotes the source, which includes the path. */}}
{{- $text = regexReplaceAll (printf `([^$.\w])(%s)\b` (join "|" $functions)) $text "${1}print" }}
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
