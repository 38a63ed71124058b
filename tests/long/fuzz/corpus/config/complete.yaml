# A complete configuration of etcd-warden: every key there is. CONFIG.md, beside this file, explains them.
#
# Check it:  etcd-warden check-config etcd-warden.yaml
# Relative paths are relative to this file. Secrets stand in files of their own, never in this one.

# The etcd clusters to watch; at least one.
clusters:
  - name: prod                              # label etcd_cluster of every metric; unique
    endpoints:                              # each member's client URL, with its port
      - https://10.0.0.11:2379
      - https://10.0.0.12:2379
      - https://10.0.0.13:2379
    expected_members: 3                     # an alert may compare it with the member list
    tls:                                    # leave out to trust the system's roots and show no certificate
      ca_file: pki/prod/ca.crt              # who signed the members' certificates
      cert_file: pki/prod/client.crt        # what etcd-warden shows them ...
      key_file: pki/prod/client.key         # ... and its key, without a passphrase
      server_name: etcd.prod.internal       # only if the certificates name neither host nor address
    auth:                                   # only if etcd's authentication is on
      monitor:                              # who observes ...
        username: monitor
        password_file: secrets/prod-monitor
      backup:                               # ... and who takes snapshots, which needs the role root
        username: root
        password_file: secrets/prod-root
    hashkv:                                 # compare the members' data; each check holds up writes shortly
      interval: 6h
    backup:                                 # leave out to take no snapshots of this cluster
      directory: /var/lib/etcd-warden/prod  # of this cluster alone; `serve` creates it
      objective: 24h                        # how old the newest verified backup may become
    quota_backend_bytes: 8GiB               # etcd's own flag; etcd 3.6 reports it by itself

  - name: edge                              # plain text, watched only
    endpoints: ["http://[fd00::10]:2379"]
    discover: true                          # find the other members in the member list
    auth:                                   # one user for everything
      username: root
      password_file: secrets/edge-password

# How long a scrape may take, and how many run at once.
scrape:
  timeout: 10s                              # at most this, whatever Prometheus would allow
  timeout_offset: 500ms                     # kept back from Prometheus' timeout for the answer's way
  max_concurrent: 40                        # one more scrape or probe is answered with 503

# Targets that a request may name as /probe?target=HOST:PORT&module=NAME; leave out to allow none.
probe:
  allowed_targets:                          # networks, addresses, host names
    - 10.0.8.0/24
    - etcd.example.com
  modules:                                  # how they are dialled
    - name: tls
      tls:                                  # leave out for plain text; `tls: {}` trusts the system's roots
        ca_file: pki/lab/ca.crt
        insecure_skip_verify: false         # true: certificates are not verified at all
      auth:
        username: monitor
        password_file: secrets/lab-monitor

# Alertmanager posts to /api/v1/alerts/webhook; leave out to accept no alerts.
webhook:
  bearer_token_file: secrets/webhook-token  # what Alertmanager sends as its credentials
  cluster_label: etcd_cluster               # the alert's label that holds a cluster's name from above
  rules:                                    # the first rule that matches an alert decides
    - match:                                # every matcher must match; Alertmanager's syntax
        - alertname=~"EtcdMember.*|etcdMembersDown"
        - severity!="info"
      action: snapshot
      cooldown: 15m                         # then this rule rests for the cluster
