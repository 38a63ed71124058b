{{- /* The container: the same in a pod of our own, in a static pod, and beside an etcd. */}}
{{- define "etcd-warden.container" -}}
- name: etcd-warden
  image: {{ include "etcd-warden.image" . | quote }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  command: [etcd-warden]
  # Commands write their receipts and reports into the working directory.
  workingDir: {{ ternary "/tmp" "/var/lib/etcd-warden" (eq .Values.storage.type "none") }}
  args:
    {{- include "etcd-warden.args" . | nindent 4 }}
  {{- $env := default list .Values.env }}
  {{- if .Values.rclone.configSecret.name }}
  {{- $file := printf "/run/secrets/etcd-warden/rclone/%s" .Values.rclone.configSecret.key }}
  {{- $env = prepend $env (dict "name" "RCLONE_CONFIG" "value" $file) }}
  {{- end }}
  {{- with (.Values.backups).endpoint }}
  {{- $env = prepend $env (dict "name" "AWS_ENDPOINT_URL" "value" .) }}
  {{- end }}
  {{- /* With these, hints refer to chart values and to the node's tools. */}}
  {{- if include "etcd-warden.hasConfigMap" . }}
  {{- $env = append $env (dict "name" "ETCD_WARDEN_CHART" "value" "true") }}
  {{- end }}
  {{- with include "etcd-warden.nodeTools" . }}
  {{- $env = append $env (dict "name" "ETCD_WARDEN_NODE_TOOLS" "value" .) }}
  {{- end }}
  {{- with include "etcd-warden.podCommand" . }}
  {{- $env = append $env (dict "name" "ETCD_WARDEN_POD_COMMAND" "value" .) }}
  {{- end }}
  {{- with $env }}
  env: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- $envFrom := default list .Values.envFrom }}
  {{- with (.Values.backups).credentialsSecret }}
  {{- $envFrom = prepend $envFrom (dict "secretRef" (dict "name" .)) }}
  {{- end }}
  {{- with $envFrom }}
  envFrom: {{- toYaml . | nindent 4 }}
  {{- end }}
  ports:
    - {name: {{ .Values.web.scheme }}, containerPort: {{ .Values.web.port }}, protocol: TCP}
  {{- include "etcd-warden.probes" . | trim | nindent 2 }}
  resources: {{- toYaml .Values.resources | nindent 4 }}
  securityContext:
    {{- include "etcd-warden.securityContext" . | nindent 4 }}
  volumeMounts:
    {{- include "etcd-warden.volumeMounts" . | nindent 4 }}
{{- end }}

{{- define "etcd-warden.securityContext" -}}
{{- $user := include "etcd-warden.runAsUser" . | int -}}
runAsUser: {{ $user }}
runAsNonRoot: {{ ne $user 0 }}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- /* A drill starts the program of an etcd process of its own user, through /proc/PID/exe. This
container only keeps such a process alive. The image may have no shell, and `etcd gateway` idles in
every version. It listens on a free port of loopback, and leads to no etcd. */}}
{{- define "etcd-warden.drillContainer" -}}
{{- with include "etcd-warden.drillImage" . -}}
- name: etcd-for-drills
  image: {{ quote . }}
  imagePullPolicy: IfNotPresent
  command: [etcd, gateway, start, "--listen-addr=127.0.0.1:0", "--endpoints=127.0.0.1:1"]
  resources:
    requests: {cpu: 1m, memory: 16Mi}
    limits: {memory: 64Mi}
  securityContext:
    {{- include "etcd-warden.securityContext" $ | nindent 4 }}
{{- end }}
{{- end }}

{{- /* The nodes already have the image of kubeadm's etcd pods. Without a cluster to ask, as in `helm template`, "auto" is
a recent release, which can also start from the backups of older ones. */}}
{{- define "etcd-warden.drillImage" -}}
{{- $image := default "" (.Values.etcd).image }}
{{- if eq $image "auto" }}
{{- $used := list }}
{{- range (lookup "v1" "Pod" "kube-system" "").items }}
{{- if eq (dig "metadata" "labels" "component" "" .) "etcd" }}
{{- range .spec.containers }}{{ if eq .name "etcd" }}{{ $used = append $used .image }}{{ end }}{{ end }}
{{- end }}
{{- end }}
{{- $image = sortAlpha $used | last | default "registry.k8s.io/etcd:3.6.4-0" }}
{{- end }}
{{- $image }}
{{- end }}

{{- define "etcd-warden.args" -}}
{{- $web := .Values.web -}}
- serve
- --config.file=/etc/etcd-warden/etcd-warden.yaml
- --web.listen-address=:{{ $web.port }}
{{- $file := $web.configFile }}
{{- if $web.configSecret.name }}
{{- $file = printf "/run/secrets/etcd-warden/web/%s" $web.configSecret.key }}
{{- end }}
{{- if $file }}
- --web.config.file={{ $file }}
- --web.health-without-auth
{{- end }}
- --log.level={{ .Values.log.level }}
- --log.format={{ .Values.log.format }}
{{- range .Values.extraArgs }}
- {{ . | quote }}
{{- end }}
{{- end }}

{{- define "etcd-warden.probes" -}}
{{- $paths := dict "livenessProbe" "/-/healthy" "readinessProbe" "/-/ready"
      "startupProbe" "/-/healthy" }}
{{- range $probe, $path := $paths }}
{{- $web := $.Values.web }}
{{ $probe }}:
  {{- if $web.clientCertificates }}
  tcpSocket: {port: {{ $web.scheme }}}
  {{- else }}
  httpGet: {path: {{ $path }}, port: {{ $web.scheme }}, scheme: {{ upper $web.scheme }}}
  {{- end }}
  {{- toYaml (index $.Values $probe) | nindent 2 }}
{{- end }}
{{- end }}
