clusters:
  - {name: a, endpoints: [https://a:1], tls: &t {ca_file: c}}
  - {name: b, endpoints: [https://b:1], tls: *t}
