clusters:
  - name: prod
    endpoints: [http://127.66.222.155:22400]
    backup:
      directory: claimed
      retention: {keep_verified_min: 1, rules: [{keep_last: 1}]}
      destinations:
        - name: offsite
          remote: /tmp/etcd-warden-released-42de987/claimed-copies
          retention: {keep_verified_min: 1, rules: [{keep_last: 100}]}
