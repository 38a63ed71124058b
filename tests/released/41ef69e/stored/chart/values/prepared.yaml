# etcd-warden chart values. Pass this file to every `helm upgrade`. It has no secrets.
defaultsVersion: 2
replicas: 3
nodeTools:
  enabled: true

config:
  clusters:
    - name: "prod"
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
        lock: {}
        retention:
          rules:
            - {keep_last: 3, daily: 7, weekly: 4}

backups:
  ageRecipients:
  - age1ruuqne5p0r9edue2w7r744v4g4p5j5rh2u58zqygm5n9ml2utgwqqqf9nw
  destination: s3://bucket/prod
  keySecret:
    name: etcd-warden-key
  storage:
    endpoint: http://127.65.239.106:22422
    provider: Other
controlPlaneFiles:
  ageRecipients:
  - age1r0y2pafts3upsxv38g3k5pfzrd0usmjm8wtm7aaewl88l4fx4e6suytmsp
  enabled: true
image:
  repository: registry.example.com/etcd-warden
  tag: "1"

rclone:
  configSecret: {name: etcd-warden-storage}
webhook:
  tokenSecret: {name: etcd-warden-token}
web:
  configSecret: {name: etcd-warden-web}
monitoring:
  basicAuth:
    username: {name: etcd-warden-scraper, key: username}
    password: {name: etcd-warden-scraper, key: password}
  labels: {release: "kube-prometheus-stack"}
  checkSelectors: true
serviceMonitor: {enabled: true}
scrapeConfig: {memberMetrics: proxy}
prometheusRule: {enabled: true}
alertmanagerConfig: {enabled: true}
dashboards: {enabled: true}
