{{- if eq .Values.mode "static-pod" }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "etcd-warden.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-warden.selectorLabels" . | nindent 4 }}
    {{- with .Values.podLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with .Values.podAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- include "etcd-warden.podSettings" . | nindent 2 }}
  containers:
    {{- include "etcd-warden.container" . | nindent 4 }}
    {{- with include "etcd-warden.drillContainer" . }}
    {{- . | nindent 4 }}
    {{- end }}
  volumes:
    {{- include "etcd-warden.volumes" . | nindent 4 }}
{{- end }}
