{
  "apiVersion": "v1",
  "kind": "Pod",
  "metadata": {
    "name": "etcd",
    "namespace": "kube-system"
  },
  "spec": {
    "hostNetwork": true,
    "containers": [
      {
        "name": "etcd",
        "image": "registry.k8s.io/etcd:3.4.23-0",
        "command": [
          "etcd",
          "--name=etcd-0",
          "--data-dir=/var/lib/etcd",
          "--initial-cluster=etcd-0=http://127.176.55.188:22410",
          "--initial-cluster-token=released",
          "--listen-client-urls=http://127.176.55.188:22400",
          "--advertise-client-urls=http://127.176.55.188:22400",
          "--listen-peer-urls=http://127.176.55.188:22410",
          "--initial-advertise-peer-urls=http://127.176.55.188:22410"
        ],
        "volumeMounts": [
          {
            "name": "data",
            "mountPath": "/var/lib/etcd"
          }
        ]
      }
    ],
    "volumes": [
      {
        "name": "data",
        "hostPath": {
          "path": "/var/lib/etcd",
          "type": "DirectoryOrCreate"
        }
      }
    ]
  }
}
