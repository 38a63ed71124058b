// Conventional alerts on the metrics that etcd itself serves. They have a separate file, and take
// over when etcd-warden cannot judge these metrics. No alert here counts targets as members.
local text = import 'text.libsonnet';

function(c, w, p)
  local n = c.native;
  local watched = 'etcd_cluster:etcdwarden_up:watched';
  local judged = 'etcd_cluster:etcdwarden_up:judged';
  local maintenance = 'etcd_cluster_member_id:etcdwarden_maintenance:active';
  // The daemon's `limits` apply instead while it can read the members' metrics.
  local fallback(value) = w.threshold('fallback', value);
  local unlessJudged = if c.allAlerts then '' else '\nunless on (%s) %s' % [w.cluster, judged];
  local groupBy(lists, series) = std.join('\nor ', ['group by (%s) (%s)' % [each, series] for each in lists]);

  // An alert that the daemon also raises. Extend it with the `native` expression, and with
  // `measured`, which describes that expression's value.
  local diagnosed(name) = p.incident(name) {
    expr: (if c.allAlerts then '' else super.expr + '\nor ') + text.content(self.native) + unlessJudged,
    // The daemon's problems have the label `alert`, and their value is not a measurement.
    condition: '{{ if $labels.alert }}A threshold is exceeded{{ else }}%s{{ end }}.' % self.measured,
    clusterFlag: '{{ with $labels.etcd_cluster }} --cluster {{ . }}{{ end }}',
  };

  // The job of kube-prometheus-stack has neither the name of the member nor that of the cluster.
  local memberName =
    'member {{ or $labels.member $labels.instance }}{{ with $labels.etcd_cluster }} of etcd cluster {{ . }}{{ end }}';
  local peerName = '{{ with $labels.To }}member {{ . }}{{ else }}a peer{{ end }}';
  local calls = '{{ or $labels.grpc_method "gRPC" }} calls';

  // Selects the metrics of etcd only, because other programs also have process_open_fds.
  local of(metric, matchers='') = '%s{%s}' % [
    metric,
    std.join(', ', std.filter(function(each) each != '', [c.etcdSelector, matchers])),
  ];
  local rate(metric, matchers='') = 'rate(%s[%s])' % [of(metric, matchers), w.window('5m')];
  local p99(histogram, matchers='') = 'histogram_quantile(0.99, %s)' % rate(histogram + '_bucket', matchers);

  // Streams live for days and end with an error when a client disconnects, so they are left out.
  local unary = 'grpc_type="unary"';
  local busy = 'instance_grpc_method:etcd_grpc_server_handled:rate5m';
  local handled(matchers) = 'sum without (grpc_code) (%s)' % rate('grpc_server_handled_total', matchers);
  // Clients with a user name call Authenticate also where authentication is off. Lock and Campaign
  // fail whenever a waiting client cancels them.
  local failed = handled(
    'grpc_method!~"Authenticate|Lock|Campaign",\n'
    + '  grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"'
  );
  local errors(share) = '%s\n/ (%s > %g) > %s' % [failed, busy, n.floor, fallback(share)];

  {
    records+:: {
      'etcd-targets': [
        {
          record: watched,
          expr: |||
            # The clusters that etcd-warden monitors. etcd's own job may lack the site or the cluster label,
            # so there is also a series without each.
          ||| + groupBy([w.cluster, 'etcd_cluster', w.site, ''], 'etcdwarden_diagnosis_ready'),
        },
        {
          record: judged,
          expr: |||
            # Where etcd-warden's diagnosis replaces the thresholds in this file: it can read all members' metrics,
            %s
            # or an incident or maintenance explains them. This also covers jobs without a cluster label.
            or %s
          ||| % [
            groupBy([w.cluster, 'etcd_cluster'], 'etcdwarden_cluster_member_metrics_complete == 1'),
            groupBy(
              [w.cluster, 'etcd_cluster', w.site, ''],
              'max_over_time(etcdwarden_incidents_open[%s]) > 0 or %s' % [w.window('6m'), maintenance]
            ),
          ],
        },
      ],
      'etcd-requests': [{ record: busy, expr: '# Calls per second, without streams.\n' + handled(unary) }],
    },

    EtcdNoLeader: {
      group: 'etcd-targets',
      severity: 'critical',
      'for': '1m',
      // While etcd-warden is scraped, it reports this fault with its cause.
      expr: |||
        %s == 0
        unless on (%s) %s
        unless on (%s) (
          %s
          or group by (etcd_cluster, member_id) (%s)
        )
      ||| % [of('etcd_server_has_leader'), w.cluster, watched, w.member, maintenance, maintenance],
      summary: '%s has no leader' % memberName,
      description: |||
        The member cannot serve writes or linearizable reads because it is partitioned or quorum is
        lost. No diagnosis is available while etcd-warden is not scraped. First step: run
        `etcd-warden status` on the member's host.
      |||,
    },

    EtcdMetricsDown: {
      group: 'etcd-targets',
      severity: 'warning',
      'for': '15m',
      expr: '%s == 0\nand on (%s) etcdwarden_member_working == 1' % [of('up'), w.member],
      summary: '%s is up, but its own metrics cannot be scraped' % memberName,
      description: |||
        The native disk and network alerts cannot fire for this member. Check the scrape job's
        certificates, port and firewall rules.
      |||,
    },

    EtcdMetricsMissing: {
      group: 'etcd-targets',
      severity: 'info',
      'for': '30m',
      // Series without the name of a cluster may belong to any cluster.
      expr: '%s\nunless on (etcd_cluster) %s\nunless on () %s'
            % [w.max('etcdwarden_up == 1'), of('etcd_server_has_leader'), of('etcd_server_has_leader', 'etcd_cluster=""')],
      summary: "Prometheus has none of etcd's own metrics for %s" % w.clusterName,
      description: |||
        etcd-native.rules.yml is loaded, but no scrape job provides its metrics. Scrape the members,
        directly or through etcd-warden, or remove the file.
      |||,
    },

    EtcdWalFsyncSlow: diagnosed('EtcdWalFsyncSlow') {
      group: 'etcd-disk',
      native: '%s > %s' % [p99('etcd_disk_wal_fsync_duration_seconds'), fallback(n.fsyncSeconds.warning)],
      summary: '%s has slow WAL fsyncs' % memberName,
      measured: '1% of the fsyncs take over {{ $value | humanizeDuration }}',
      limits: 'slow_sync (default 500ms)',
      onlyCause: 'disk_slow',
    },

    EtcdWalFsyncVerySlow: {
      group: 'etcd-disk',
      severity: 'critical',
      'for': '10m',
      expr: '%s > %s' % [p99('etcd_disk_wal_fsync_duration_seconds'), fallback(n.fsyncSeconds.critical)] + unlessJudged,
      summary: '%s waits {{ $value | humanizeDuration }} for its disk' % memberName,
      description: |||
        The 99th percentile of WAL fsync latency is high enough to cause missed heartbeats and
        leader elections. First step: check the member's disk with `iostat -x 1`. If the member is
        the leader, move leadership to another one.
      |||,
    },

    EtcdBackendCommitSlow: diagnosed('EtcdBackendCommitSlow') {
      group: 'etcd-disk',
      native: '%s > %s' % [p99('etcd_disk_backend_commit_duration_seconds'), fallback(n.commitSeconds)],
      summary: '%s is slow to commit to its database' % memberName,
      measured: '1% of the commits take over {{ $value | humanizeDuration }}',
      limits: 'slow_commit (default 250ms)',
      onlyCause: 'disk_slow',
    },

    EtcdSlowApplies: diagnosed('EtcdSlowApplies') {
      group: 'etcd-disk',
      native: '%s > %s' % [rate('etcd_server_slow_apply_total'), fallback(n.slowApplies)],
      summary: '%s handles requests slowly' % memberName,
      measured: '{{ printf "%.2f" $value }} requests per second take over 100ms',
      limits: 'slow_requests_per_minute (default 6)',
      onlyCause: 'expensive_requests',
    },

    EtcdPeerRoundTripSlow: diagnosed('EtcdPeerRoundTripSlow') {
      group: 'etcd-network',
      native: '%s > %s' % [p99('etcd_network_peer_round_trip_time_seconds'), fallback(n.roundTripSeconds)],
      summary: 'the round trip from %s to %s is slow' % [memberName, peerName],
      measured: '1% of the round trips take over {{ $value | humanizeDuration }}',
      limits: 'slow_round_trip (default 150ms)',
      onlyCause: 'link_slow',
    },

    EtcdPeerSendFailing: diagnosed('EtcdPeerSendFailing') {
      group: 'etcd-network',
      native: '%s > %s' % [rate('etcd_network_peer_sent_failures_total'), fallback(n.peerSendFailures)],
      summary: '%s is failing to send messages to %s' % [memberName, peerName],
      measured: '{{ printf "%.2f" $value }} Raft messages per second cannot be sent',
      onlyCause: 'link_slow',
    },

    EtcdGrpcErrors: diagnosed('EtcdGrpcErrors') {
      group: 'etcd-requests',
      native: errors(n.errors.warning),
      summary: '%s are failing on %s' % [calls, memberName],
      measured: '{{ $value | humanizePercentage }} of the calls fail',
    },

    EtcdGrpcErrorsHigh: diagnosed('EtcdGrpcErrorsHigh') {
      group: 'etcd-requests',
      native: errors(n.errors.critical),
      summary: 'many %s are failing on %s' % [calls, memberName],
      measured: '{{ $value | humanizePercentage }} of the calls fail',
    },

    EtcdGrpcSlow: diagnosed('EtcdGrpcSlow') {
      group: 'etcd-requests',
      // Defragmentation, hashing and the wait for a lock always take long.
      native: '%s > %s\nand %s > %g' % [
        p99('grpc_server_handling_seconds', 'grpc_method!~"Defragment|Hash|HashKV|Compact|Status|Lock|Campaign"'),
        fallback(n.requestSeconds),
        busy,
        n.floor,
      ],
      summary: '%s are slow on %s' % [calls, memberName],
      measured: '1% of the calls take over {{ $value | humanizeDuration }}',
      onlyCause: 'expensive_requests',
    },

    EtcdProposalsFailing: diagnosed('EtcdProposalsFailing') {
      group: 'etcd-requests',
      native: 'increase(%s[%s]) > %s' % [of('etcd_server_proposals_failed_total'), w.window('5m'), fallback(n.failedProposals)],
      summary: 'writes are failing on %s' % memberName,
      measured: '{{ printf "%.0f" $value }} Raft proposals in five minutes have timed out or found no leader',
    },

    EtcdProposalsPending: diagnosed('EtcdProposalsPending') {
      group: 'etcd-requests',
      native: '%s > %s' % [of('etcd_server_proposals_pending'), fallback(n.pendingProposals)],
      summary: 'writes are queuing up on %s' % memberName,
      measured: '{{ $value }} writes are pending',
    },

    EtcdFilesHigh: {
      group: 'etcd-process',
      severity: 'warning',
      'for': '15m',
      expr: '%s / %s > %s' % [of('process_open_fds'), of('process_max_fds'), fallback(n.files)] + unlessJudged,
      summary: '%s has {{ $value | humanizePercentage }} of its file descriptors in use' % memberName,
      description: |||
        At the limit, etcd cannot accept connections or open files. Raise the limit, or find the
        client holding the connections.
      |||,
    },
  }
