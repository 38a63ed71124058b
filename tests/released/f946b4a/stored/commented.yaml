clusters:
  - name: prod
    endpoints: [http://127.249.70.183:22400]
    backup:
      directory: commented
      manifest_key_file: commented.key
      destinations: [{name: offsite, remote: /tmp/etcd-warden-released-f946b4a/commented-copies}]
