# Hourly encrypted off-site backups without a daemon; see docs/platforms/kubernetes.md. It uses the Secrets from
# `etcd-warden prepare-chart`. Replace NODE and IMAGE, and copy DESTINATION, STORAGE and RECIPIENT from `backups` in
# the generated values.yaml.
apiVersion: v1
kind: ConfigMap
metadata: {name: etcd-backup, namespace: etcd-warden}
data:
  etcd-warden.yaml: |
    clusters:
      - name: prod
        endpoints: ["https://127.0.0.1:2379"]
        discover: true
        tls:
          ca_file: /etc/kubernetes/pki/etcd/ca.crt
          cert_file: /etc/kubernetes/pki/etcd/healthcheck-client.crt
          key_file: /etc/kubernetes/pki/etcd/healthcheck-client.key
        backup:
          directory: /var/lib/etcd-warden/prod
          manifest_key_file: recovery.key
          retention: {rules: [{keep_last: 3}]}
          disk: {min_free: [etcd, 15%]}
          destinations:
            - name: offsite
              remote: DESTINATION
              storage: STORAGE
              age_recipients: [RECIPIENT]
              rclone_config: /run/secrets/etcd-warden/rclone/rclone.conf
              compression: zstd
              retention: {rules: [{keep_last: 24, daily: 30}]}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: etcd-backup, namespace: etcd-warden}
spec:
  schedule: "17 * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      activeDeadlineSeconds: 3000
      template:
        spec:
          nodeName: NODE  # a control plane node, which keeps the list of backups
          hostNetwork: true
          automountServiceAccountToken: false
          restartPolicy: OnFailure
          initContainers:
            - name: take
              args: [backup, take, --class=scheduled]
              image: &image IMAGE
              securityContext: &security {runAsUser: 0, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
              volumeMounts: &mounts
                - {name: config, mountPath: /etc/etcd-warden}
                - {name: storage, mountPath: /run/secrets/etcd-warden/rclone}
                - {name: pki, mountPath: /etc/kubernetes/pki/etcd, readOnly: true}
                - {name: backups, mountPath: /var/lib/etcd-warden}
          containers:
            - {name: copy, args: [backup, copy], image: *image, securityContext: *security, volumeMounts: *mounts}
          volumes:
            - name: config
              projected:
                defaultMode: 0400
                sources: [{configMap: {name: etcd-backup}}, {secret: {name: etcd-warden-key}}]
            - {name: storage, secret: {secretName: etcd-warden-storage, defaultMode: 0400}}
            - {name: pki, hostPath: {path: /etc/kubernetes/pki/etcd}}
            - {name: backups, hostPath: {path: /var/lib/etcd-warden, type: DirectoryOrCreate}}
