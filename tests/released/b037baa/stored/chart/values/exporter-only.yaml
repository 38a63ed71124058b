# No backups: nothing is mounted but the configuration, and nobody may come near.
web: {open: true}
image: {repository: registry.example.com/etcd-warden, pullPolicy: Always}
hostNetwork: false
tls: {source: none}
storage: {type: none}
serviceAccount: {create: false}
networkPolicy: {from: [], storePorts: []}
podLabels: {team: platform}
podAnnotations: {example.com/owner: platform}
runAsUser: 1000
extraVolumes: [{name: ca, configMap: {name: ca}}]
extraVolumeMounts: [{name: ca, mountPath: /etc/ssl/certs, readOnly: true}]
config:
  clusters:
    - {name: edge, endpoints: ["http://[fd00::10]:2379"], discover: true}
    - {name: lab, endpoints: ["http://10.0.0.99:2379"]}
  scrape: {timeout: 5s}
