{{- /* "0" where files of the node are needed, which only their owner may read. */}}
{{- define "etcd-warden.runAsUser" -}}
{{- $v := .Values }}
{{- if ge (int $v.runAsUser) 0 }}
{{- int $v.runAsUser }}
{{- else if or (eq (include "etcd-warden.tlsSource" .) "hostPath")
      (eq (include "etcd-warden.storageType" .) "hostPath") -}}
0
{{- else -}}
65532
{{- end }}
{{- end }}

{{- define "etcd-warden.podSecurityContext" -}}
{{- $user := include "etcd-warden.runAsUser" . | int -}}
runAsUser: {{ $user }}
runAsGroup: {{ $user }}
runAsNonRoot: {{ ne $user 0 }}
{{- if ne $user 0 }}
fsGroup: {{ $user }}
fsGroupChangePolicy: OnRootMismatch
{{- end }}
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "etcd-warden.affinity" -}}
{{- if .Values.affinity }}
{{- toYaml .Values.affinity }}
{{- else if or (gt (int .Values.replicas) 1) (eq (include "etcd-warden.storageType" .) "hostPath") -}}
podAntiAffinity:
  requiredDuringSchedulingIgnoredDuringExecution:
    - topologyKey: kubernetes.io/hostname
      labelSelector:
        matchLabels:
          {{- include "etcd-warden.selectorLabels" . | nindent 10 }}
{{- end }}
{{- end }}

{{- /* What Deployment and StatefulSet have in common. */}}
{{- define "etcd-warden.podTemplate" -}}
metadata:
  labels:
    {{- include "etcd-warden.labels" . | nindent 4 }}
    {{- with .Values.podLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    # A changed configuration starts new pods.
    checksum/config: {{ include "etcd-warden.config" . | sha256sum }}
    {{- $default := "kubectl.kubernetes.io/default-container" }}
    {{- $several := or (.Values.etcd).image (include "etcd-warden.hasScratch" .) (include "etcd-warden.nodeTools" .)
          (.Values.controlPlaneFiles).enabled }}
    {{- if and $several (not (hasKey (default dict .Values.podAnnotations) $default)) }}
    {{ $default }}: etcd-warden
    {{- end }}
    {{- with .Values.podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  serviceAccountName: {{ include "etcd-warden.serviceAccountName" . }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ . }}
    {{- end }}
  {{- end }}
  {{- include "etcd-warden.podSettings" . | nindent 2 }}
  {{- include "etcd-warden.placement" . | nindent 2 }}
  {{- with include "etcd-warden.affinity" . }}
  affinity: {{- . | nindent 4 }}
  {{- end }}
  {{- with .Values.topologySpreadConstraints }}
  topologySpreadConstraints: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- if or (include "etcd-warden.hasScratch" .) (include "etcd-warden.nodeTools" .) }}
  initContainers:
    {{- if include "etcd-warden.hasScratch" . }}
    {{- include "etcd-warden.scratchContainer" . | nindent 4 }}
    {{- end }}
    {{- with include "etcd-warden.nodeToolsContainer" . }}
    {{- . | nindent 4 }}
    {{- end }}
  {{- end }}
  containers:
    {{- include "etcd-warden.container" . | nindent 4 }}
    {{- with include "etcd-warden.drillContainer" . }}
    {{- . | nindent 4 }}
    {{- end }}
    {{- with include "etcd-warden.sealContainer" . }}
    {{- . | nindent 4 }}
    {{- end }}
  volumes:
    {{- include "etcd-warden.volumes" . | nindent 4 }}
{{- end }}

{{- /* What every pod of our own has, on a node as well. */}}
{{- define "etcd-warden.podSettings" -}}
{{- $hostNetwork := not (empty (include "etcd-warden.hostNetwork" .)) -}}
hostNetwork: {{ $hostNetwork }}
dnsPolicy: {{ default (ternary "Default" "ClusterFirst" $hostNetwork) .Values.dnsPolicy }}
{{- with include "etcd-warden.priorityClassName" . }}
priorityClassName: {{ . }}
{{- end }}
{{- if (.Values.etcd).image }}
shareProcessNamespace: true
{{- end }}
terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
securityContext:
  {{- include "etcd-warden.podSecurityContext" . | nindent 2 }}
{{- end }}
