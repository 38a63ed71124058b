global: {scrape_interval: 15s, evaluation_interval: 15s}   # pages within 90 seconds
scrape_configs:
  - job_name: warden
    static_configs: [{targets: ['127.176.55.188:22421']}]
  # If you already scrape etcd, omit the next job: your rules would count each member
  # twice. See `etcd-warden help monitoring` to use your own job instead.
  - job_name: warden-members
    # The upstream etcd alerts would misread these targets as job "etcd".
    relabel_configs: [{target_label: job, replacement: warden-members}]
    http_sd_configs:   # the members' own metrics
      - url: http://127.176.55.188:22421/sd/members
rule_files: [etcd-warden.rules.yml, etcd-native.rules.yml]
alerting:
  alertmanagers:
    - static_configs: [{targets: ['localhost:9093']}]   # replace with your Alertmanager
