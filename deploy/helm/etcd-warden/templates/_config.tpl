{{- /* etcd-warden.yaml: .Values.config, with the files of the Secrets that other values name. */}}
{{- define "etcd-warden.config" -}}
{{- $config := deepCopy .Values.config }}
{{- $_ := set $config "clusters" (include "etcd-warden.clusters" . | fromYamlArray) }}
{{- if and (include "etcd-warden.newDefaults" .) (not (hasKey (default dict $config.scrape) "message_labels")) }}
{{- $_ := set $config "scrape" (set (default dict $config.scrape) "message_labels" false) }}
{{- end }}
{{- range $section := list "webhook" "api" }}
{{- with (index $.Values $section).tokenSecret }}
{{- if .name }}
{{- $file := printf "/run/secrets/etcd-warden/%s/%s" $section .key }}
{{- $given := default dict (get $config $section) }}
{{- $_ := set $config $section (mergeOverwrite (dict "bearer_token_file" $file) $given) }}
{{- end }}
{{- end }}
{{- end }}
{{- if eq (include "etcd-warden.memberMetrics" .) "proxy" }}
{{- range $config.clusters }}
{{- $_ := set . "member_metrics" (mergeOverwrite (dict "proxy" true) (default dict .member_metrics)) }}
{{- end }}
{{- end }}
{{- toYaml $config }}
{{- end }}

{{- /* What the schema cannot say, since it is about several values at once. */}}
{{- define "etcd-warden.check" -}}
{{- include "etcd-warden.checkEtcd" . }}
{{- include "etcd-warden.checkMode" . }}
{{- include "etcd-warden.checkBackups" . }}
{{- include "etcd-warden.checkMonitoring" .Values }}
{{- include "etcd-warden.checkOperator" . }}
{{- include "etcd-warden.checkReaders" . }}
{{- include "etcd-warden.checkNodeTools" . }}
{{- include "etcd-warden.checkControlPlaneFiles" . }}
{{- if and (eq .Values.tls.source "secret") (not .Values.tls.secretName) }}
{{- fail "tls.source=secret requires tls.secretName" }}
{{- end }}
{{- range include "etcd-warden.clusters" . | fromYamlArray }}
{{- include "etcd-warden.checkCluster" (dict "cluster" . "values" $.Values) }}
{{- end }}
{{- end }}

{{- /* A release that is there already keeps working as it did. */}}
{{- define "etcd-warden.checkReaders" -}}
{{- $web := .Values.web }}
{{- $closed := or $web.configSecret.name $web.configFile }}
{{- range .Values.extraArgs }}
{{- if hasPrefix "--web.config.file" . }}{{ $closed = "by hand" }}{{ end }}
{{- end }}
{{- if and (ne .Values.mode "external") .Release.IsInstall (not $closed) (not $web.open) }}
{{- fail (print "web: no authentication is configured; set web.configSecret.name "
      "(web.configFile in static-pod and sidecar mode), or set web.open=true to "
      "allow anyone who can reach the port") }}
{{- end }}
{{- end }}

{{- define "etcd-warden.checkMode" -}}
{{- $storage := include "etcd-warden.storageType" . }}
{{- with .Values }}
{{- $named := list .webhook.tokenSecret.name .api.tokenSecret.name .rclone.configSecret.name
      .web.configSecret.name (.backups).credentialsSecret ((.backups).keySecret).name | compact }}
{{- $secrets := or $named .secrets .envFrom }}
{{- if and (has .mode (list "static-pod" "sidecar")) (not (.etcd).service) $secrets }}
{{- fail (printf (print
      "mode %s: a static pod cannot use Secrets; put the files into /etc/etcd-warden on the node, "
      "name them in etcd-warden.yaml, and leave tokenSecret, configSecret, secrets, envFrom and "
      "backups empty")
      .mode) }}
{{- end }}
{{- if and (include "etcd-warden.inMemberPods" $) .scrapeConfig.clusters.enabled }}
{{- fail "scrapeConfig.clusters would scrape only one sidecar; use serviceMonitor instead" }}
{{- end }}
{{- if and (eq .mode "sidecar") (not (.etcd).service) (not .hostNetwork) }}
{{- fail (print "mode=sidecar requires hostNetwork=true, because kubeadm's etcd pod uses the "
      "host network") }}
{{- end }}
{{- if and (eq .mode "sidecar") (.etcd).image }}
{{- fail "etcd.image needs a shared process namespace, which a sidecar lacks; use mode=static-pod or mode=deployment" }}
{{- end }}
{{- if and (eq .mode "deployment") (eq $storage "pvc") (gt (int .replicas) 1) }}
{{- fail (printf (print
      "replicas is %v, and a backup directory has one writer: mode statefulset gives each replica "
      "a volume claim of its own; or use storage.type hostPath") .replicas) }}
{{- end }}
{{- if and (eq .mode "statefulset") (ne $storage "pvc") }}
{{- fail (printf "mode=statefulset requires storage.type=pvc; use mode=deployment for %s"
      .storage.type) }}
{{- end }}
{{- if and (eq .mode "statefulset") .storage.pvc.existingClaim }}
{{- fail (print "storage.pvc.existingClaim requires mode=deployment, because a StatefulSet "
      "creates its own PVCs") }}
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd-warden.checkMonitoring" -}}
{{- if and .alertmanagerConfig.enabled (not .webhook.tokenSecret.name) }}
{{- fail (print "alertmanagerConfig.enabled requires webhook.tokenSecret.name") }}
{{- end }}
{{- if and .scrapeConfig.clusters.enabled (gt (int .replicas) 1) }}
{{- fail (printf (print "scrapeConfig.clusters would scrape only one of the %v replicas, each of "
      "which has its own backups; use serviceMonitor instead") .replicas) }}
{{- end }}
{{- if and (default dict .scrapeConfig.members).enabled .scrapeConfig.native.enabled }}
{{- fail (print "scrapeConfig.members and scrapeConfig.native would both scrape the members; "
      "enable only one of them") }}
{{- end }}
{{- if contains "etcd" .monitoring.jobName }}
{{- fail (printf (print "monitoring.jobName %q has \"etcd\" in it: the stock etcd alerts would "
      "count etcd-warden as a member") .monitoring.jobName) }}
{{- end }}
{{- end }}

{{- define "etcd-warden.checkCluster" -}}
{{- $name := .cluster.name }}
{{- with .cluster.backup }}
{{- if eq $.values.storage.type "none" }}
{{- fail (printf "storage.type is none, but cluster %s has a backup section" $name) }}
{{- end }}
{{- if and (gt (int $.values.replicas) 1) (not (hasKey . "lock")) }}
{{- fail (printf (print "replicas is %v, and cluster %s has no backup.lock: each replica would "
      "take every backup; add lock: {}") $.values.replicas $name) }}
{{- end }}
{{- if not (hasPrefix "/var/lib/etcd-warden/" .directory) }}
{{- fail (printf (print "cluster %s: backup.directory must be below /var/lib/etcd-warden, where "
      "the storage is mounted") $name) }}
{{- end }}
{{- end }}
{{- end }}
