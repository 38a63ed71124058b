# Additional etcd-warden chart values for kube-prometheus-stack. `etcd-warden prepare-chart` already includes them.
# In the stack's own values, set `kubeEtcd: {enabled: false}`: its etcd job cannot reach kubeadm's metrics port.
monitoring:
  labels: {release: kube-prometheus-stack}  # the stack's Helm release name
  checkSelectors: true
serviceMonitor: {enabled: true}
scrapeConfig: {memberMetrics: proxy}
prometheusRule: {enabled: true}
alertmanagerConfig: {enabled: true}
dashboards: {enabled: true}
