# An etcd with client certificates in two Secrets, as Kamaji's chart makes it, and encrypted copies.
web: {open: true}
image: {repository: registry.example.com/etcd-warden}
etcd:
  service: kamaji-etcd
  tls:
    caSecret: {name: kamaji-etcd-certs}
    clientSecret: {name: kamaji-etcd-root-client-certs}
rclone: {configSecret: {name: rclone}}
backups:
  destination: s3:backups/kamaji
  keySecret: {name: etcd-warden-key}
  ageRecipients: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p]
