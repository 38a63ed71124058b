# Example configuration with every key. See docs/reference/configuration.md.
#
# Check the configuration with:  etcd-warden check-config etcd-warden.yaml
# Relative paths are relative to this file. Passwords and tokens are in separate files.

# The etcd clusters to monitor.
clusters:
  - name: prod                              # unique; becomes the etcd_cluster label
    endpoints:                              # client URL of each member, with its port
      - https://10.0.0.11:2379
      - https://10.0.0.12:2379
      - https://10.0.0.13:2379
    expected_members: 3                     # alert if the member count differs
    tls:                                    # default: system CAs, no client certificate
      ca_file: pki/prod/ca.crt              # CA for verifying members
      cert_file: pki/prod/client.crt        # client certificate
      key_file: pki/prod/client.key         # unencrypted private key
      server_name: etcd.prod.internal       # only if the certificates do not match the endpoints
    auth:                                   # only if etcd's authentication is enabled
      monitor:                              # user for scrapes
        username: monitor
        password_file: secrets/prod-monitor
      backup:                               # user for snapshots; needs the root role
        username: root
        password_file: secrets/prod-root
    hashkv:                                 # consistency check; briefly delays writes
      interval: 6h
    member_metrics:                         # etcd's /metrics endpoints; default: the client port
      enabled: true
      interval: 15s
      port: 2381                            # if etcd serves them on another port
      scheme: http
      urls:                                 # instead of port: one URL for each endpoint
        - http://10.0.0.11:2381
        - http://10.0.0.12:2381
        - http://10.0.0.13:2381
      proxy: true                           # proxy them to Prometheus; targets are at /sd/members
    limits:                                 # alert thresholds; these are the defaults
      quota_warning_percent: 80
      quota_critical_percent: 95
      lag_entries: 1000
      elections: 4                          # within 15 minutes
      restarts: 4                           # per member, within 15 minutes
      watchers: 5000                        # steady growth that counts as a leak
      leases: 1000
      descriptors_percent: 80
      failed_calls_percent: 1
      slow_requests_per_minute: 6
      mean_sync: 100ms
      slow_sync: 500ms                      # p99 latency
      slow_commit: 250ms
      slow_round_trip: 150ms
      member_down_critical: 15m
      slow_call: 500ms
    backup:                                 # omit to disable backups
      directory: /var/lib/etcd-warden/prod  # one per cluster; created if missing
      manifest_key_file: secrets/manifest-keys  # signs manifests; generate a key with: openssl rand -hex 32
      attest: quorum                        # members that verify each snapshot: off, followers, quorum, all
      objective: 24h                        # maximum age of the latest verified backup
      scheduled_bandwidth_limit: 3MB        # per second; reduces the impact on etcd's clients
      schedules:
        - every: 1h
          jitter: 5m                          # maximum random delay
          skip_if_unchanged: false            # skip the backup if the data has not changed
        - name: nightly
          cron: "15 3 * * *"
          time_zone: Europe/Berlin            # default: UTC
          class: nightly                      # retention class
      retention:                              # omit to keep all backups
        keep_verified_min: 2                  # always keep this many verified backups
        keep_quarantined: 5                   # keep this many quarantined backups for analysis
        keep_incidents: 0                     # if set, keep only the first and last alert backups of this many incidents
        time_zone: Europe/Berlin              # for calendar periods
        rules:                                # one per class; classes without a rule are never pruned
          - class: scheduled
            keep_last: 24
            hourly: 48
          - class: nightly
            daily: 14
            weekly: 8
            monthly: 12
            yearly: 3
          - class: alert
            keep_within: 90d
            max_bytes: 100GiB
      destinations:                           # rclone copies every verified backup to each destination
        - name: s3-eu
          remote: s3eu:etcd-backups/prod      # rclone remote and path
          rclone_config: secrets/rclone.conf
          bandwidth_limit: 20MiB              # per second
          compression: zstd
          compression_level: 3
          age_recipients:                     # public keys; keep the private keys on another host
            - age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p
          age_recipients_file: secrets/recipients.txt
          proof: full                         # verify each copy by reading it back
          retention:
            scope: cluster                    # count the copies of all hosts together; default: host
            rules:
              - daily: 30
                monthly: 24
        - name: minio
          remote: s3://etcd-backups/prod      # credentials come from the environment
          verify_interval: 28d                # download and check each copy this often
          storage:                            # for azblob://, set `account: NAME`
            endpoint: https://minio.example.com:9000
            region: eu-central-1
            provider: Minio
            server_side_encryption: aws:kms
            kms_key_id: etcd-backups
            storage_class: STANDARD
            proxy_url: http://proxy.example.com:3128
            no_proxy: .internal
        - name: vault
          remote: vault:prod
          put_only: true                      # never delete anything at this destination
      drill:                                  # restore tests; omit to run them only manually
        every: 24h                            # or cron and time_zone, as in a schedule
        jitter: 1h
        etcd:                                 # etcd binaries; detected by default
          - /usr/bin/etcd
          - /opt/etcd-3.6/etcd
        scratch: /var/lib/etcd-warden/scratch # temporary space for the restored data
        timeout: 30m                          # maximum duration
        objective: 1h                         # alert if the restore takes longer
        probe: [/usr/local/bin/check-restored, --quick]  # custom check, run without a shell
        copies: true                          # also test off-site copies
        age_identity_file: secrets/identity   # private key for encrypted copies
      archive:                                # records every change for point-in-time recovery
        keep_within: 1d
        upload_interval: 10s                  # off-site RPO
        merge_after: 5m                       # small segments are merged as they age
        mass_deletion: 100                    # alert when this many keys are deleted
      disk:
        min_free: [etcd, 15%]                 # free space to leave; the largest applies
        compress: true                        # compress all backups except the newest
        when_full: thin                       # or refuse (the default), offload
      named_prefixes: [/vault/]               # prefixes to expose in metrics
      files:                                  # the control plane's files; omit to disable
        age_recipients:                       # default: those of the destinations
          - age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p
        paths: [/etc/containerd]              # in addition to the discovered files
        sealed_directory: /run/etcd-warden-files
      lock:                                   # only for multiple etcd-warden instances
        prefix: /etcd-warden
        ttl: 1m
    space:                                  # automatic defragmentation; omit to disable
      cron: "0 3 * * 0"                       # or every: 7d; omit both to run only on alerts
      time_zone: Europe/Berlin                # for the cron schedule
      jitter: 1h
      min_free: 20                            # minimum reclaimable percentage
      keep_history: 5m                        # history to keep when compacting
      allow_interruption: false               # allow blocking writes in one- and two-member clusters
    quota_backend_bytes: 8GiB               # etcd's --quota-backend-bytes, if members do not report it

  - name: edge                              # a cluster without TLS and without backups
    endpoints: ["http://[fd00::10]:2379"]
    discover: true                          # finds the other members in the member list
    auth:                                   # one user for everything
      username: root
      password_file: secrets/edge-password

