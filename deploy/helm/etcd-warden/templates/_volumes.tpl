{{- /* The Secrets, as a mapping from the name of the directory below /run/secrets/etcd-warden. */}}
{{- define "etcd-warden.secrets" -}}
{{- $v := .Values }}
{{- $named := dict "webhook" $v.webhook.tokenSecret.name "api" $v.api.tokenSecret.name
      "rclone" $v.rclone.configSecret.name "web" $v.web.configSecret.name }}
{{- $secrets := dict }}
{{- range $directory, $name := $named }}
{{- if $name }}{{ $_ := set $secrets $directory $name }}{{ end }}
{{- end }}
{{- range $v.secrets }}{{ $_ := set $secrets . . }}{{ end }}
{{- toYaml $secrets }}
{{- end }}

{{- define "etcd-warden.volumeMounts" -}}
- {name: warden-config, mountPath: /etc/etcd-warden, readOnly: true}
- {name: warden-tmp, mountPath: /tmp}
{{- if ne (include "etcd-warden.tlsSource" .) "none" }}
- {name: warden-pki, mountPath: /etc/kubernetes/pki/etcd, readOnly: true}
{{- end }}
{{- if eq (include "etcd-warden.storageType" .) "member" }}
- {name: {{ default "data" .Values.storage.sidecarVolume }}, mountPath: /var/lib/etcd-warden, subPath: etcd-warden}
{{- else if ne .Values.storage.type "none" }}
- {name: warden-backups, mountPath: /var/lib/etcd-warden}
{{- end }}
{{- if include "etcd-warden.hasScratch" . }}
- {name: warden-backups, mountPath: /var/lib/scratch, subPath: .scratch}
{{- end }}
{{- if (.Values.controlPlaneFiles).enabled }}
- {name: warden-sealed, mountPath: /run/etcd-warden-files, readOnly: true}
{{- end }}
{{- if include "etcd-warden.etcdSecrets" . }}
- {name: warden-etcd, mountPath: /run/secrets/etcd, readOnly: true}
{{- end }}
{{- if ((.Values.backups).keySecret).name }}
- {name: warden-key, mountPath: /run/secrets/backups, readOnly: true}
{{- end }}
{{- range $directory, $_ := include "etcd-warden.secrets" . | fromYaml }}
- name: secret-{{ $directory }}
  mountPath: /run/secrets/etcd-warden/{{ $directory }}
  readOnly: true
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "etcd-warden.volumes" -}}
- name: warden-config
  {{- if include "etcd-warden.hasConfigMap" . }}
  configMap: {name: {{ include "etcd-warden.fullname" . }}}
  {{- else }}
  hostPath: {path: /etc/etcd-warden, type: Directory}
  {{- end }}
- name: warden-tmp
  emptyDir: {}
{{- if eq (include "etcd-warden.tlsSource" .) "hostPath" }}
- name: warden-pki
  {{- /* The kubelet checks a type in its own mount namespace, which on Talos has no /system. */}}
  hostPath: {path: {{ .Values.tls.hostPath }}{{ if not (hasPrefix "/system/" .Values.tls.hostPath) }}, type: Directory{{ end }}}
{{- else if eq .Values.tls.source "secret" }}
- name: warden-pki
  secret: {secretName: {{ .Values.tls.secretName }}, defaultMode: 0440}
{{- end }}
{{- include "etcd-warden.backupVolume" . }}
{{- include "etcd-warden.nodeVolumes" . }}
{{- with include "etcd-warden.etcdSecrets" . }}
- name: warden-etcd
  projected:
    defaultMode: 0440
    sources: {{- trim . | nindent 6 }}
{{- end }}
{{- with ((.Values.backups).keySecret).name }}
- name: warden-key
  secret:
    secretName: {{ quote . }}
    defaultMode: 0440
    items: [{key: {{ quote $.Values.backups.keySecret.key }}, path: recovery.key}]
{{- end }}
{{- range $directory, $name := include "etcd-warden.secrets" . | fromYaml }}
- name: secret-{{ $directory }}
  secret: {secretName: {{ $name }}, defaultMode: 0440}
{{- end }}
{{- with .Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- /* A StatefulSet brings its own, from volumeClaimTemplates. */}}
{{- define "etcd-warden.backupVolume" -}}
{{- $storage := .Values.storage }}
{{- $type := include "etcd-warden.storageType" . }}
{{- if eq $type "hostPath" }}
- name: warden-backups
  hostPath: {path: {{ $storage.hostPath }}, type: DirectoryOrCreate}
{{- else if and (eq $type "pvc") (eq .Values.mode "deployment") }}
- name: warden-backups
  persistentVolumeClaim:
    claimName: {{ default (include "etcd-warden.fullname" .) $storage.pvc.existingClaim }}
{{- end }}
{{- end }}

{{- define "etcd-warden.claimSpec" -}}
accessModes: {{- toYaml .Values.storage.pvc.accessModes | nindent 2 }}
{{- with .Values.storage.pvc.storageClassName }}
storageClassName: {{ . }}
{{- end }}
resources:
  requests: {storage: {{ .Values.storage.pvc.size }}}
{{- end }}
