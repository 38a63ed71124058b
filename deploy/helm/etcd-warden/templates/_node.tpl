{{- /* The node's directory for the recovery tools, or nothing. Only root can write there, and a release that runs
without root may be in a namespace that forbids it. */}}
{{- define "etcd-warden.nodeTools" -}}
{{- if and (.Values.nodeTools).enabled (include "etcd-warden.runsPods" .) (eq (include "etcd-warden.runAsUser" .) "0") }}
{{- default "/opt/etcd-warden" .Values.nodeTools.hostPath | clean }}
{{- end }}
{{- end }}

{{- /* The first cluster's first destination, as YAML. A directory is skipped, because its path is the container's. */}}
{{- define "etcd-warden.recoveryDestination" -}}
{{- $remotes := list }}
{{- range ((include "etcd-warden.clusters" . | fromYamlArray | first).backup).destinations }}
{{- if not (hasPrefix "/" .remote) }}{{ $remotes = append $remotes . }}{{ end }}
{{- end }}
{{- with $remotes }}{{ toYaml (first .) }}{{ end }}
{{- end }}

{{- /* Root will run what this container writes, so it mounts nothing that the daemon can change. It gets the daemon's
variables and your own read-only mounts, because the endpoint, region and CA can come from a Secret. */}}
{{- define "etcd-warden.nodeToolsContainer" -}}
{{- with $path := include "etcd-warden.nodeTools" . }}
{{- $daemon := include "etcd-warden.container" $ | fromYamlArray | first }}
{{- $args := list "install-node-tools" $path }}
{{- with include "etcd-warden.recoveryDestination" $ | fromYaml }}
{{- $args = append $args (print "--destination=" .remote) }}
{{- range $key, $value := .storage }}{{ $args = concat $args (list "--storage" $key (toString $value)) }}{{ end }}
{{- end }}
{{- $mounts := list (dict "name" "warden-node-tools" "mountPath" $path) }}
{{- $settings := toJson (list $args $daemon.env) }}
{{- range $daemon.volumeMounts }}
{{- $isLogin := and (has .name (list "secret-api" "secret-web" "secret-webhook")) (not (contains (print .mountPath "/") $settings)) }}
{{- if and .readOnly (not (hasPrefix "warden-" .name)) (not $isLogin) }}{{ $mounts = append $mounts . }}{{ end }}
{{- end }}
{{- $shared := pick $daemon "image" "imagePullPolicy" "command" "env" "envFrom" "resources" "securityContext" }}
{{- merge (dict "name" "install-node-tools" "args" $args "volumeMounts" $mounts) $shared | list | toYaml }}
{{- end }}
{{- end }}

{{- /* The kubelet's own files, with their hostPath types. The rest of its directory holds other pods' volumes and the
sockets of its plugins, and readOnly would protect neither. Hiding those under empty volumes is no alternative: they
move with --root-dir, and any CSI driver can add more.

kubeadm writes all three on every node, so OrCreate only lets the pod start on other distributions. The optional
instance-config.yaml cannot be mounted, because an empty one breaks kubeadm; `files seal` derives it from config.yaml. */}}
{{- define "etcd-warden.kubeletPaths" -}}
/var/lib/kubelet/config.yaml: FileOrCreate
/var/lib/kubelet/kubeadm-flags.env: FileOrCreate
/var/lib/kubelet/pki: DirectoryOrCreate
{{- end }}

