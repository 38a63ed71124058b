{{- define "etcd-warden.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- define "etcd-warden.fullname" -}}
{{- if .Values.fullnameOverride }}
{{- .Values.fullnameOverride | trunc 63 | trimSuffix "-" }}
{{- else }}
{{- $name := include "etcd-warden.name" . }}
{{- $full := ternary .Release.Name (printf "%s-%s" .Release.Name $name)
      (contains $name .Release.Name) }}
{{- $full | trunc 63 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{- define "etcd-warden.selectorLabels" -}}
app.kubernetes.io/name: {{ include "etcd-warden.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "etcd-warden.labels" -}}
{{ include "etcd-warden.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "etcd-warden.serviceAccountName" -}}
{{- if .Values.serviceAccount.create }}
{{- default (include "etcd-warden.fullname" .) .Values.serviceAccount.name }}
{{- else }}
{{- default "default" .Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{- define "etcd-warden.image" -}}
{{- $image := .Values.image }}
{{- $message := print "image.repository is required: only a released chart has a default image, so "
      "build and push your own" }}
{{- $repository := required $message $image.repository }}
{{- if $image.digest }}
{{- printf "%s@%s" $repository $image.digest }}
{{- else }}
{{- printf "%s:%s" $repository (default .Chart.AppVersion $image.tag) }}
{{- end }}
{{- end }}

{{- /* The Service's. */}}
{{- define "etcd-warden.url" -}}
{{- $host := printf "%s.%s.svc" (include "etcd-warden.fullname" .) .Release.Namespace }}
{{- printf "%s://%s:%v" .Values.web.scheme $host .Values.web.port }}
{{- end }}

{{- /* "true" or nothing: whether objects for the cluster are rendered, and pods among them. */}}
{{- define "etcd-warden.inCluster" -}}
{{- if or (include "etcd-warden.inMemberPods" .) (not (has .Values.mode (list "static-pod" "sidecar"))) }}true{{ end }}
{{- end }}

{{- define "etcd-warden.runsPods" -}}
{{- if has .Values.mode (list "deployment" "statefulset") }}true{{ end }}
{{- end }}

{{- /* How a user runs etcd-warden in this release's pod, or nothing. */}}
{{- define "etcd-warden.podCommand" -}}
{{- if include "etcd-warden.runsPods" . -}}
kubectl -n {{ .Release.Namespace }} exec {{ .Values.mode }}/{{ include "etcd-warden.fullname" . }} -- etcd-warden
{{- else if include "etcd-warden.inMemberPods" . -}}
{{- /* The chart does not know the name of etcd's StatefulSet, but its own Service selects those pods. */ -}}
kubectl -n {{ .Release.Namespace }} exec service/{{ include "etcd-warden.fullname" . }} -c etcd-warden -- etcd-warden
{{- end }}
{{- end }}

{{- /* "true" for the defaults of a new installation. They need a value, because `helm template` cannot tell an
installation from an upgrade, and some of them keep fewer backups. */}}
{{- define "etcd-warden.newDefaults" -}}
{{- if ge (int .Values.defaultsVersion) 2 }}true{{ end }}
{{- end }}
