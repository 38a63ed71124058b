# Nothing but what is required.
web: {open: true}
image: {repository: registry.example.com/etcd-warden}