{{- /* controlPlaneFiles.paths, as YAML. /var/lib/kubelet stands for the kubelet's own files, which are always saved. */}}
{{- define "etcd-warden.addedPaths" -}}
{{- range .Values.controlPlaneFiles.paths }}
{{- if regexMatch "^(/|/var|/var/lib|/var/lib/kubelet/(pods|plugins)(/.*)?)$" (clean .) }}
{{- fail (print "controlPlaneFiles.paths: " . " contains other pods' volumes; list only the files or directories that the control plane needs") }}
{{- else if ne (clean .) "/var/lib/kubelet" }}
- {{ quote . }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The mounts of the seal-files container. A mounted file keeps its old contents when the node replaces it, so a
configuration file is mounted through its directory. That is not worth exposing a system directory, or what may be a
kubelet's --root-dir; `files seal` reports it when a file in one of those has been replaced. */}}
{{- define "etcd-warden.sealedPaths" -}}
{{- $system := print "^(/[^/]*|/var/[^/]+|/(bin|boot|dev|home|lib|lib64|proc|root|run|sbin|sys|usr|var/run|etc/systemd)/.*"
      "|/etc/(default|etcd-warden|pki|ssh|ssl|ssl/private|sysconfig|systemd)"
      "|/var/lib/(containerd|containers|docker|etcd|etcd-warden|k0s|rancher|rancher/[^/]+))$" }}
{{- $paths := prepend (include "etcd-warden.kubeletPaths" . | fromYaml | keys | sortAlpha) "/etc/kubernetes" }}
{{- range include "etcd-warden.addedPaths" . | fromYamlArray }}
{{- $path := clean . }}
{{- $isShared := or (regexMatch $system (dir $path)) (and (eq (base (dir $path)) "kubelet") (not (hasPrefix "/etc/" $path))) }}
{{- if and (regexMatch "\\.(ya?ml|json|conf|env)$" $path) (not $isShared) }}{{ $path = dir $path }}{{ end }}
{{- $paths = append $paths $path }}
{{- end }}
{{- range $path := uniq $paths }}
{{- $isCovered := false }}
{{- range $paths }}{{ if hasPrefix (print . "/") $path }}{{ $isCovered = true }}{{ end }}{{ end }}
{{- if not $isCovered }}
- {{ quote $path }}
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd-warden.sealContainer" -}}
{{- if (.Values.controlPlaneFiles).enabled -}}
- name: seal-files
  image: {{ include "etcd-warden.image" . | quote }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  command: [etcd-warden, files, seal, --watch, --config.file=/etc/etcd-warden/etcd-warden.yaml]
  env:
    {{- /* Any other path shows the image, which says nothing about the node. */}}
    - name: ETCD_WARDEN_MOUNTED_PATHS
      value: {{ include "etcd-warden.sealedPaths" . | fromYamlArray | join ":" | quote }}
  resources:
    requests: {cpu: 1m, memory: 16Mi}
    limits: {memory: 128Mi}
  securityContext:
    {{- /* The capability reads files that root does not own, and keeps the daemon out of /proc/PID/root in a shared
    process namespace. DAC_READ_SEARCH would do both, but also opens files outside the mounts, by handle. */}}
    {{- $security := include "etcd-warden.securityContext" . | fromYaml }}
    {{- $_ := set $security.capabilities "add" (list "DAC_OVERRIDE") }}
    {{- toYaml $security | nindent 4 }}
  volumeMounts:
    - {name: warden-config, mountPath: /etc/etcd-warden, readOnly: true}
    - {name: warden-sealed, mountPath: /run/etcd-warden-files}
    {{- range $index, $path := include "etcd-warden.sealedPaths" . | fromYamlArray }}
    - name: warden-files-{{ $index }}
      mountPath: {{ quote $path }}
      readOnly: true
    {{- end }}
{{- end }}
{{- end }}

{{- define "etcd-warden.nodeVolumes" -}}
{{- with include "etcd-warden.nodeTools" . }}
- name: warden-node-tools
  hostPath: {path: {{ quote . }}, type: DirectoryOrCreate}
{{- end }}
{{- if (.Values.controlPlaneFiles).enabled }}
- name: warden-sealed
  hostPath: {path: /run/etcd-warden-files, type: DirectoryOrCreate}
{{- range $index, $path := include "etcd-warden.sealedPaths" . | fromYamlArray }}
- name: warden-files-{{ $index }}
  {{- /* Without a type, the runtime would create a directory in place of a missing file. */}}
  {{- $type := get (include "etcd-warden.kubeletPaths" $ | fromYaml) $path | default (ternary "File" "" (regexMatch "\\.(ya?ml|env)$" $path)) }}
  hostPath: {path: {{ quote $path }}{{ with $type }}, type: {{ . }}{{ end }}}
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd-warden.checkNodeTools" -}}
{{- with $tools := include "etcd-warden.nodeTools" . }}
{{- $writable := list }}
{{- range include "etcd-warden.volumeMounts" $ | fromYamlArray }}
{{- if not .readOnly }}{{ $writable = append $writable .name }}{{ end }}
{{- end }}
{{- range include "etcd-warden.volumes" $ | fromYamlArray }}
{{- if and .hostPath (has .name $writable) }}
{{- $path := print (clean .hostPath.path | trimSuffix "/") "/" }}
{{- if or (hasPrefix $path (print $tools "/")) (hasPrefix (print $tools "/") $path) }}
{{- fail (printf (print "the daemon can write to %s, so it could change the recovery tools that root runs; "
      "choose another nodeTools.hostPath, or set nodeTools.enabled=false") .hostPath.path) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd-warden.checkControlPlaneFiles" -}}
{{- if (.Values.controlPlaneFiles).enabled }}
{{- $backup := (include "etcd-warden.clusters" . | fromYamlArray | first).backup }}
{{- if not (and $backup (include "etcd-warden.runsPods" .) (include "etcd-warden.hostNetwork" .)
      (eq (include "etcd-warden.runAsUser" .) "0")) }}
{{- fail "controlPlaneFiles requires backups, and a Deployment or StatefulSet that runs as root on the nodes' network" }}
{{- end }}
{{- $own := .Values.controlPlaneFiles.ageRecipients }}
{{- $shared := list }}
{{- range $backup.destinations }}{{ $shared = concat $shared (default list .age_recipients) }}{{ end }}
{{- $unsafe := not (or $own $shared) }}
{{- if or ($backup.drill).age_identity_file (and (.Values.backups).ageRecipients .Values.backups.drillsDecrypt) }}
{{- range default $shared $own }}{{ if has . $shared }}{{ $unsafe = true }}{{ end }}{{ end }}
{{- end }}
{{- if $unsafe }}
{{- fail (print "controlPlaneFiles needs an age key that the daemon does not have: run age-keygen, add the private key to "
      "your copy of recovery.key but not to the Secret, and put the public key in controlPlaneFiles.ageRecipients") }}
{{- end }}
{{- end }}
{{- end }}
