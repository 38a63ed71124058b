# What is around the pods that the two before made.
mode: external
image: {repository: registry.example.com/etcd-warden}
service: {type: NodePort, annotations: {example.com/owner: platform}}
webhook: {tokenSecret: {name: alerts, key: token}}
serviceMonitor: {enabled: true}
prometheusRule: {enabled: true}
alertmanagerConfig: {enabled: true, inhibitRules: true}
dashboards: {enabled: true}
