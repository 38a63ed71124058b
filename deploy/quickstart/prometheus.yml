# Prometheus in the quickstart. The short intervals make for a short wait; 15s to 60s are usual.
global:
  scrape_interval: 2s
  scrape_timeout: 2s
  evaluation_interval: 1s

# Copies of the rules in alerts/. Only EtcdMemberUnreachable differs: this alert waits 10s instead of 2m.
rule_files: [etcd-warden.rules.yml, etcd-native.rules.yml]

alerting:
  alertmanagers:
    - static_configs:
        - targets: ['${alertmanager}']

scrape_configs:
  # No "etcd" in the names: the alerts of etcd's own mixin select their targets with job=~".*etcd.*".
  - job_name: warden
    static_configs:
      - targets: ['${warden}']
  # The members' own metrics; etcd-warden knows who they are.
  - job_name: warden-members
    scheme: https
    tls_config: {ca_file: pki/ca.crt, cert_file: pki/client.crt, key_file: pki/client.key}
    http_sd_configs: [{url: 'http://${warden}/sd/native', refresh_interval: 10s}]
    relabel_configs:
      - {source_labels: [__meta_etcd_cluster], target_label: etcd_cluster}
      - {source_labels: [__meta_etcd_member_id], target_label: member_id}
      - {source_labels: [__meta_etcd_member_name], target_label: member}
