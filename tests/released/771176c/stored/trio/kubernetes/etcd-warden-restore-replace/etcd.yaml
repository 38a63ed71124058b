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
          "--name=etcd-3",
          "--data-dir=/var/lib/etcd",
          "--initial-cluster=etcd-1=http://127.119.17.118:22411,etcd-2=http://127.119.17.118:22412,etcd-3=http://127.119.17.118:22413", "--initial-cluster-state=existing",
          "--initial-cluster-token=released",
          "--listen-client-urls=http://127.119.17.118:22403",
          "--advertise-client-urls=http://127.119.17.118:22403",
          "--listen-peer-urls=http://127.119.17.118:22413",
          "--initial-advertise-peer-urls=http://127.119.17.118:22413"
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
          "path": "/tmp/etcd-warden-released-771176c/trio/etcd-3",
          "type": "DirectoryOrCreate"
        }
      }
    ]
  }
}