# Scrape limits.
scrape:
  timeout: 10s                              # maximum duration, even if Prometheus allows more
  timeout_offset: 500ms                     # subtracted from Prometheus's timeout
  max_concurrent: 40                        # excess scrapes and probes get 503
  message_labels: false                     # default: true

# Allowed targets for /probe?target=HOST:PORT&module=NAME. Omit to disable.
probe:
  allowed_targets:                          # networks, addresses and host names
    - 10.0.8.0/24:2379                      # default port: 2379, or any for modules without auth
    - etcd.example.com:2379
  modules:                                  # connection settings
    - name: tls
      tls:                                  # omit for plaintext; `tls: {}` uses the system CAs
        ca_file: pki/lab/ca.crt
        insecure_skip_verify: false         # true: certificates are not verified
      auth:
        username: monitor
        password_file: secrets/lab-monitor

# Alert-triggered backups. Alertmanager posts to /api/v1/alerts/webhook. Omit to disable.
webhook:
  bearer_token_file: secrets/webhook-token  # token that Alertmanager sends
  cluster_label: etcd_cluster               # label that identifies the cluster
  heartbeat: Watchdog                       # name of the alert that always fires
  max_backups_per_hour: 6                   # limit for alert-triggered backups
  dry_run: false                            # report decisions without taking backups
  rules:                                    # the first matching rule applies
    - match:                                # Alertmanager syntax; all must match
        - alertname=~"EtcdMember.*|etcdMembersDown"
        - severity!="info"
      action: snapshot                      # or snapshot-all-members, pin-before, free-space
      class: alert                          # retention class
      hold: 30d                             # pin duration
      cooldown: 15m                         # minimum time between backups, per rule and cluster
      dry_run: false

# Backups requested over HTTP.
api:
  bearer_token_file: secrets/api-token      # omit to disable token access
  operators: [alice]                        # users who may take and pin backups on the status page
  max_backups_per_hour: 30                  # limit for each cluster
