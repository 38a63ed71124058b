# A backup directory with so many backups that the daemon writes .summary.
clusters:
  - name: prod
    endpoints: [@ENDPOINT@]
    backup:
      directory: many
      archive:
        keep_within: 100y
      retention:
        rules:
          - keep_last: 1000
