{{- $storage := .Values.storage }}
{{- $claimed := and (eq (include "etcd-warden.storageType" .) "pvc") (not $storage.pvc.existingClaim) }}
{{- if and (eq .Values.mode "deployment") $claimed }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "etcd-warden.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-warden.labels" . | nindent 4 }}
  annotations:
    # Keeps the backups when the release is uninstalled.
    helm.sh/resource-policy: keep
spec:
  {{- include "etcd-warden.claimSpec" . | nindent 2 }}
{{- end }}
