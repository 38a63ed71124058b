# Everything that the Prometheus operator and Grafana read, for one warden on the host network.
web: {open: true}
image: {repository: registry.example.com/etcd-warden, tag: 1.2.3}
fullnameOverride: watcher
webhook: {tokenSecret: {name: alerts, key: bearer}}
api: {tokenSecret: {name: requests, key: bearer}}
monitoring:
  labels: {release: kube-prometheus-stack}
  jobName: warden-prod
serviceMonitor:
  enabled: true
  relabelings: [{sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node}]
  metricRelabelings: [{sourceLabels: [__name__], regex: process_.+, action: drop}]
scrapeConfig:
  clusters: {enabled: true}
  native:
    enabled: true
    scheme: https
    port: 2379
    tlsConfig:
      ca: {secret: {name: etcd, key: ca.crt}}
      cert: {secret: {name: etcd, key: client.crt}}
      keySecret: {name: etcd, key: client.key}
prometheusRule: {enabled: true, alertLabels: {team: platform}, leaveOut: [Watchdog]}
alertmanagerConfig: {enabled: true}
dashboards: {enabled: true, namespace: monitoring, annotations: {grafana_folder: etcd}}
