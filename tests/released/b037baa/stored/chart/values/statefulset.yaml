# Two replicas with a volume each.
mode: statefulset
web: {open: true}
image: {repository: registry.example.com/etcd-warden}
hostNetwork: false
replicas: 2
tls: {source: none}
storage: {type: pvc}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
    labelSelector: {matchLabels: {app.kubernetes.io/name: etcd-warden}}
config:
  clusters:
    - name: lab
      endpoints: ["http://etcd.lab.svc:2379"]
      backup: {directory: /var/lib/etcd-warden/lab, schedules: [{every: 6h}], lock: {ttl: 30s}}
