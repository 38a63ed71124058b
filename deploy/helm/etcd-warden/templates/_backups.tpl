{{- /* The entries of `clusters`, with the key and the destination of `backups`. */}}
{{- define "etcd-warden.clusters" -}}
{{- $clusters := deepCopy .Values.config.clusters }}
{{- if (.Values.etcd).service }}
{{- $cluster := include "etcd-warden.serviceCluster" . | fromYaml }}
{{- $clusters = list (mergeOverwrite $cluster (deepCopy (default dict .Values.etcd.config))) }}
{{- end }}
{{- $backups := default dict .Values.backups }}
{{- $key := "/run/secrets/backups/recovery.key" }}
{{- $new := include "etcd-warden.newDefaults" . }}
{{- range $clusters }}
{{- with .backup }}
{{- if or $.Values.storage.diskBudget $new }}{{ include "etcd-warden.addDiskBudget" (list $ .) }}{{ end }}
{{- if and ($backups.keySecret).name (not .manifest_key_file) }}
{{- $_ := set . "manifest_key_file" $key }}
{{- end }}
{{- if $backups.destination }}
{{- $destination := include "etcd-warden.destination" $backups | fromYaml }}
{{- if and $destination.retention (or (eq (toString $backups.retentionScope) "cluster") (and $new (not $backups.retentionScope))) }}
{{- $_ := set $destination.retention "scope" "cluster" }}
{{- end }}
{{- $_ := set . "destinations" (prepend (default list .destinations) $destination) }}
{{- if and $backups.ageRecipients $backups.drillsDecrypt (hasKey . "drill") (dig "drill" "copies" true .) }}
{{- $_ := set . "drill" (mergeOverwrite (dict "age_identity_file" $key) .drill) }}
{{- end }}
{{- if and (hasKey . "drill") (include "etcd-warden.hasScratch" $) }}
{{- $_ := set . "drill" (mergeOverwrite (dict "scratch" "/var/lib/scratch") .drill) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if and (.Values.controlPlaneFiles).enabled (first $clusters).backup }}
{{- $files := dict }}
{{- with .Values.controlPlaneFiles.ageRecipients }}{{ $_ := set $files "age_recipients" . }}{{ end }}
{{- with include "etcd-warden.addedPaths" . | fromYamlArray }}{{ $_ := set $files "paths" . }}{{ end }}
{{- $_ := set (first $clusters).backup "files" $files }}
{{- end }}
{{- toYaml $clusters }}
{{- end }}

{{- /* The same name and settings as `etcd-warden init` chooses. */}}
{{- define "etcd-warden.destination" -}}
name: offsite
remote: {{ quote .destination }}
compression: zstd
{{- with .storage }}
storage: {{ toJson . }}
{{- end }}
{{- with .ageRecipients }}
age_recipients: {{ toJson . }}
{{- end }}
{{- if .putOnly }}
put_only: true
{{- else }}
retention:
  rules: {{ toJson .retention }}
{{- end }}
{{- end }}

{{- /* Many provisioners make volumes that every user can change, and a drill refuses to work below
such a directory. So an init container makes a directory of our own, which gets a separate mount.
Only rclone can do that in the image, and only a destination proves that the image has rclone. */}}
{{- define "etcd-warden.hasScratch" -}}
{{- if and (.Values.backups).destination (eq (include "etcd-warden.storageType" .) "pvc") }}true{{ end }}
{{- end }}

{{- define "etcd-warden.scratchContainer" -}}
- name: make-scratch
  image: {{ include "etcd-warden.image" . | quote }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  command: [rclone, mkdir, --config=/dev/null, /var/lib/etcd-warden/.scratch]
  resources: {{- toYaml .Values.resources | nindent 4 }}
  securityContext:
    {{- include "etcd-warden.securityContext" . | nindent 4 }}
  volumeMounts:
    - {name: warden-backups, mountPath: /var/lib/etcd-warden}
{{- end }}

{{- /* The port of a URL. */}}
{{- define "etcd-warden.port" -}}
{{- $url := urlParse . }}
{{- regexFind ":[0-9]+$" $url.host | trimPrefix ":" | default (ternary "80" "443" (eq $url.scheme "http")) }}
{{- end }}

{{- define "etcd-warden.storePorts" -}}
{{- $ports := list }}
{{- range .Values.networkPolicy.storePorts }}{{ $ports = append $ports (int .) }}{{ end }}
{{- $storage := default dict (.Values.backups).storage }}
{{- range compact (list (.Values.backups).endpoint $storage.endpoint $storage.proxy_url) }}
{{- $ports = append $ports (include "etcd-warden.port" . | int) }}
{{- end }}
{{- toJson (uniq $ports) }}
{{- end }}

{{- define "etcd-warden.checkBackups" -}}
{{- $backups := default dict .Values.backups }}
{{- if or $backups.destination ($backups.keySecret).name }}
{{- $count := 0 }}
{{- range include "etcd-warden.clusters" . | fromYamlArray }}
{{- if .backup }}{{ $count = add1 $count }}{{ end }}
{{- end }}
{{- if ne (int $count) 1 }}
{{- fail (printf (print "backups.destination and backups.keySecret require exactly one cluster with "
      "backups, found %d; set a destination and key for each cluster in "
      "config.clusters") $count) }}
{{- end }}
{{- end }}
{{- if $backups.destination }}
{{- if not $backups.keySecret.name }}
{{- fail (print "backups.destination requires a signing key: run `openssl rand -hex 32 "
      ">recovery.key`, store the file outside the cluster, create a Secret from it, "
      "and set backups.keySecret.name") }}
{{- end }}
{{- else if or $backups.ageRecipients $backups.putOnly }}
{{- fail "backups.ageRecipients and backups.putOnly require backups.destination" }}
{{- end }}
{{- end }}
