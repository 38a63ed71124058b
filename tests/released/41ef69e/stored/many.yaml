clusters:
  - name: prod
    endpoints: [http://127.65.239.106:22400]
    backup:
      directory: many
