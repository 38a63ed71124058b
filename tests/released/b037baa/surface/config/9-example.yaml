clusters:
- name: prod
  endpoints:
  - https://10.0.0.11:2379
  - https://10.0.0.12:2379
  - https://10.0.0.13:2379
  expected_members: 3
  tls:
    ca_file: ca.crt
    cert_file: throw-away.crt
    key_file: throw-away.key
    server_name: etcd.prod.internal
  auth:
    monitor:
      username: monitor
      password_file: secret
    backup:
      username: root
      password_file: secret
  hashkv:
    interval: 6h
  member_metrics:
    enabled: true
    interval: 15s
    port: 2381
    scheme: http
    urls:
    - http://10.0.0.11:2381
    - http://10.0.0.12:2381
    - http://10.0.0.13:2381
    proxy: true
  limits:
    quota_warning_percent: 80
    quota_critical_percent: 95
    lag_entries: 1000
    elections: 4
    restarts: 4
    watchers: 5000
    leases: 1000
    descriptors_percent: 80
    failed_calls_percent: 1
    slow_requests_per_minute: 6
    mean_sync: 100ms
    slow_sync: 500ms
    slow_commit: 250ms
    slow_round_trip: 150ms
    member_down_critical: 15m
    slow_call: 500ms
  backup:
    directory: /var/lib/etcd-warden/prod
    manifest_key_file: secret
    attest: followers
    objective: 24h
    scheduled_bandwidth_limit: 3MB
    schedules:
    - every: 1h
      jitter: 5m
      skip_if_unchanged: false
    - name: nightly
      cron: 15 3 * * *
      time_zone: Europe/Berlin
      class: nightly
    retention:
      keep_verified_min: 2
      keep_quarantined: 5
      keep_incidents: 0
      time_zone: Europe/Berlin
      rules:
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
    destinations:
    - name: s3-eu
      remote: /srv/etcd-backups/prod
      rclone_config: rclone.conf
      bandwidth_limit: 20MiB
      compression: zstd
      compression_level: 3
      age_recipients:
      - age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p
      age_recipients_file: recipients.txt
      proof: full
      retention:
        scope: cluster
        rules:
        - daily: 30
          monthly: 24
    - name: minio
      remote: s3://etcd-backups/prod
      verify_interval: 28d
      storage:
        endpoint: https://minio.example.com:9000
        region: eu-central-1
        provider: Minio
        server_side_encryption: aws:kms
        kms_key_id: etcd-backups
        storage_class: STANDARD
        proxy_url: http://proxy.example.com:3128
        no_proxy: .internal
    - name: vault
      remote: /srv/prod
      put_only: true
    drill:
      every: 24h
      jitter: 1h
      etcd:
      - /usr/bin/etcd
      - /opt/etcd-3.6/etcd
      scratch: /var/lib/etcd-warden/scratch
      timeout: 30m
      objective: 1h
      probe:
      - /usr/local/bin/check-restored
      - --quick
      copies: true
      age_identity_file: throw-away.age
    archive:
      keep_within: 1d
      upload_interval: 10s
      merge_after: 5m
      mass_deletion: 100
    disk:
      min_free:
      - etcd
      - 15%
      compress: true
      when_full: thin
    named_prefixes:
    - /vault/
    files:
      age_recipients:
      - age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p
      paths:
      - /etc/containerd
      sealed_directory: /run/etcd-warden-files
    lock:
      prefix: /etcd-warden
      ttl: 1m
  space:
    cron: 0 3 * * 0
    time_zone: Europe/Berlin
    jitter: 1h
    min_free: 20
    keep_history: 5m
    allow_interruption: false
  quota_backend_bytes: 8GiB
- name: edge
  endpoints:
  - http://[fd00::10]:2379
  discover: true
  auth:
    username: root
    password_file: secret
scrape:
  timeout: 10s
  timeout_offset: 500ms
  max_concurrent: 40
  message_labels: false
probe:
  allowed_targets:
  - 10.0.8.0/24:2379
  - etcd.example.com:2379
  modules:
  - name: tls
    tls:
      ca_file: ca.crt
      insecure_skip_verify: false
    auth:
      username: monitor
      password_file: secret
webhook:
  bearer_token_file: secret
  cluster_label: etcd_cluster
  heartbeat: Watchdog
  max_backups_per_hour: 6
  dry_run: false
  rules:
  - match:
    - alertname=~"EtcdMember.*|etcdMembersDown"
    - severity!="info"
    action: snapshot
    class: alert
    hold: 30d
    cooldown: 15m
    dry_run: false
api:
  bearer_token_file: secret
  operators:
  - alice
  max_backups_per_hour: 30
