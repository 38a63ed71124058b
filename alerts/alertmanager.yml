# Example configuration of Alertmanager for the alerts of etcd-warden. Merge it into your configuration.
# Change the parts whose comments begin with "Yours:". `amtool check-config` accepts the example as it is.
route:
  receiver: people
  group_by: [alertname, etcd_cluster]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 4h
  routes:
    # The heartbeat is an alert that always fires. If it no longer arrives at the webhook, the alert
    # EtcdWardenHeartbeatMissing fires.
    - matchers: [alertname="Watchdog"]
      receiver: etcd-warden
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 5m
      continue: true
    # If Alertmanager itself fails, EtcdWardenHeartbeatMissing reaches no person. So send the heartbeat
    # also to a service outside, which notices when the heartbeat stops.
    - matchers: [alertname="Watchdog"]
      receiver: dead-mans-switch
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 5m
    # Alerts that ask etcd-warden for a backup. With `continue`, people receive these alerts as well. If
    # several etcd-wardens watch different clusters, write a route and a receiver for each etcd-warden,
    # and add its clusters to the matchers: etcd_cluster=~"prod|test".
    - matchers: [backup="true", etcd_cluster=~".+"]
      receiver: etcd-warden
      group_by: [alertname, etcd_cluster]
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 4h
      continue: true
    # Recommendations. People receive them once a day.
    - matchers: [severity="info", alertname=~"Etcd.+"]
      receiver: people
      group_by: [etcd_cluster]
      group_wait: 5m
      repeat_interval: 24h
    # All other alerts, and the alerts of the routes with `continue`: Alertmanager does not send these to
    # the receiver at the top. Yours: remove this route if your own routes below take every alert.
    - receiver: people

receivers:
  - name: etcd-warden
    webhook_configs:
      # Yours: the address of etcd-warden. etcd-warden answers at once and takes the backup afterwards.
      - url: http://127.0.0.1:12379/api/v1/alerts/webhook
        # etcd-warden counts resolved alerts, and takes no backup for them.
        send_resolved: true
        http_config:
          authorization:
            # Yours: a file with the same token as webhook.bearer_token_file of etcd-warden. The path is
            # relative to the directory of this configuration.
            credentials_file: etcd-warden.token
  # Yours: a pager, a chat or mail. While this receiver is empty, only Alertmanager shows the alerts.
  - name: people
  # Yours: a service outside that notifies you when the heartbeat stops.
  - name: dead-mans-switch

# A severe alert silences the alerts that follow from it, for the same cluster.
inhibit_rules:
  - source_matchers: [alertname="EtcdWardenDown"]
    target_matchers: [alertname="EtcdWardenInstanceDown"]
    equal: [job, instance]
  # If no endpoint answers, the state of single members follows from that, or is unknown.
  - source_matchers: [alertname="EtcdClusterUnreachable"]
    target_matchers:
      - alertname=~"EtcdQuorumLost|EtcdMember(Unreachable|NoLeader|Lagging)|EtcdNoFaultTolerance|EtcdEndpoint(Down|NotMember)|EtcdBackupFailing|EtcdArchiveBehind|EtcdHashCheckStale"
    equal: [etcd_cluster]
  - source_matchers: [alertname="EtcdQuorumLost"]
    target_matchers:
      - alertname=~"EtcdMember(Unreachable|NoLeader|Lagging|NotWorking|AtRisk)|EtcdApplyStalled|EtcdPeer.+|EtcdNoFaultTolerance|EtcdFrequentLeaderChanges|EtcdHashCheckStale|EtcdProposals.+|EtcdGrpc.+|EtcdBackupFailing|EtcdArchiveBehind"
    equal: [etcd_cluster]
  # A member that does not work pages once, with its cause.
  - source_matchers: [alertname="EtcdMemberNotWorking"]
    target_matchers:
      - alertname=~"EtcdMember(NoLeader|Lagging|AtRisk)|EtcdApplyStalled|EtcdProposals.+|EtcdGrpc.+|EtcdWalFsync.+|EtcdBackendCommitSlow|EtcdSlowApplies"
    equal: [etcd_cluster, member_id]
  - source_matchers: [alertname="EtcdMemberNotWorking"]
    target_matchers: [alertname=~"EtcdNoFaultTolerance|EtcdFrequentLeaderChanges|EtcdPeer.+"]
    equal: [etcd_cluster]
  # A voter that was never started makes the number of voters even.
  - source_matchers: [alertname="EtcdMemberUnstarted"]
    target_matchers: [alertname="EtcdEvenVoters"]
    equal: [etcd_cluster]
  # While members have different data, every new backup goes into quarantine. This is intended. Backups
  # then also contradict the archive.
  - source_matchers: [alertname=~"EtcdHashMismatch|EtcdAlarmCorrupt"]
    target_matchers: [alertname=~"EtcdBackup(Quarantined|Failing)|EtcdArchiveQuarantined"]
    equal: [etcd_cluster]
  # With the alarm NOSPACE, the quota is reached and every write fails.
  - source_matchers: [alertname="EtcdAlarmNoSpace"]
    target_matchers: [alertname=~"EtcdQuota.+|EtcdGrpcErrors.*"]
    equal: [etcd_cluster]
  # A critical alert silences the warning about the same value.
  - source_matchers: [alertname="EtcdQuotaCritical"]
    target_matchers: [alertname=~"EtcdQuotaHigh|EtcdQuotaProjected"]
    equal: [etcd_cluster, member_id]
  - source_matchers: [alertname="EtcdQuotaHigh"]
    target_matchers: [alertname="EtcdQuotaProjected"]
    equal: [etcd_cluster, member_id]
  - source_matchers: [alertname="EtcdCertificateExpiringSoon"]
    target_matchers: [alertname="EtcdCertificateExpiring"]
    equal: [etcd_cluster, etcd_endpoint, use]
  - source_matchers: [alertname="EtcdWalFsyncVerySlow"]
    target_matchers: [alertname=~"EtcdWalFsyncSlow|EtcdSlowApplies|EtcdBackendCommitSlow"]
    equal: [etcd_cluster, member_id, instance]
  - source_matchers: [alertname="EtcdGrpcErrorsHigh"]
    target_matchers: [alertname="EtcdGrpcErrors"]
    equal: [etcd_cluster, member_id, instance, grpc_method]
  - source_matchers: [alertname="EtcdBackupTooOld"]
    target_matchers: [alertname=~"EtcdBackup(Failing|ScheduleLate)"]
    equal: [etcd_cluster]
  - source_matchers: [alertname="EtcdBackupMissing"]
    target_matchers: [alertname=~"EtcdBackup(Failing|ScheduleLate)"]
    equal: [etcd_cluster]
  # Backups and the archive have the same destinations.
  - source_matchers: [alertname="EtcdBackupCopyFailing"]
    target_matchers: [alertname="EtcdArchiveCopyFailing"]
    equal: [etcd_cluster, destination]
  # Without a backup no drill is possible. After a failed drill, the last success is older as well.
  - source_matchers: [alertname=~"EtcdBackup(Missing|Lost|Unknown)|EtcdRestoreDrillFailed"]
    target_matchers: [alertname="EtcdRestoreDrillOverdue"]
    equal: [etcd_cluster]
