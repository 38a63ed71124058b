scrape_configs:
  - job_name: warden
    static_configs: [{targets: ['127.249.70.182:22421']}]
  - job_name: etcd
    http_sd_configs:   # the members' own metrics
      - url: http://127.249.70.182:22421/sd/members
rule_files: [etcd-warden.rules.yml, etcd-native.rules.yml]
alerting:
  alertmanagers:
    - static_configs: [{targets: ['localhost:9093']}]   # yours: the address of Alertmanager
