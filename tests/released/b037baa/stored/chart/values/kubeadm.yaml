# Chart values for three kubeadm control plane nodes, with one replica each; see docs/platforms/kubernetes.md.
# `generate` renders the plain manifests from them. deploy/helm/etcd-warden/values.yaml lists all values.
# For a new installation, `etcd-warden prepare-chart` generates a complete values file and its Secrets instead.
# From a source checkout, also set image.repository.
replicas: 3

# Keep the recovery tools in /opt/etcd-warden on each node.
nodeTools:
  enabled: true

config:
  clusters:
    - name: prod
      # The local member; the others are discovered. Add node addresses such as https://10.0.0.11:2379 if it may be down at
      # startup.
      endpoints: ["https://127.0.0.1:2379"]
      discover: true
      expected_members: 3
      tls:
        ca_file: /etc/kubernetes/pki/etcd/ca.crt
        cert_file: /etc/kubernetes/pki/etcd/healthcheck-client.crt
        key_file: /etc/kubernetes/pki/etcd/healthcheck-client.key
      backup:
        directory: /var/lib/etcd-warden/prod
        objective: 6h
        schedules: [{every: 1h, jitter: 5m}]
        archive: {keep_within: 24h}
        drill: {every: 24h}
        # Only one of the three replicas takes each backup, and keeps it on its node.
        lock: {}
        retention:
          rules:
            - {keep_last: 24, daily: 7, weekly: 4}

# Off-site backups, shared by all replicas. docs/platforms/kubernetes.md shows how to create both Secrets.
# backups:
#   destination: s3://bucket/prod
#   credentialsSecret: etcd-warden-s3
#   keySecret: {name: etcd-warden-key}

webhook:
  tokenSecret: {name: etcd-warden-token, key: token}

# HTTP users and the Prometheus credentials. docs/platforms/kubernetes.md shows how to create both Secrets.
web:
  configSecret: {name: etcd-warden-web, key: web.yaml}
monitoring:
  basicAuth:
    username: {name: etcd-warden-scraper, key: username}
    password: {name: etcd-warden-scraper, key: password}
