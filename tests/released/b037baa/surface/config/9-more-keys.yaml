# The keys that neither the example nor the files of the first record have.
clusters:
  - name: prod
    endpoints: [http://10.0.0.11:2379]
    backup:
      directory: catalogue
      retention: {scope: host, rules: [{keep_last: 1}]}
      destinations:
        - name: azure
          remote: azblob://backups/prod
          storage: {account: released, ca_file: ca.crt, endpoint: 'https://127.0.0.1:1'}
    space:
      every: 7d
webhook:
  bearer_token_file: secret
  rules:
    - match: ['alertname="EtcdAlarmNoSpace"']
      action: free-space
