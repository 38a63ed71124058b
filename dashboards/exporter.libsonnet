// etcd-warden itself: can what it says be relied on, and does it keep up?
local q = import 'queries.libsonnet';

function(c, b, p)
  local of(metric, matchers='') = 'etcdwarden_%s{%s%s}' % [metric, q.scrape, if matchers == '' then '' else ', ' + matchers];
  local rate(metric, without='') = 'sum without (%s) (rate(%s[$__rate_interval]))' % [without, of(metric)];
  // process_* of etcd-warden, and of nobody else whom the job variable lets through.
  local process(metric) = '%s{%s} and on (job, instance) %s' % [metric, q.scrape, of('exporter_build_info')];
  local processRate(metric) = 'rate(%s{%s}[$__rate_interval]) and on (job, instance) %s' % [metric, q.scrape, of('exporter_build_info')];
  local running = of('exporter_build_info');
  local rejected = rate('exporter_scrapes_rejected_total') + ' > 0';
  local shared = 'sum(rate(%s[$__rate_interval])) > 0' % of('exporter_scrapes_coalesced_total');

  b.board(
    c,
    'exporter',
    'etcd-warden / Exporter',
    'Scrape duration, RPC errors, HTTP traffic and resource usage of etcd-warden.',
    [],
    [
      b.annotation(
        'Configuration loaded',
        'a new configuration is in use',
        '%s > 0' % q.changes(of('exporter_config_last_reload_success_timestamp_seconds')),
        '{{instance}}',
        'blue'
      ),
      b.annotation(
        'Started',
        'the process restarted',
        '%s > 0 and on (job, instance) %s' % [q.changes('process_start_time_seconds{%s}' % q.scrape), of('exporter_build_info')],
        '{{instance}}',
        'purple'
      ),
    ],
    [
      p.row('Now', [
        p.table('Instances',
                'Every running etcd-warden. Different versions are normal only during an upgrade.',
                [
                  p.now('max by (instance, version, revision, compiler, grpc_version, openssl_version) (%s)' % of('exporter_build_info')),
                  p.now('min by (instance) (%s)' % of('exporter_config_last_reload_successful')),
                  p.now('time() - max by (instance) (%s)' % of('exporter_config_last_reload_success_timestamp_seconds')),
                ],
                'instance',
                [
                  { field: 'instance', name: 'Instance', unit: 'string' },
                  { field: 'version', name: 'Version', unit: 'string' },
                  { field: 'revision', name: 'Revision', unit: 'string' },
                  { field: 'compiler', name: 'Compiler', unit: 'string' },
                  { field: 'grpc_version', name: 'gRPC', unit: 'string' },
                  { field: 'openssl_version', name: 'OpenSSL', unit: 'string' },
                  { field: 'Value #B', name: 'Reload OK', mappings: [[0, 'no', 'red'], [1, 'yes', 'green']], thresholds: p.thresholds([[1, 'green']], 'red') },
                  { field: 'Value #C', name: 'Loaded', unit: 's', decimals: 0 },
                ],
                width=16,
                height=6),
        p.stat(
          'Failing scrapes',
          'etcd-warden targets that Prometheus cannot scrape.',
          [p.query('count(up{%s, %s} == 0) or vector(0)' % [q.scrape, c.wardenSelector])],
          thresholds=p.thresholds([[1, 'red']]),
          width=4,
          height=6
        ),
        p.stat(
          'Monitored clusters',
          'Number of configured clusters.',
          [p.query('count(count without () (%s))' % of('up'))],
          width=4,
          height=6
        ),
      ]),
      p.row('Scrapes and calls to etcd', [
        p.lines(
          'Scrape timeout usage',
          'Scrape duration as a percentage of the timeout (top ten clusters). A hung member uses the full timeout and is reported as down.',
          [
            p.query(
              'topk(10, max without () (%s / %s))' % [of('scrape_duration_seconds'), of('scrape_timeout_seconds')],
              '{{etcd_cluster}}'
            ),
          ],
          unit='percentunit',
          max=1,
          thresholds=p.limits([c.scrapeBudget])
        ),
        p.lines(
          'Failed calls',
          'timeout, connect: network problem or member down. tls: certificate problem. unauthenticated, permission_denied: etcd rejected the user.',
          p.queryOr(rate('rpc_failures_total', 'etcd_endpoint, rpc') + ' > 0', '{{etcd_cluster}} {{reason}}', 'none', running),
          unit='ops',
          draw='bars',
          stack=true
        ),
        p.lines(
          'Rejected and shared scrapes',
          'shared: reused a concurrent scrape. overload: exceeded scrape.max_concurrent. Other reasons indicate an unknown or forbidden target.',
          [
            p.query(rejected, '{{reason}}'),
            p.query(shared, 'shared'),
            p.fallback('%s or %s' % [rejected, shared], 'none', running),
          ],
          unit='ops',
          draw='bars',
          stack=true
        ),
        p.lines(
          'Connections to etcd',
          'gRPC channels by state. Channels in transient_failure are waiting to reconnect.',
          [p.query('sum without () (%s) > 0' % of('exporter_grpc_channels'), '{{state}}')],
          stack=true,
          decimals=0
        ),
        p.lines(
          'Response time spread',
          'Time between the first and last response in a scrape. Writes during this time can make member values differ.',
          [
            p.query(
              'topk(10, max without () (%s))' % of('scrape_sample_skew_seconds'),
              '{{etcd_cluster}}'
            ),
          ],
          unit='s'
        ),
        p.lines(
          'Logins to etcd',
          'Each login writes a Raft entry. Logins should be rare, because tokens are reused until etcd rejects them.',
          p.queryOr(rate('auth_token_refreshes_total') + ' > 0', '{{etcd_cluster}}', 'none', running),
          unit='ops'
        ),
      ]),
      p.row('HTTP and process', [
        p.lines(
          'Requests',
          'HTTP requests by handler and status code.',
          [p.query(rate('exporter_http_requests_total') + ' > 0', '{{handler}} {{code}}')],
          unit='reqps',
          width=12
        ),
        p.lines(
          'Request latency, p99',
          'Latency by handler. For /metrics, this is mostly time spent waiting for etcd.',
          [
            p.query(
              'histogram_quantile(0.99, sum without () (rate(%s[$__rate_interval])))' % of('exporter_http_request_duration_seconds_bucket'),
              '{{handler}}'
            ),
          ],
          unit='s',
          width=12
        ),
        p.lines(
          'Memory',
          'Resident memory of each etcd-warden.',
          [p.query(process('process_resident_memory_bytes'), '{{instance}}')],
          unit='bytes'
        ),
        p.lines(
          'CPU',
          'CPU cores used by each instance.',
          [p.query(processRate('process_cpu_seconds_total'), '{{instance}}')],
          unit='none'
        ),
        p.lines(
          'Open files',
          'Open file descriptors as a percentage of the limit.',
          [
            p.query(
              'process_open_fds{%s} / process_max_fds{%s} and on (job, instance) %s' % [q.scrape, q.scrape, of('exporter_build_info')],
              '{{instance}}'
            ),
          ],
          unit='percentunit',
          max=1
        ),
      ], collapsed=true),
    ]
  )
