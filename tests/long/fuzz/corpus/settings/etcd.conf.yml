name: a
data-dir: /var/lib/etcd
initial-cluster: a=http://10.0.0.11:2380
initial-cluster-state: new
