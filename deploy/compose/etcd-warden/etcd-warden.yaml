# `etcd-warden help configuration` describes every key. Relative paths are relative to this file.
clusters:
  - name: etcd
    # List every member by service name. Leave `discover` off: etcd in a container often advertises 127.0.0.1, which other
    # containers cannot reach.
    endpoints: ["http://etcd:2379"]
    # For etcd authentication or TLS, mount the files like recovery.key and reference them here:
    # auth: {username: root, password_file: password}
    # tls: {ca_file: ca.crt, cert_file: client.crt, key_file: client.key}
    member_metrics: {proxy: true}
    backup:
      directory: /var/lib/etcd-warden/etcd
      manifest_key_file: recovery.key
      objective: 6h
      schedules: [{every: 1h}]
      archive: {keep_within: 24h}
      drill: {every: 24h}
      retention:
        rules: [{keep_last: 3, daily: 7, weekly: 4}]
        keep_incidents: 5
      # Volumes usually share one disk, so leave room for etcd.
      disk: {min_free: etcd, compress: true, when_full: thin}
      destinations:
        - name: offsite
          remote: s3://BUCKET/PATH
          compression: zstd
          retention:
            rules: [{keep_last: 24, daily: 30, monthly: 12}]
