# A manifest for a node.
mode: static-pod
image: {repository: registry.example.com/etcd-warden}
web: {port: 12380, configFile: /etc/etcd-warden/web.yaml}
