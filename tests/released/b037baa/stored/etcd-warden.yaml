# The daemon that stored the data of this record, and that check-released starts on the data again.
# No setting depends on the date: the archive keeps a century, and retention only counts.
clusters:
  - name: prod
    endpoints: [http://127.176.55.186:22400]
    expected_members: 1
    quota_backend_bytes: 2GiB
    member_metrics:
      proxy: true
    hashkv:
      interval: 1m
    space:
      every: 100y # the first job is in 2069
    backup:
      directory: catalogue
      manifest_key_file: manifest-keys
      attest: all
      objective: 24h
      archive:
        keep_within: 100y
        merge_after: 1h
        upload_interval: 1s
        mass_deletion: 5
      retention:
        rules:
          - class: scheduled
            keep_last: 100
      destinations:
        - name: offsite
          remote: /tmp/etcd-warden-released-b037baa/offsite
          compression: zstd
          age_recipients_file: config/recipients.txt
        - name: vault
          remote: /tmp/etcd-warden-released-b037baa/vault
          compression: zstd
          put_only: true
      drill:
        objective: 15m
        age_identity_file: config/throw-away.age
probe:
  allowed_targets: [127.0.0.0/8]
  modules:
    - name: plain
webhook:
  bearer_token_file: config/secret
api:
  bearer_token_file: config/secret
  operators: [alice]
