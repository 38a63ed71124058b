# Alarms and the database quota; hours.test.yml has its projection and free pages.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook]
tests:
  - name: four fifths of the quota are not too much, and a little more is
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '8000x40'
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '8000x9 8010x30'
      # Asked before it grew.
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '7000x40'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '10000x40'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '10000x40'
      # Below etcd 3.6 the quota is what was configured, and this was not updated.
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="b",member_id="a3"}'
        values: '8200x40'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x40'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdQuotaHigh, exp_alerts: []}
      - {eval_time: 19m, alertname: EtcdQuotaHigh, exp_alerts: []}
      - eval_time: 20m
        alertname: EtcdQuotaHigh
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3}
            exp_annotations:
              summary: member a3 of etcd cluster prod is approaching its database quota
              description: >-
                Writes will be rejected once the database is full. First step: run `etcd-warden
                status --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdQuotaHigh.md
      - {eval_time: 40m, alertname: EtcdQuotaCritical, exp_alerts: []}

  - name: nineteen twentieths are not critical, and a little more is
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '9500x40'
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '9500x9 9510x30'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '10000x40'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '10000x40'
      - series: >-
          etcdwarden_member_info{etcd_cluster="prod", instance="a", member_id="a3", member="m3"}
        values: '1x40'
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdQuotaCritical, exp_alerts: []}
      - {eval_time: 14m, alertname: EtcdQuotaCritical, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdQuotaCritical
        exp_alerts:
          - exp_labels: {severity: critical, backup: 'true', etcd_cluster: prod, member_id: a3}
            exp_annotations:
              summary: member a3 of etcd cluster prod has almost reached its database quota
              description: >-
                Writes will be rejected once the database is full. First step: run `etcd-warden
                status --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdQuotaCritical.md
      - eval_time: 40m
        alertname: EtcdQuotaHigh
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a1}
            exp_annotations:
              summary: member a1 of etcd cluster prod is approaching its database quota
              description: >-
                Writes will be rejected once the database is full. First step: run `etcd-warden
                status --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdQuotaHigh.md
          - exp_labels: {severity: warning, etcd_cluster: prod, member_id: a3}
            exp_annotations:
              summary: member a3 of etcd cluster prod is approaching its database quota
              description: >-
                Writes will be rejected once the database is full. First step: run `etcd-warden
                status --cluster prod`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdQuotaHigh.md
