# An etcd without TLS whose backups are on a node.
web: {open: true}
image: {repository: registry.example.com/etcd-warden}
tls: {source: none}
config:
  clusters:
    - name: lab
      endpoints: ["http://127.0.0.1:2379"]
      backup: {directory: /var/lib/etcd-warden/lab}
