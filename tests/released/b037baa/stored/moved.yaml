clusters:
  - name: prod
    endpoints: [http://127.176.55.187:22400]
    backup:
      directory: moved
      destinations:
        - name: offsite
          remote: /tmp/etcd-warden-released-b037baa/current
