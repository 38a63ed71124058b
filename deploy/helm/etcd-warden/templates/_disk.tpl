{{- /* The default for backup.disk.min_free, as in exporter/machine/backup_disk.cc. */}}
{{- define "etcd-warden.minFree" -}}
{{- $type := include "etcd-warden.storageType" . }}
{{- /* These provisioners make a directory on the node's disk instead of a volume. So can an unnamed default class. */}}
{{- $onNode := regexMatch "^$|local-?path|host-?path" (default "" (.Values.storage.pvc).storageClassName) }}
{{- if eq $type "member" }}etcd
{{- else if and (eq $type "pvc") (not $onNode) }}1%
{{- /* K3s and RKE2 evict pods below 5% free, and other kubelets below 15%. */}}
{{- else if regexMatch "[+-](k3s|rke2)" .Capabilities.KubeVersion.Version }}[etcd, 7%]
{{- else }}[etcd, 15%]
{{- end }}
{{- end }}

{{- /* (list $ backup): adds the disk settings that `init` writes, in place. Keys that are already set win. */}}
{{- define "etcd-warden.addDiskBudget" }}
{{- $backup := last . }}
{{- $disk := printf "{min_free: %s, compress: true, when_full: thin}" (include "etcd-warden.minFree" (first .)) | fromYaml }}
{{- range $key, $value := $backup.disk }}{{ $_ := set $disk $key $value }}{{ end }}
{{- $_ := set $backup "disk" $disk }}
{{- with $backup.retention }}
  {{- /* keep_incidents would override a rule for alert backups. */}}
  {{- $hasAlertRule := hasKey . "keep_incidents" }}
  {{- range .rules }}{{ if eq (toString .class) "alert" }}{{ $hasAlertRule = true }}{{ end }}{{ end }}
  {{- if not $hasAlertRule }}{{ $_ := set . "keep_incidents" 5 }}{{ end }}
  {{- $default := list (dict "keep_last" 24 "daily" 7 "weekly" 4) }}
  {{- if and $backup.archive (eq (toJson .rules) (toJson $default)) }}{{ $_ := set (first .rules) "keep_last" 3 }}{{ end }}
{{- end }}
{{- end }}
