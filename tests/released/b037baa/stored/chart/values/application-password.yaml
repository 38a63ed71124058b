# The etcd of an application with a root password, as Bitnami's chart makes it, and a bucket.
web: {open: true}
image: {repository: registry.example.com/etcd-warden}
etcd:
  service: apisix-etcd-headless
  auth: {passwordSecret: {name: apisix-etcd}}
backups:
  destination: s3://backups/apisix
  endpoint: http://minio.storage.svc:9000
  credentialsSecret: etcd-warden-s3
  keySecret: {name: etcd-warden-key}
