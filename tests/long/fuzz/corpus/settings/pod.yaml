kind: Pod
metadata: {name: etcd}
spec:
  hostNetwork: true
  containers:
  - name: etcd
    image: registry.k8s.io/etcd:3.5.15-0
    command:
    - etcd
    - --name=cp-1
    - --data-dir=/data
    - --initial-cluster=cp-1=https://10.0.0.11:2380
    - --initial-cluster-state=existing
    volumeMounts:
    - {name: data, mountPath: /data}
  volumes:
  - {name: data, hostPath: {path: /var/lib/etcd}}
