# etcd-warden's configuration in the quickstart. Relative paths are relative to this file.
clusters:
  - name: quickstart
    endpoints: [${endpoints}]
    expected_members: 3
    tls: {ca_file: pki/ca.crt, cert_file: pki/client.crt, key_file: pki/client.key}
    hashkv: {interval: 1m}
    backup:
      directory: backups
      objective: 1h
      schedules: [{every: 15m}]
      retention: {rules: [{keep_last: 24}]}
      # A restore is rehearsed at the start and then every five minutes; a day is usual.
      drill: {every: 5m, objective: 5m}
scrape: {timeout: 10s, timeout_offset: 500ms, message_labels: false}
# Without rules of its own: the built-in ones do what alerts/ asks for.
webhook: {bearer_token_file: etcd-warden.token}
