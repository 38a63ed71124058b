# A backup directory with so many backups that the daemon writes .summary.
clusters:
  - name: prod
    endpoints: [http://127.119.17.118:22400]
    backup:
      directory: many
      archive:
        keep_within: 100y
      retention:
        rules:
          - keep_last: 1000
