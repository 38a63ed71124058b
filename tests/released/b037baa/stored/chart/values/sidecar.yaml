# A patch for kubeadm's etcd pod, which brings no certificates but the node's.
mode: sidecar
web: {open: true}
image: {repository: registry.example.com/etcd-warden}
