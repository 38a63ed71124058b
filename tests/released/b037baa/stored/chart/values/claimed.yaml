# A claim that exists already.
web: {open: true}
image: {repository: registry.example.com/etcd-warden}
tls: {source: secret, secretName: etcd-client}
hostNetwork: false
storage: {type: pvc, pvc: {existingClaim: backups}}
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: storage, operator: In, values: [fast]}]}]
