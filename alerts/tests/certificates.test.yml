# Certificates that expire: the time at the start is 0, two weeks are 1209600 s, two days 172800 s.
rule_files: [../etcd-warden.rules.yml]
evaluation_interval: 1m
tests:
  - name: two weeks are enough, and less is not
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="server_leaf",
          instance="a", etcd_endpoint="https://10.0.0.11:2379"}
        values: '1209600x90'
      # The other replica has met the new certificate of another listener.
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="server_leaf",
          instance="b", etcd_endpoint="https://10.0.0.11:2379"}
        values: '99999999x90'
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="ca",
          instance="a", etcd_endpoint="https://10.0.0.11:2379"}
        values: '99999999x90'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="server_leaf",
          instance="a", etcd_endpoint="https://10.0.0.11:2379"}
        values: '31536000x90'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="server_leaf",
          instance="b", etcd_endpoint="https://10.0.0.11:2379"}
        values: '31536000x90'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="ca", instance="a",
          etcd_endpoint="https://10.0.0.11:2379"}
        values: '31536000x90'
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdCertificateExpiring, exp_alerts: []}
      - {eval_time: 10m, alertname: EtcdCertificateExpiring, exp_alerts: []}
      - eval_time: 11m
        alertname: EtcdCertificateExpiring
        exp_alerts:
          - exp_labels:
              severity: warning
              etcd_cluster: prod
              etcd_endpoint: 'https://10.0.0.11:2379'
              use: server_leaf
            exp_annotations:
              summary: >-
                the server_leaf certificate at https://10.0.0.11:2379 of etcd cluster prod expires soon
              description: >-
                The certificate expires at 1970-01-15 00:00:00 +0000 UTC. New connections will fail
                after that. First step: renew it; with kubeadm, see `kubeadm certs
                check-expiration`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdCertificateExpiring.md
      - {eval_time: 10m, alertname: EtcdCertificateExpiringSoon, exp_alerts: []}

  - name: two days are enough, and less is not
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="client",
          instance="a", etcd_endpoint="https://10.0.0.11:2379"}
        values: '172800x60'
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="client",
          instance="b", etcd_endpoint="https://10.0.0.11:2379"}
        values: '99999999x60'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="client", instance="a",
          etcd_endpoint="https://10.0.0.11:2379"}
        values: '31536000x60'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="client", instance="b",
          etcd_endpoint="https://10.0.0.11:2379"}
        values: '31536000x60'
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdCertificateExpiringSoon, exp_alerts: []}
      - {eval_time: 2m, alertname: EtcdCertificateExpiringSoon, exp_alerts: []}
      - eval_time: 3m
        alertname: EtcdCertificateExpiringSoon
        exp_alerts:
          - exp_labels:
              severity: critical
              etcd_cluster: prod
              etcd_endpoint: 'https://10.0.0.11:2379'
              use: client
            exp_annotations:
              summary: >-
                the client certificate at https://10.0.0.11:2379 of etcd cluster prod must be renewed now
              description: >-
                The certificate expires at 1970-01-03 00:00:00 +0000 UTC. New connections will fail
                after that, which can take the cluster down. First step: renew it; with kubeadm, see
                `kubeadm certs check-expiration`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdCertificateExpiringSoon.md

  - name: one that has expired already
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="client",
          instance="a", etcd_endpoint="https://10.0.0.11:2379"}
        values: '0x60'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="client", instance="a",
          etcd_endpoint="https://10.0.0.11:2379"}
        values: '31536000x60'
    alert_rule_test:
      - eval_time: 15m
        alertname: EtcdCertificateExpiringSoon
        exp_alerts:
          - exp_labels:
              severity: critical
              etcd_cluster: prod
              etcd_endpoint: 'https://10.0.0.11:2379'
              use: client
            exp_annotations:
              summary: >-
                the client certificate at https://10.0.0.11:2379 of etcd cluster prod must be renewed now
              description: >-
                The certificate expires at 1970-01-01 00:00:00 +0000 UTC. New connections will fail
                after that, which can take the cluster down. First step: renew it; with kubeadm, see
                `kubeadm certs check-expiration`.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdCertificateExpiringSoon.md

  - name: one that is renewed in time
    interval: 1m
    input_series:
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="client",
          instance="a", etcd_endpoint="https://10.0.0.11:2379"}
        values: '86400x1 99999999x90'
      - series: >-
          etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="client", instance="a",
          etcd_endpoint="https://10.0.0.11:2379"}
        values: '31536000x1 31536000x90'
    alert_rule_test:
      - {eval_time: 1m, alertname: EtcdCertificateExpiring, exp_alerts: []}
      - {eval_time: 6m, alertname: EtcdCertificateExpiring, exp_alerts: []}
      - {eval_time: 10m, alertname: EtcdCertificateExpiring, exp_alerts: []}
      - {eval_time: 1m, alertname: EtcdCertificateExpiringSoon, exp_alerts: []}
      - {eval_time: 6m, alertname: EtcdCertificateExpiringSoon, exp_alerts: []}
      - {eval_time: 10m, alertname: EtcdCertificateExpiringSoon, exp_alerts: []}

  - name: a member started over a minute before the CA was issued
    interval: 1m
    input_series:
      - series: 'etcdwarden_member_start_time_seconds{etcd_cluster="prod", member_id="a1"}'
        values: '939x30'
      - series: 'etcdwarden_member_start_time_seconds{etcd_cluster="prod", member_id="a2"}'
        values: '1100x30'
      - series: 'etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="ca"}'
        values: '9001000x30'
      - series: 'etcdwarden_certificate_lifetime_seconds{etcd_cluster="prod", use="ca"}'
        values: '9000000x30'
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="prod", use="client"}
        values: '9001000x30'
      - series: 'etcdwarden_member_start_time_seconds{etcd_cluster="restarted", member_id="a1"}'
        values: '940x30'
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="restarted", use="ca"}
        values: '9001000x30'
      - series: 'etcdwarden_certificate_lifetime_seconds{etcd_cluster="restarted", use="ca"}'
        values: '9000000x30'
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="restarted", use="peer"}
        values: '9001000x30'
      - series: 'etcdwarden_member_start_time_seconds{etcd_cluster="server-tls", member_id="a1"}'
        values: '939x30'
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="server-tls", use="ca"}
        values: '9001000x30'
      - series: 'etcdwarden_certificate_lifetime_seconds{etcd_cluster="server-tls", use="ca"}'
        values: '9000000x30'
      - series: >-
          etcdwarden_certificate_not_after_timestamp_seconds{etcd_cluster="server-tls",
          use="server_leaf"}
        values: '9001000x30'
    alert_rule_test:
      - {eval_time: 29m, alertname: EtcdCaRestartPending, exp_alerts: []}
      - eval_time: 30m
        alertname: EtcdCaRestartPending
        exp_alerts:
          - exp_labels: {severity: warning, etcd_cluster: prod}
            exp_annotations:
              summary: etcd cluster prod needs a rolling restart to load its new CA certificate
              description: >-
                A member started before the CA certificate was issued. etcd loads CAs only at
                startup, so new connections will fail when the old one expires.
              runbook_url: https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/EtcdCaRestartPending.md
