# `etcd-warden help configuration` describes every key.
# Relative paths are relative to this file.
clusters:
  - name: "prod"
    endpoints:
      - "http://127.66.222.154:22400"
    discover: true                # monitor members added later
    member_metrics: {proxy: true} # proxy etcd's own metrics to Prometheus
    backup:
      directory: "/var/lib/etcd-warden/prod"
      manifest_key_file: "manifest.key"
      schedules: [{every: 1h}]
      archive: {keep_within: 24h} # point-in-time recovery window
      retention:
        rules: [{keep_last: 24, daily: 7, weekly: 4}]
      drill: {every: 24h}         # test a restore with a real etcd
      destinations:
        - name: offsite
          remote: "/var/lib/copies/prod"
          age_recipients: ["age1dqnfc2s3v578m97rnpmpac436hjrhrxak7gay7x4altpd98wcd0sa8n05w"]
          compression: zstd
          retention:
            rules: [{keep_last: 24, daily: 30, monthly: 12}]
webhook:
  bearer_token_file: "etcd-warden.token"
