clusters:
  - name: prod
    endpoints: [http://127.66.222.152:22400]
    backup:
      directory: scrubbed
      manifest_key_file: manifest-keys
      archive: {keep_within: 100y}
