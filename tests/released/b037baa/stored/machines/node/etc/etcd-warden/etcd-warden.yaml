# `etcd-warden help configuration` describes every key.
# Relative paths are relative to this file.
clusters:
  - name: "prod"
    endpoints:
      - "http://127.176.55.188:22400"
    discover: true                # monitor members added later
    member_metrics: {proxy: true} # proxy etcd's own metrics to Prometheus
    backup:
      directory: "/var/lib/etcd-warden/prod"
      manifest_key_file: "manifest.key"
      schedules: [{every: 1h}]
      archive: {keep_within: 24h} # point-in-time recovery window
      retention:
        rules: [{keep_last: 3, daily: 7, weekly: 4}]
        keep_incidents: 5         # keep the first and last backup of 5 incidents
      disk:                       # see `etcd-warden help disk-space`
        min_free: etcd
        compress: true            # compress all backups except the newest
        when_full: thin           # delete old backups to make room for new ones
      drill: {every: 24h}         # test a restore with a real etcd
      destinations:
        - name: offsite
          remote: "/var/lib/copies/prod"
          age_recipients: ["age1r05r3j9m564c39djms95j43zmyv0qwjstlvh0hvz8sr7ylc4wv3qap35ea"]
          compression: zstd
          retention:
            rules: [{keep_last: 24, daily: 30, monthly: 12}]
            scope: cluster        # count the copies of all hosts together
      files:                      # see `etcd-warden help control-plane-files`
        paths: []
scrape:
  message_labels: false           # keep long messages out of metric labels
webhook:
  bearer_token_file: "etcd-warden.token"
