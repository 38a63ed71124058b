# A database that will be full within an hour.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook]
tests:
  - name: steady growth is reported from half of the quota; slow growth and one large write are not
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",member_id="a1"}'
        values: '400+10x30'
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",member_id="a1"}'
        values: '400+10x30'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",member_id="a1"}'
        values: '1000x40'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="slow",member_id="a1"}'
        values: '500+4x30'
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="slow",member_id="a1"}'
        values: '500+4x30'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="slow",member_id="a1"}'
        values: '1000x40'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="leap",member_id="a1"}'
        values: '300x9 700x20'
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="leap",member_id="a1"}'
        values: '300x9 700x20'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="leap",member_id="a1"}'
        values: '1000x40'
    alert_rule_test:
      - {eval_time: 13m, alertname: EtcdDatabaseFilling, exp_alerts: []}
      - eval_time: 14m
        alertname: EtcdDatabaseFilling
        exp_alerts: &filling
          - exp_labels: {severity: warning, backup: 'true', etcd_cluster: prod, member_id: a1}
            exp_annotations:
              summary: >-
                member a1 of etcd cluster prod will reach its database quota within an hour
              description: >-
                Writes will be rejected once the database is full. First step: run `etcd-warden
                keys top --live=30s --cluster prod` to see what is being written, and stop that
                client.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdDatabaseFilling.md
      - {eval_time: 30m, alertname: EtcdDatabaseFilling, exp_alerts: *filling}
