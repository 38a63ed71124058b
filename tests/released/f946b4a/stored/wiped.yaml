clusters:
  - name: prod
    endpoints: [http://127.249.70.183:22400]
    backup:
      directory: wiped
      retention: {keep_verified_min: 1, rules: [{keep_last: 1}]}
