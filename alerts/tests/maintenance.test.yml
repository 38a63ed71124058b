# Planned maintenance. The checks list every alert that has fired so far.
rule_files: [../etcd-warden.rules.yml, ../etcd-native.rules.yml]
evaluation_interval: 1m
# promtool may evaluate a group that is not listed before the records.
group_eval_order: [
  etcd-warden-maintenance, etcd-warden-deprecated, etcd-warden-diagnosis, etcd-warden-archive,
  etcd-warden-backups, etcd-warden-certificates, etcd-warden-drills, etcd-warden-exporter,
  etcd-warden-heartbeat, etcd-warden-membership, etcd-warden-storage, etcd-warden-webhook,
  etcd-targets, etcd-disk, etcd-network, etcd-process, etcd-requests]
tests:
  - name: a reboot of the daemon's host notifies nobody until it overruns
    interval: 1m
    input_series:
      - series: 'etcdwarden_up{etcd_cluster="prod", job="warden", instance="a"}'
        values: '1x5 stale'
      - {series: 'etcdwarden_exporter_build_info{job="warden", instance="a"}', values: '1x5 stale'}
      - {series: 'up{job="warden", instance="a"}', values: '1x5 0x30'}
      - series: >-
          etcdwarden_exporter_maintenance_end_timestamp_seconds{etcd_cluster="prod", job="warden",
          instance="a"}
        values: '1080x5 stale'
      - series: >-
          etcdwarden_maintenance_end_timestamp_seconds{etcd_cluster="prod", job="warden",
          instance="a", member_id="a1"}
        values: '1080x5 stale'
      - {series: 'etcdwarden_member_raft_term{etcd_cluster="prod"}', values: '1+1x5 stale'}
      - {series: 'etcdwarden_member_has_leader{etcd_cluster="prod"}', values: '1x5 stale'}
      - series: 'etcd_server_has_leader{etcd_cluster="prod", job="etcd", member_id="a1"}'
        values: '1x9 0x4 stale'
      - series: 'etcd_network_peer_sent_failures_total{job="etcd", To="a1"}'
        values: '0x5 0+600x30'
    promql_expr_test:
      - expr: &firing >-
          group by (alertname, member_id) (last_over_time(ALERTS{alertstate="firing",
          alertname!="Watchdog"}[1h]))
        eval_time: 22m
        exp_samples: []
      - expr: *firing
        eval_time: 23m
        exp_samples:
          - {labels: '{alertname="EtcdWardenDown"}', value: 1}

  - name: a second failure pages, even if that member had a window earlier
    interval: 1m
    input_series:
      - series: 'etcdwarden_up{etcd_cluster="prod", job="warden", instance="a"}'
        values: '1 1 stale'
      - {series: 'etcdwarden_exporter_build_info{job="warden", instance="a"}', values: '1 1 stale'}
      - {series: 'up{job="warden", instance="a"}', values: '1 1 0x9'}
      - series: >-
          etcdwarden_exporter_maintenance_end_timestamp_seconds{etcd_cluster="prod", job="warden",
          instance="a"}
        values: '_ 1800 stale'
      - series: >-
          etcdwarden_maintenance_end_timestamp_seconds{etcd_cluster="prod", job="warden",
          instance="a", member_id="a1"}
        values: '_ 1800 stale'
      - series: >-
          etcdwarden_maintenance_end_timestamp_seconds{etcd_cluster="prod", job="warden",
          instance="a", member_id="a2"}
        values: '1700 stale'
      - series: 'etcd_server_has_leader{etcd_cluster="prod", job="etcd", member_id="a2"}'
        values: '1 1 0x9'
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="EtcdNoLeader", member_id="a2"}', value: 1}

  - name: a total outage pages during the window if Prometheus scrapes the members directly
    interval: 1m
    input_series:
      - {series: 'up{site="direct", job="warden"}', values: '1 1 0x9'}
      - series: 'etcdwarden_up{site="direct", job="warden", etcd_cluster="prod"}'
        values: '1 1 stale'
      - series: 'etcdwarden_exporter_maintenance_end_timestamp_seconds{site="direct", job="warden"}'
        values: '1800 1800 stale'
      - series: 'up{site="direct", etcd_cluster="prod", job="etcd", instance="m1"}'
        values: '1 1 0x9'
      - series: 'up{site="direct", etcd_cluster="prod", job="etcd", instance="m2"}'
        values: '1 1 0x9'
      - {series: 'up{site="survivor", job="warden"}', values: '1 1 0x9'}
      - series: 'etcdwarden_up{site="survivor", job="warden", etcd_cluster="prod"}'
        values: '1 1 stale'
      - series: 'etcdwarden_exporter_maintenance_end_timestamp_seconds{site="survivor", job="warden"}'
        values: '1800 1800 stale'
      - series: 'up{site="survivor", etcd_cluster="prod", job="etcd", instance="m1"}'
        values: '1 1 0x9'
      - series: 'up{site="survivor", etcd_cluster="prod", job="etcd", instance="m2"}'
        values: '1x11'
      - {series: 'up{site="single", job="warden"}', values: '1 1 0x9'}
      - series: 'etcdwarden_up{site="single", job="warden", etcd_cluster="prod"}'
        values: '1 1 stale'
      - series: 'etcdwarden_exporter_maintenance_end_timestamp_seconds{site="single", job="warden"}'
        values: '1800 1800 stale'
      - series: 'up{site="single", etcd_cluster="prod", job="etcd", instance="m1"}'
        values: '1 1 0x9'
      - {series: 'up{site="proxied", job="warden"}', values: '1 1 0x9'}
      - series: 'etcdwarden_up{site="proxied", job="warden", etcd_cluster="prod"}'
        values: '1 1 stale'
      - series: 'etcdwarden_exporter_maintenance_end_timestamp_seconds{site="proxied", job="warden"}'
        values: '1800 1800 stale'
      - series: >-
          etcdwarden_exporter_http_requests_total{site="proxied", job="warden",
          handler="/metrics/member"}
        values: '2 4 stale'
      - series: 'up{site="proxied", etcd_cluster="prod", job="etcd", instance="m1"}'
        values: '1 1 0x9'
      - series: 'up{site="proxied", etcd_cluster="prod", job="etcd", instance="m2"}'
        values: '1 1 0x9'
      - {series: 'up{site="unnamed", job="warden"}', values: '1 1 0x9'}
      - series: 'etcdwarden_up{site="unnamed", job="warden", etcd_cluster="prod"}'
        values: '1 1 stale'
      - series: 'etcdwarden_exporter_maintenance_end_timestamp_seconds{site="unnamed", job="warden"}'
        values: '1800 1800 stale'
      - series: 'up{site="unnamed", job="kube-etcd", instance="m1"}'
        values: '1 1 0x9'
      - series: 'up{site="unnamed", job="kube-etcd", instance="m2"}'
        values: '1 1 0x9'
      - {series: 'up{site="never", job="warden"}', values: '1 1 0x9'}
      - series: 'etcdwarden_up{site="never", job="warden", etcd_cluster="prod"}'
        values: '1 1 stale'
      - series: 'etcdwarden_exporter_maintenance_end_timestamp_seconds{site="never", job="warden"}'
        values: '1800 1800 stale'
      - series: 'up{site="never", job="kube-etcd", instance="m1"}'
        values: '0x11'
      - series: 'up{site="never", job="kube-etcd", instance="m2"}'
        values: '0x11'
    promql_expr_test:
      - expr: group by (alertname, site) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="EtcdWardenDown", site="direct"}', value: 1}
          - {labels: '{alertname="EtcdWardenDown", site="unnamed"}', value: 1}

  - name: the target may disappear during the reboot
    interval: 1m
    input_series:
      - series: 'etcdwarden_up{etcd_cluster="prod", job="warden", instance="a"}'
        values: '1 1 stale'
      - {series: 'etcdwarden_exporter_build_info{job="warden", instance="a"}', values: '1 1 stale'}
      - {series: 'up{job="warden", instance="a"}', values: '1 1 stale'}
      - series: >-
          etcdwarden_exporter_maintenance_end_timestamp_seconds{etcd_cluster="prod", job="warden",
          instance="a"}
        values: '1800 1800 stale'
      - series: >-
          etcdwarden_maintenance_end_timestamp_seconds{etcd_cluster="prod", job="warden",
          instance="a", member_id="a1"}
        values: '1800 1800 stale'
    promql_expr_test:
      - {expr: *firing, eval_time: 18m, exp_samples: []}

  - name: the window covers every target of the daemon
    interval: 1m
    input_series:
      - series: 'etcdwarden_up{etcd_cluster="prod", job="warden-clusters", instance="prod"}'
        values: '1 1 stale'
      - series: >-
          etcdwarden_exporter_maintenance_end_timestamp_seconds{etcd_cluster="prod",
          job="warden-clusters", instance="prod"}
        values: '1800 1800 stale'
      - series: >-
          etcdwarden_maintenance_end_timestamp_seconds{etcd_cluster="prod", job="warden-clusters",
          instance="prod", member_id="a1"}
        values: '1800 1800 stale'
      - {series: 'up{job="warden", instance="a"}', values: '1 1 0x9'}
      - series: 'etcdwarden_exporter_page_info{job="warden", instance="a", url="http://a"}'
        values: '1 1 stale'
      - {series: 'up{job="warden-clusters", instance="prod"}', values: '1 1 0x9'}
      - series: >-
          etcdwarden_exporter_page_info{job="warden-clusters", instance="prod", url="http://a"}
        values: '1 1 stale'
    promql_expr_test:
      - {expr: *firing, eval_time: 8m, exp_samples: []}

  - name: a window that was ended covers nothing
    interval: 1m
    input_series:
      - series: 'etcdwarden_up{etcd_cluster="prod", job="warden", instance="a"}'
        values: '1 1 stale'
      - {series: 'etcdwarden_exporter_build_info{job="warden", instance="a"}', values: '1 1 stale'}
      - {series: 'up{job="warden", instance="a"}', values: '1 1 0x9'}
      - series: >-
          etcdwarden_exporter_maintenance_end_timestamp_seconds{etcd_cluster="prod", job="warden",
          instance="a"}
        values: '1800 0 stale'
    promql_expr_test:
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="EtcdWardenDown"}', value: 1}

  - name: a window at another site covers nothing
    interval: 1m
    input_series:
      - series: 'etcdwarden_up{etcd_cluster="prod", job="warden", instance="a", site="eu"}'
        values: '1 1 stale'
      - series: 'etcdwarden_exporter_build_info{job="warden", instance="a", site="eu"}'
        values: '1 1 stale'
      - {series: 'up{job="warden", instance="a", site="eu"}', values: '1 1 0x9'}
      - series: >-
          etcdwarden_exporter_maintenance_end_timestamp_seconds{etcd_cluster="prod", job="warden",
          instance="a", site="us"}
        values: '1800x9'
      - series: >-
          etcdwarden_maintenance_end_timestamp_seconds{etcd_cluster="prod", job="warden",
          instance="a", site="us", member_id="a1"}
        values: '1800x9'
    promql_expr_test:
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="EtcdWardenDown"}', value: 1}

  - name: an unplanned five-minute reboot is silent, unless the archive fails to catch up
    interval: 1m
    input_series:
      - series: 'etcdwarden_up{etcd_cluster="prod", job="warden", instance="a"}'
        values: '1 stale _x4 1x9'
      - series: 'etcdwarden_exporter_build_info{job="warden", instance="a"}'
        values: '1 stale _x4 1x9'
      - {series: 'up{job="warden", instance="a"}', values: '1 0x4 1x9'}
      - series: >-
          etcdwarden_archive_covered_timestamp_seconds{etcd_cluster="prod", job="warden",
          instance="a"}
        values: '1 stale _x4 1x9'
    promql_expr_test:
      - {expr: *firing, eval_time: 6m, exp_samples: []}
      - expr: *firing
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="EtcdArchiveBehind"}', value: 1}

  - name: a longer one pages later, if a directly scraped member has a leader
    interval: 1m
    input_series:
      - series: 'etcdwarden_up{etcd_cluster="prod", job="warden", instance="a"}'
        values: '1 stale'
      - {series: 'etcdwarden_exporter_build_info{job="warden", instance="a"}', values: '1 stale'}
      - {series: 'up{job="warden", instance="a"}', values: '1 0x20'}
      - {series: 'etcd_server_has_leader{etcd_cluster="prod", job="etcd"}', values: '1x20'}
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="EtcdWardenDown"}', value: 1}

  - name: the loss of a healthy site pages after five minutes
    interval: 1m
    input_series:
      - series: 'etcdwarden_up{etcd_cluster="prod", job="warden", instance="a"}'
        values: '1 stale'
      - {series: 'etcdwarden_exporter_build_info{job="warden", instance="a"}', values: '1 stale'}
      - {series: 'up{job="warden", instance="a"}', values: '1 0x20'}
      - series: >-
          etcdwarden_cluster_failure_tolerance{etcd_cluster="prod", job="warden", instance="a"}
        values: '1 stale'
      - {series: 'etcd_server_has_leader{etcd_cluster="prod", job="etcd"}', values: '1 stale'}
      - series: 'etcd_server_has_leader{etcd_cluster="prod", job="etcd", site="us"}'
        values: '1x9'
      - {series: 'etcd_server_has_leader{etcd_cluster="test", job="etcd"}', values: '1x9'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m, exp_samples: []}
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="EtcdWardenDown"}', value: 1}
