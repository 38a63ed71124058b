global: {scrape_interval: 15s, evaluation_interval: 15s}   # to page within 90 s
scrape_configs:
  - job_name: warden
    static_configs: [{targets: ['127.66.222.154:22421']}]
  - job_name: etcd
    http_sd_configs:   # the members' own metrics
      - url: http://127.66.222.154:22421/sd/members
rule_files: [etcd-warden.rules.yml, etcd-native.rules.yml]
alerting:
  alertmanagers:
    - static_configs: [{targets: ['localhost:9093']}]   # yours: the address of Alertmanager
