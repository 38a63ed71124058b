clusters:
  - {name: "a\nb", endpoints: ["https://u:p@e:1", 10.0.0.1, "[::1]:x", "unix:///"], nam: 1, tls: }
  - {name: a, endpoints: {}, backup: {directory: x, objective: 1.5h}, quota_backend_bytes: 9999999999EiB}
scrape: {timeout: 0, timeout_offset: 100y}
scrape: []
webhook: {rules: [{match: ['a=~"("', b, 'c="x'], action: x, cooldown: -1s}], cluster_label: 1}
