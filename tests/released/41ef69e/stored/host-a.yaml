clusters:
  - name: prod
    endpoints: [http://127.65.239.106:22400]
    backup:
      directory: host-a
      manifest_key_file: prepared/recovery.key
      retention: {keep_verified_min: 1, rules: [{keep_last: 100}]}
      disk: {min_free: 1MB, compress: true, when_full: offload}
      destinations:
        - name: offsite
          remote: /tmp/etcd-warden-released-41ef69e/bucket/prod
          retention: {scope: cluster, keep_verified_min: 1, rules: [{keep_last: 100}]}
          age_recipients: [age1ruuqne5p0r9edue2w7r744v4g4p5j5rh2u58zqygm5n9ml2utgwqqqf9nw]
