# Its own server with TLS, users and client certificates.
image: {repository: registry.example.com/etcd-warden}
nameOverride: warden
web:
  port: 443
  configSecret: {name: warden-web, key: web.yaml}
  scheme: https
  clientCertificates: true
secrets: [warden-certificate]
webhook: {tokenSecret: {name: alerts, key: token}}
monitoring:
  basicAuth: {username: {name: scraper, key: username}, password: {name: scraper, key: password}}
  tlsConfig:
    ca: {secret: {name: warden-ca, key: ca.crt}}
    serverName: warden.example.com
serviceMonitor: {enabled: true}
scrapeConfig: {clusters: {enabled: true}}
alertmanagerConfig: {enabled: true, inhibitRules: false}
log: {level: debug, format: json}
extraArgs: ["--web.external-url=https://warden.example.com/"]
