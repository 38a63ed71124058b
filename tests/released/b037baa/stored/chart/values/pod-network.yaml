# An etcd elsewhere, watched by a pod without any right to a node: certificates in a Secret, a
# volume claim, copies to S3 and a drill.
web: {open: true}
image:
  repository: registry.example.com/etcd-warden
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  pullSecrets: [registry]
hostNetwork: false
nodeSelector: {}
tolerations: []
priorityClassName: ""
tls: {source: secret, secretName: etcd-client}
storage: {type: pvc, pvc: {size: 50Gi, storageClassName: fast}}
rclone: {configSecret: {name: rclone, key: rclone.conf}}
envFrom: [{secretRef: {name: s3-credentials}}]
env: [{name: RCLONE_S3_REGION, value: eu-central-1}]
secrets: [age]
networkPolicy:
  etcdCIDRs: [10.0.0.0/24]
  storePorts: [443, 9000]
  extraEgress: [{to: [{namespaceSelector: {}}], ports: [{port: 8080, protocol: TCP}]}]
config:
  clusters:
    - name: prod
      endpoints: ["https://10.0.0.11:2379", "https://10.0.0.12:2379", "https://10.0.0.13:2379"]
      tls:
        ca_file: /etc/kubernetes/pki/etcd/ca.crt
        cert_file: /etc/kubernetes/pki/etcd/client.crt
        key_file: /etc/kubernetes/pki/etcd/client.key
      backup:
        directory: /var/lib/etcd-warden/prod
        schedules: [{cron: "15 3 * * *", time_zone: Europe/Berlin}]
        destinations:
          - name: s3
            remote: "s3:etcd-backups/prod"
            compression: zstd
            age_recipients_file: /run/secrets/etcd-warden/age/recipients.txt
        drill: {every: 24h}
