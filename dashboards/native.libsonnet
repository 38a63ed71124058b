// The rows of the Cluster board on the metrics that etcd itself serves. They are repeated for each
// value of a hidden variable that has one value where these metrics are scraped and none elsewhere:
// without a value Grafana shows the closed headings only, and asks nothing.
local q = import 'queries.libsonnet';

local allButMethod = 'member_id, member, grpc_service, grpc_type';
local legend = '{{member}}';
local rate(metric, matchers='') = 'rate(%s[$__rate_interval])' % q.native(metric, matchers);
local sum(metric, matchers='', without='') = 'sum without (%s) (%s)' % [without, rate(metric, matchers)];
local quantile(share, histogram, without='', matchers='') =
  'histogram_quantile(%g, sum without (%s) (%s))' % [share, without, rate(histogram + '_bucket', matchers)];

function(b, p) {
  variable:: b.variable(
    'native',
    'Native metrics',
    'etcd_server_has_leader{%s}' % q.cluster,
    'etcd_cluster',
    multi=false,
    extra={ hide: 2 }  // it decides what is shown, and is nobody's to choose
  ),

  rows(c)::
    local n = c.native;
    local hiding = { repeat: 'native', repeatDirection: 'h' };
    local row(title, panels) = p.row(title, panels, collapsed=true, extra=hiding);
    local scraped = q.native('etcd_server_has_leader');
    local alone = 'sum without (role) (%s) == 1' % q.max('cluster_members');
    local sendFailures = sum('etcd_network_peer_sent_failures_total') + ' > 0';
    local link = '{{member}} to {{peer}}';
    // The quantile is NaN while nothing is written.
    local disk(histogram, idle) = p.queryOr(quantile(0.99, histogram) + ' >= 0', legend, idle, sum(histogram + '_count') + ' == 0');
    [
      row("Disk (etcd's own metrics)", [
        p.lines(
          'WAL fsync, p99',
          'WAL fsync latency, which should stay below 10 ms. Every write waits for a majority of members to sync.',
          disk('etcd_disk_wal_fsync_duration_seconds', 'no fsyncs'),
          unit='s',
          thresholds=p.limits([n.fsyncSeconds.warning, n.fsyncSeconds.critical])
        ),
        p.lines(
          'Backend commit, p99',
          'Backend commit latency, which should stay below 25 ms.',
          disk('etcd_disk_backend_commit_duration_seconds', 'no commits'),
          unit='s',
          thresholds=p.limits([n.commitSeconds])
        ),
        p.lines(
          'Slow applies',
          'Reads and applied entries that took longer than 100 ms.',
          [p.query(sum('etcd_server_slow_apply_total'), legend)],
          unit='ops',
          thresholds=p.limits([n.slowApplies])
        ),
      ]),
      row("Raft and peers (etcd's own metrics)", [
        p.lines(
          'Round trip between peers, p99',
          'Late heartbeats between members cause elections. For a peer that is down, etcd repeats its last measurement.',
          p.queryOr(q.withPeerName(quantile(0.99, 'etcd_network_peer_round_trip_time_seconds')), link, 'no peers', alone),
          unit='s',
          thresholds=p.limits([n.roundTripSeconds]),
          width=12
        ),
        p.lines(
          'Peer send failures',
          'If the receiver is up, this indicates a network problem between the two members.',
          [p.query(q.withPeerName(sendFailures), link), p.fallback(sendFailures, 'none', scraped)],
          unit='ops',
          width=12
        ),
        p.lines(
          'Traffic between peers',
          'Bytes that each member sends to the others.',
          p.queryOr(sum('etcd_network_peer_sent_bytes_total', without='To'), legend, 'no peers', alone),
          unit='Bps',
          width=6
        ),
        p.lines(
          'Leader changes',
          'Leader changes per hour, from the member that saw the most.',
          [
            p.query(
              'max without (member_id, member) (increase(%s[1h]))' % q.native('etcd_server_leader_changes_seen_total'),
              'leader changes'
            ),
          ],
          decimals=0,
          width=6
        ),
        p.lines(
          'Proposals pending',
          'Writes waiting for consensus.',
          [p.query('max without () (%s)' % q.native('etcd_server_proposals_pending'), legend)],
          thresholds=p.limits([n.pendingProposals]),
          width=6
        ),
        p.lines(
          'Proposals failed',
          'Writes that failed: the cluster had no leader or no quorum, or was too slow.',
          [p.query(sum('etcd_server_proposals_failed_total'), legend)],
          unit='ops',
          width=6
        ),
      ]),
      row("Clients (etcd's own metrics)", [
        p.lines(
          'Calls',
          'Completed gRPC calls by method.',
          [
            p.query(
              sum('grpc_server_handled_total', 'grpc_type="unary"', allButMethod + ', grpc_code') + ' > 0',
              '{{grpc_method}}'
            ),
          ],
          unit='reqps',
          width=12
        ),
        p.lines(
          'Failed calls',
          'Excludes streams, because a Watch fails whenever its client disconnects.',
          p.queryOr(
            sum('grpc_server_handled_total', 'grpc_type="unary", grpc_code!="OK"', allButMethod) + ' > 0',
            '{{grpc_method}} {{grpc_code}}',
            'none',
            scraped
          ),
          unit='reqps',
          draw='bars',
          stack=true,
          width=12
        ),
        p.lines(
          'Request latency',
          "Latency of etcd-warden's test read on each member. If etcd runs with --metrics=extensive, also the p99 of all requests by method.",
          [
            p.query(q.probeLatency('read'), legend + ' test read'),
            p.query(
              quantile(0.99, 'grpc_server_handling_seconds', allButMethod, 'grpc_type="unary"') + ' > 0',
              '{{grpc_method}} p99'
            ),
          ],
          unit='s',
          thresholds=p.limits([n.requestSeconds]),
          width=12
        ),
        p.lines(
          'Client traffic',
          'Bytes that each member exchanges with its clients.',
          [
            p.query(sum('etcd_network_client_grpc_sent_bytes_total'), legend + ' sent'),
            p.query(sum('etcd_network_client_grpc_received_bytes_total'), legend + ' received'),
          ],
          unit='Bps',
          width=12
        ),
      ]),
      row("Process (etcd's own metrics)", [
        p.lines(
          'Memory',
          'Resident memory of each etcd process.',
          [p.query('max without () (%s)' % q.native('process_resident_memory_bytes'), legend)],
          unit='bytes'
        ),
        p.lines(
          'CPU',
          'Cores that each etcd process uses.',
          [p.query(sum('process_cpu_seconds_total'), legend)],
          unit='none'
        ),
        p.lines(
          'Open files',
          'Open file descriptors as a percentage of the limit. At 100%, the member cannot accept connections.',
          [
            p.query(
              'max without () (%s / %s)' % [q.native('process_open_fds'), q.native('process_max_fds')],
              legend
            ),
          ],
          unit='percentunit',
          max=1,
          thresholds=p.limits([n.files])
        ),
      ]),
    ],
}
