// The settings of the rules and dashboards. Change a setting in your own mixin:
//   (import 'etcd-warden/alerts/mixin.libsonnet') { _config+:: { quota+: { high: 0.7 } } }
{
  _config+:: {
    // The labels that match etcd's own metrics with etcd-warden's. All except etcd_cluster identify a
    // site, and may be absent. exporter/setup/rule_overrides.cc and the chart's _rules.tpl repeat this
    // list and the next.
    clusterLabels: ['cluster', 'site', 'region', 'datacenter', 'env', 'etcd_cluster'],
    // The labels in which replicas of etcd-warden or Prometheus may differ. The rules drop these, unless
    // they are in clusterLabels, and keep all others.
    replicaLabels: [
      'job',
      'instance',
      'pod',
      'node',
      'host',
      'hostname',
      'zone',
      'replica',
      'prometheus_replica',
    ],

    // Deprecated. If true, each rule fires by itself, and inhibit-rules.yml can thin them out. Only then do
    // quota.high, quota.critical, lag, divergence, sizeSkew and elections apply to alerts. By default, the
    // `limits` in etcd-warden's configuration do.
    allAlerts: false,

    // Selects the scrapes of etcd-warden itself. A target that has served its metrics within the last
    // day counts in any case.
    wardenSelector: 'job=~"warden|warden-clusters|.*etcd[-_]?warden.*"',
    // Selects the scrapes of etcd's own metrics. kube-prometheus-stack calls the job kube-etcd. With
    // the labels of docs/monitoring/monitoring.md, the alerts name the member and the cluster.
    etcdSelector: 'job=~"etcd|kube-etcd|warden-members"',

    // Where the runbooks are. %s is replaced by the name of the alert.
    runbookURLPattern: self.publicRunbooks,
    // A placeholder: nothing is published there. deploy/release/stamp reads this line and replaces the
    // address with the repository and tag of the release.
    publicRunbooks: 'https://github.com/etcd-warden/etcd-warden/blob/main/alerts/runbooks/%s.md',

    // true: add the alert Watchdog, which always fires. Set false if your Prometheus has this alert already.
    watchdog: true,

    // Factor for every `for` and every time window, so that tests are faster. The shortest result is 1s.
    timeScale: 1,

    // Alerts about the database quota. The numbers are shares of the quota.
    quota: {
      high: 0.8,
      critical: 0.95,
      // Below this share there is no forecast, because small databases grow in leaps.
      projectedFrom: 0.5,
      projectedWindow: '6h',
      projectedAhead: '1d',
    },
    // Recommend a defragmentation if the free pages are more than `free` of the quota, and the file is
    // larger than `used` of the quota.
    defragmentation: { free: 0.1, used: 0.6 },

    // A member lags if it is more than `entries` raft entries behind, and applies entries more slowly
    // than `pace` of the cluster's speed within `window`.
    lag: { entries: 1000, window: '5m', pace: 0.9 },
    // The data of a member diverges if the member is more than `revisions` behind, but less than
    // `entries` raft entries.
    divergence: { revisions: 10000, entries: 100 },
    // Largest allowed ratio of the space that two members use, for databases above `bytes`.
    sizeSkew: { ratio: 1.5, bytes: 100e6 },
    // Elections within `window` that are too many.
    elections: { count: 4, window: '15m' },

    // A certificate alerts once it is below both the days and the share of its lifetime.
    certificate: { warningDays: 14, criticalDays: 2, warningShare: 0.2, criticalShare: 0.05 },

    // Number of configured intervals without a successful consistency check.
    hashCheckIntervals: 3,

    backup: {
      // Longest age of the newest backup without `backup.objective` and without a schedule, and longest
      // delay of a destination without `backup.objective`.
      maxAge: '26h',
      // Lowest verification level of a backup; `etcd-warden backup verify --help` explains the levels.
      level: 2,
      // Smallest size of a new backup, as a share of the largest backup within `shrunkWindow`.
      shrunk: 0.5,
      shrunkWindow: '7d',
      // Smallest free space, in multiples of the newest backup's size.
      free: 3,
      // Longest delay of a scheduled backup.
      late: '10m',
    },

    archive: {
      // Longest time by which the continuous archive may be behind the cluster.
      behind: '5m',
      // Largest number of segments that wait for a destination. A segment has the writes of 10 seconds.
      pending: 30,
      // Longest time by which a destination may be behind the archive on the machine.
      destinationBehind: '15m',
      // Time for which a mass deletion is reported.
      massDeletion: '1h',
    },

    // Number of intervals of the drill schedule without a successful drill. The intervals of a cron
    // expression differ: the longest interval within `window` counts.
    drill: { intervals: 2, window: '7d' },

    // Longest time without a heartbeat from Alertmanager.
    heartbeat: '15m',
    // Longest duration of a scrape, as a share of the allowed time.
    scrapeBudget: 0.8,

    native: {
      // Deprecated: the alerts keep all labels of the target.
      memberLabels: ['member_id', 'member', 'instance'],
      fsyncSeconds: { warning: 0.5, critical: 1 },
      commitSeconds: 0.25,
      // Raise this value if the members are in different regions.
      roundTripSeconds: 0.15,
      requestSeconds: 0.5,
      errors: { warning: 0.01, critical: 0.05 },
      // Fewest calls per second of a method for alerts about its errors and its duration.
      floor: 0.5,
      failedProposals: 5,
      pendingProposals: 100,
      peerSendFailures: 0.1,
      slowApplies: 0.1,
      files: 0.8,
    },
  },
}
