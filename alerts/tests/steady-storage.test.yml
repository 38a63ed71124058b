# Consistency, quota and certificates: long-lasting states, evaluated every five minutes.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 5m
tests:
  - name: checks that find no difference
    interval: 1m
    input_series:
      - series: 'etcdwarden_hashkv_mismatched_members{etcd_cluster="prod",instance="a"}'
        values: '0x100'
      - series: 'etcdwarden_hashkv_interval_seconds{etcd_cluster="prod",instance="a"}'
        values: '600x100'
      # Every twenty minutes, since every other check fails.
      - series: 'etcdwarden_hashkv_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '60x20 1260x20 2460x20 3660x20 4860x20'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 20m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 60m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 100m
        exp_samples: []

  - name: it is enough that one replica's check succeeds
    interval: 1m
    input_series:
      - series: 'etcdwarden_hashkv_last_success_timestamp_seconds{etcd_cluster="prod",instance="a"}'
        values: '0x80'
      - series: 'etcdwarden_hashkv_last_success_timestamp_seconds{etcd_cluster="prod",instance="b"}'
        values: '3000x80'
      - series: 'etcdwarden_hashkv_interval_seconds{etcd_cluster="prod",instance="a"}'
        values: '600x80'
    alert_rule_test:
      - {eval_time: 80m, alertname: EtcdHashCheckStale, exp_alerts: []}

  - name: where no check is configured none is missed
    interval: 1m
    input_series:
      - {series: 'etcdwarden_up{etcd_cluster="prod",instance="a"}', values: '1x60'}
      - {series: 'etcdwarden_diagnosis_ready{etcd_cluster="prod",instance="a"}', values: '1x60'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 60m
        exp_samples: []

  - name: a quota that is not known is no quota
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '9900+10x70'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a3"}'
        values: '1000+10x70'
      # Nor is nothing, which no version should report.
      - series: 'etcdwarden_member_db_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '9900x70'
      - series: 'etcdwarden_member_db_in_use_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '0x70'
      - series: 'etcdwarden_member_quota_bytes{etcd_cluster="prod",instance="a",member_id="a1"}'
        values: '0x70'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 20m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!~"Watchdog|.*Absent"})'
        eval_time: 70m
        exp_samples: []

  - name: a certificate of our own files is at no endpoint
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", instance="a",
          use="client"}
        values: '_ 172800x90'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", instance="a", use="client"}
        values: '_ 31536000x90'
    alert_rule_test:
      - eval_time: 60m
        alertname: EtcdCertificateExpiringSoon
        exp_alerts:
          - exp_labels: {severity: critical, etcd_cluster: prod, use: client}
            exp_annotations:
              summary: the client certificate of etcd cluster prod must be renewed now
              description: >-
                The certificate expires at 1970-01-03 00:00:00 +0000 UTC. New connections will fail
                after that, which can take the cluster down. First step: renew it; with kubeadm, see
                `kubeadm certs check-expiration`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdCertificateExpiringSoon.md

  - name: an expired one that keeps everybody out is no better for being out of sight
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="server_leaf",
          instance="a", etcd_endpoint="https://10.0.0.11:2379"}
        values: '7200x130 stale'
      - series: >-
          etcdwarden_endpoint_up{etcd_cluster="prod", instance="a",
          etcd_endpoint="https://10.0.0.11:2379"}
        values: '1x130 0x60 1x10'
      # A member that was taken away while its certificate was about to expire.
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="server_leaf",
          instance="a", etcd_endpoint="https://10.0.0.12:2379"}
        values: '7200x130 stale'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="server_leaf",
          instance="a", etcd_endpoint="https://10.0.0.11:2379"}
        values: '31536000x130 stale'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="server_leaf",
          instance="a", etcd_endpoint="https://10.0.0.12:2379"}
        values: '31536000x130 stale'
    alert_rule_test:
      - eval_time: 140m
        alertname: EtcdCertificateExpiringSoon
        exp_alerts:
          - exp_labels: &expired
              severity: critical
              etcd_cluster: prod
              etcd_endpoint: 'https://10.0.0.11:2379'
              use: server_leaf
            exp_annotations: &expiredText
              summary: >-
                the server_leaf certificate at https://10.0.0.11:2379 of etcd cluster prod must be renewed now
              description: >-
                The certificate expires at 1970-01-01 02:00:00 +0000 UTC. New connections will fail
                after that, which can take the cluster down. First step: renew it; with kubeadm, see
                `kubeadm certs check-expiration`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdCertificateExpiringSoon.md
      - eval_time: 190m
        alertname: EtcdCertificateExpiringSoon
        exp_alerts: [{exp_labels: *expired, exp_annotations: *expiredText}]
      - {eval_time: 195m, alertname: EtcdCertificateExpiringSoon, exp_alerts: []}

  - name: the certificate of a member that is down counts for another day
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="server_leaf",
          instance="a", etcd_endpoint="https://10.0.0.11:2379"}
        values: '86400x60 _x2000'
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="server_leaf",
          instance="b", etcd_endpoint="https://10.0.0.11:2379"}
        values: '99999999x60 _x2000'
      - series: >-
          etcdwarden_endpoint_up{etcd_cluster="prod", instance="a",
          etcd_endpoint="https://10.0.0.11:2379"}
        values: '1x60 0x2000'
      # One of two replicas still reaches this member, which has a new certificate.
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="server_leaf",
          instance="a", etcd_endpoint="https://10.0.0.12:2379"}
        values: '86400x60 _x2000'
      - series: >-
          etcdwarden_endpoint_up{etcd_cluster="prod", instance="a",
          etcd_endpoint="https://10.0.0.12:2379"}
        values: '1x60 0x2000'
      - series: >-
          etcdwarden_endpoint_up{etcd_cluster="prod", instance="b",
          etcd_endpoint="https://10.0.0.12:2379"}
        values: '1x2060'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="server_leaf",
          instance="a", etcd_endpoint="https://10.0.0.11:2379"}
        values: '31536000x60 _x2000'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="server_leaf",
          instance="b", etcd_endpoint="https://10.0.0.11:2379"}
        values: '31536000x60 _x2000'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="server_leaf",
          instance="a", etcd_endpoint="https://10.0.0.12:2379"}
        values: '31536000x60 _x2000'
    alert_rule_test:
      - eval_time: 20h
        alertname: EtcdCertificateExpiringSoon
        exp_alerts:
          - exp_labels:
              severity: critical
              etcd_cluster: prod
              etcd_endpoint: 'https://10.0.0.11:2379'
              use: server_leaf
            exp_annotations:
              summary: >-
                the server_leaf certificate at https://10.0.0.11:2379 of etcd cluster prod must be renewed now
              description: >-
                The certificate expires at 1970-01-02 00:00:00 +0000 UTC. New connections will fail
                after that, which can take the cluster down. First step: renew it; with kubeadm, see
                `kubeadm certs check-expiration`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdCertificateExpiringSoon.md
      - {eval_time: 27h, alertname: EtcdCertificateExpiring, exp_alerts: []}
      - {eval_time: 27h, alertname: EtcdCertificateExpiringSoon, exp_alerts: []}
