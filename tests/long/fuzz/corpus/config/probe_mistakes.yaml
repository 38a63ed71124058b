clusters:
  - {name: a, endpoints: ['e:1'], discover: yes, expected_members: 0, hashkv: {interval: 1s},
     auth: {username: u, monitor: {}}, tls: {insecure_skip_verify: true, ca_file: x}}
scrape: {max_concurrent: 1e3}
probe:
  allowed_targets: [10.0.0.1/8, "::1/0", "10.0.0.0/-1", "x..", '', "fe80::1%lo", 0.0.0.0/0]
  modules: [{name: a, tls: {}}, {name: a, auth: {}}, {}]
