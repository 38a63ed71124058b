# `etcd-warden help configuration` describes every key.
# Relative paths are relative to this file.
clusters:
  - name: "prod"
    endpoints:
      - "http://127.249.70.182:22400"
    discover: true                # also watches members that are added later
    member_metrics: {proxy: true} # passes etcd's own metrics on to Prometheus
    backup:
      directory: "/var/lib/etcd-warden/prod"
      manifest_key_file: "manifest.key"
      schedules: [{every: 1h}]
      archive: {keep_within: 24h} # every moment of this time can be restored
      retention:
        rules: [{keep_last: 24, daily: 7, weekly: 4}]
      drill: {every: 24h}         # rehearses a restore with a real etcd
      destinations:
        - name: offsite
          remote: "/var/lib/copies/prod"
          age_recipients: ["age19s96jlx284da056hvvammezxymuqq62ghuycewejlp02zwx8hs5sepx3qn"]
          compression: zstd
          retention:
            rules: [{keep_last: 24, daily: 30, monthly: 1234}]
webhook:
  bearer_token_file: "etcd-warden.token"
