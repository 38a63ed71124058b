# Chart values. Unknown keys are rejected (values.schema.json). See docs/platforms/kubernetes.md for a kubeadm control
# plane, and docs/platforms/statefulset.md for an application's etcd.

# What the chart renders:
#   deployment   the pods, and all other objects
#   statefulset  like deployment, with a volume claim for each replica
#   static-pod   only a Pod for /etc/kubernetes/manifests, which starts without an API server
#   sidecar      with etcd.service: all objects except the pods, and a ConfigMap with the values for etcd's chart;
#                otherwise only a patch that adds etcd-warden to kubeadm's etcd pod
#   external     all objects except the pods, for static pods and sidecars
# Use static-pod and the kubeadm sidecar only with `helm template`, never with `helm install`.
mode: deployment

# Set this to 2 for a new installation. It turns on storage.diskBudget, backups.retentionScope=cluster and
# config.scrape.message_labels=false. The first two keep fewer backups, so an upgrade never changes it.
defaultsVersion: 1

nameOverride: ""
fullnameOverride: ""

image:
  # Required. A released chart sets this to its image. From a source checkout, build one with deploy/container/build and push it.
  repository: ""
  tag: ""     # default: appVersion
  digest: ""  # "sha256:..."; used instead of the tag
  pullPolicy: IfNotPresent
  pullSecrets: []  # names of Secrets

# With several replicas, set config.clusters[].backup.lock so that only one takes each backup. Each replica needs its
# own storage: hostPath with one replica per node, or statefulset mode.
replicas: 1

# An etcd StatefulSet in the same namespace.
etcd:
  # Its Service name. Setting this disables the kubeadm defaults: config.clusters, hostNetwork, the hostPath volumes in
  # `tls` and `storage`, the control plane selector and toleration, and the priority class. Backups then go to a PVC,
  # and the pod meets the restricted Pod Security Standard.
  service: ""
  # `helm install` and `helm upgrade` read the next two values, and the headless Service, from the StatefulSet behind `service`.
  # If there is none yet, and in `helm template`, which Argo CD uses, `service` must be the headless Service.
  statefulSet: ""  # default if the lookup fails: `service` without "-headless"
  members: 0       # default if the lookup fails: 3
  port: 2379
  clusterDomain: cluster.local
  # Client URL of each member. Default: POD.HEADLESS-SERVICE.NAMESPACE.svc.CLUSTER-DOMAIN:PORT
  endpoints: []
  # The etcd_cluster label and backup directory name. Default: `service` without "-headless", a dot, and the namespace.
  name: ""
  # An etcd user with the root role.
  auth:
    username: root
    passwordSecret: {name: "", key: etcd-root-password}
  # Setting either Secret enables TLS. Only the listed keys are mounted.
  tls:
    caSecret: {name: "", key: ca.crt}  # the name defaults to clientSecret.name
    clientSecret: {name: "", certKey: tls.crt, keyKey: tls.key}
    serverName: ""  # name to verify, if the server certificates do not include the pod names
  # Additional cluster settings, as in config.clusters[]. They override the defaults of hourly backups, a 24-hour
  # archive and a daily drill. For example {backup: {schedules: [{every: 15m}]}}.
  config: {}
  # An etcd image at least as new as the cluster, with `etcd` in its PATH. It runs as an idle second container that
  # provides the binary for restore tests, and also works without `service`. Without a compatible binary, restore tests
  # only verify files. "auto" takes the image of kubeadm's etcd pods at each install and upgrade. If there are none, and
  # in `helm template`, it is registry.k8s.io/etcd:3.6.4-0.
  image: ""

# Off-site storage for the backups and archive, shared by all replicas. Applies to etcd.service, or to the only
# cluster with backups in config.clusters.
backups:
  # An s3://, gs:// or azblob:// URL, or REMOTE:PATH with rclone.configSecret. Give each cluster its own path.
  destination: ""
  # Secret with variables such as AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION.
  credentialsSecret: ""
  # URL of an S3-compatible service. Sets AWS_ENDPOINT_URL and opens its port in the NetworkPolicy.
  endpoint: ""
  # Storage settings, such as region, account, kms_key_id, proxy_url, or ca_file (a file from `secrets`).
  storage: {}
  # Secret with the backup signing key; required with a destination. Keep the source file outside the cluster: you need
  # it for `etcd-warden recover --key-file` if the namespace is lost.
  keySecret: {name: "", key: recovery.key}
  # age public keys for encrypting off-site backups.
  ageRecipients: []
  # true: keySecret also contains the age private key, so restore tests can decrypt off-site backups.
  drillsDecrypt: true
  putOnly: false  # true: never delete at the destination, and accept write-only credentials
  retention: [{keep_last: 24, daily: 30, monthly: 12}]  # off-site retention; ignored with putOnly
  # Apply that retention to each replica's copies (host), or to all of them together (cluster). Default: see defaultsVersion.
  retentionScope: ""

# Copy etcd-warden, rclone, age and the non-secret storage settings to each pod's node, to recover without an API server.
# Only for the deployment and statefulset modes, and pods that run as root. The files remain after `helm uninstall`.
nodeTools:
  enabled: false
  hostPath: /opt/etcd-warden  # must allow execution; use one directory per release

# Also back up each kubeadm node's PKI, manifests and encryption configuration; see docs/backup/control-plane-files.md.
controlPlaneFiles:
  enabled: false
  # age public keys whose private keys are not in the cluster. With backups.drillsDecrypt=false, the default is
  # backups.ageRecipients.
  ageRecipients: []
  # More paths on the node. List every directory outside /etc/kubernetes that the static pods or the kubelet's flags use,
  # such as /etc/haproxy; `status` reports those that are missing. Prefer directories to files, so that the pod can follow
  # when a file is replaced. The kubelet's config.yaml, kubeadm-flags.env and pki are always included.
  paths: []

# The etcd-warden configuration; see docs/reference/configuration.md. Lists are replaced, not merged. The default
# suits kubeadm: it connects to the local member and discovers the others. Add the node addresses to `endpoints` if
# the local member may be down at startup.
config:
  clusters:
    - name: prod
      endpoints: ["https://127.0.0.1:2379"]
      discover: true
      tls:
        ca_file: /etc/kubernetes/pki/etcd/ca.crt
        cert_file: /etc/kubernetes/pki/etcd/healthcheck-client.crt
        key_file: /etc/kubernetes/pki/etcd/healthcheck-client.key
      backup:
        directory: /var/lib/etcd-warden/prod
        objective: 6h
        schedules: [{every: 1h, jitter: 5m}]
        archive: {keep_within: 24h}
        drill: {every: 24h}
        retention:
          rules:
            - {keep_last: 24, daily: 7, weekly: 4}

# Secret with the token that Alertmanager sends. Without a name, etcd-warden accepts no alerts. The chart sets
# config.webhook.bearer_token_file.
webhook:
  tokenSecret: {name: "", key: token}

# Secret with the bearer token for the backup API. The chart sets config.api.bearer_token_file.
api:
  tokenSecret: {name: "", key: token}

# Secret with rclone's configuration file, for config.clusters[].backup.destinations. Credentials can also come from
# environment variables: see envFrom.
rclone:
  configSecret: {name: "", key: rclone.conf}

# Names of other Secrets. Each key becomes a file: /run/secrets/etcd-warden/NAME/KEY.
secrets: []

# The certificates for etcd, always mounted at /etc/kubernetes/pki/etcd:
#   hostPath  a directory on the node. Only root can read its keys, so the container runs as root with no
#             capabilities. The whole directory is mounted, because single-file mounts would miss renewals.
#   secret    a Secret with one key per file. Update it when you renew the certificates.
#   none      etcd without TLS
tls:
  source: hostPath
  hostPath: /etc/kubernetes/pki/etcd
  secretName: ""

# Backup storage, mounted at /var/lib/etcd-warden. It supports only one writer.
#   hostPath  a directory on the node. With one replica and several control-plane nodes, choose the node with nodeSelector,
#             because the backups stay on the node where they were taken.
#   pvc       a volume claim (one per replica in statefulset mode)
#   none      no backups: the configuration must not have `backup`
storage:
  type: hostPath
  hostPath: /var/lib/etcd-warden
  # Recommended: keep space free for etcd and the kubelet, compress older backups, and keep fewer of them. Always on
  # with defaultsVersion 2. See "Disk space" in docs/platforms/kubernetes.md.
  diskBudget: false
  # Sidecars in a StatefulSet use the etcd-warden subdirectory of this volume in etcd's pod, unless type is none.
  sidecarVolume: data
  pvc:
    existingClaim: ""  # deployment mode only
    size: 20Gi
    storageClassName: ""  # empty: the default StorageClass
    accessModes: [ReadWriteOnce]

web:
  port: 12379
  # A new installation needs configSecret, configFile or open.
  # Secret with the web configuration file (TLS, users, limits), which can reference files from `secrets`.
  configSecret: {name: "", key: web.yaml}
  # Path of the web configuration file on the node, in static-pod and sidecar modes, such as /etc/etcd-warden/web.yaml
  configFile: ""
  # true: allow unauthenticated access to the status page, configuration and backup list. Not required to upgrade a
  # release that has no users, but `helm template` and Argo CD always count as a new installation.
  open: false
  scheme: http  # https if the web configuration file has tls_server_config
  clientCertificates: false  # true if the web configuration file requires client certificates: probes then only open a connection

log:
  level: info
  format: logfmt

extraArgs: []  # additional flags for `etcd-warden serve`
env: []        # environment variables, as in a container
envFrom: []    # for example [{secretRef: {name: s3-credentials}}] with RCLONE_CONFIG_S3_ACCESS_KEY_ID
extraVolumes: []
extraVolumeMounts: []

# Pod settings.

# true: use the host network to reach etcd at 127.0.0.1. NetworkPolicies then do not apply.
# false: list the node addresses in `endpoints`.
hostNetwork: true
# With hostNetwork, this defaults to "Default": the node's resolver, which works while the cluster is down.
dnsPolicy: ""

nodeSelector:
  node-role.kubernetes.io/control-plane: ""
tolerations:
  - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
affinity: {}  # default with several replicas or hostPath storage: at most one replica on each node
topologySpreadConstraints: []
priorityClassName: system-cluster-critical

podLabels: {}
podAnnotations: {}

# Container UID. -1: 0 with tls.source=hostPath, otherwise 65532.
runAsUser: -1

resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}  # includes the restore test's etcd and reclaimable page cache

# Time for restore tests and uploads to stop. A running backup is cancelled and retried at the next start.
terminationGracePeriodSeconds: 60

livenessProbe: {periodSeconds: 20, timeoutSeconds: 5, failureThreshold: 6}
readinessProbe: {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 3}
# etcd-warden reads the backup directory before it serves requests.
startupProbe: {periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 60}

podDisruptionBudget:
  enabled: true  # only used with several replicas
  maxUnavailable: 1

serviceAccount:
  create: true  # no permissions or token, because etcd-warden does not use the Kubernetes API
  name: ""
  annotations: {}

service:
  type: ClusterIP
  annotations: {}

# Not used with hostNetwork, because a NetworkPolicy has no effect there.
networkPolicy:
  enabled: true
  # Clients that can scrape etcd-warden and send alerts.
  from:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
  etcdCIDRs: []  # for example [10.0.0.0/24]; default: every address
  etcdPorts: [2379]  # with etcd.service, the ports of its endpoints are added
  storePorts: [443]  # egress ports for off-site storage; endpoint and proxy ports from `backups` are added
  # Allow the cloud metadata services, for node roles and pod identity.
  cloudIdentity: false
  extraEgress: []

# Prometheus Operator resources.
monitoring:
  # Labels that your Prometheus and Alertmanager select, for example {release: kube-prometheus-stack}.
  labels: {}
  # Warn in the install notes if no Prometheus or Alertmanager selects these labels. Helm must be allowed to list both in
  # all namespaces. The manifests do not depend on the result.
  checkSelectors: false
  # Name of the scrape job. It must not contain "etcd", because the etcd mixin's alerts count every target of a job matching
  # ".*etcd.*" as a member. This chart's rules select this name.
  jobName: warden
  interval: 30s
  scrapeTimeout: 10s
  # Login and TLS settings for scrapes, as in the operator's Endpoint. Needed with users or TLS in web.configSecret.
  basicAuth: {}
  tlsConfig: {}

# Here and in prometheusRule, "auto" enables the resource if etcd.service is set and the Prometheus Operator is installed.
serviceMonitor:
  enabled: auto
  relabelings: []
  metricRelabelings: []

# Scrape through etcd-warden's HTTP service discovery; see docs/monitoring/monitoring.md.
scrapeConfig:
  clusters:
    # A separate scrape for each cluster. Only for one replica, because the scrapes use the Service. The ServiceMonitor then
    # scrapes only etcd-warden's own metrics.
    enabled: false
  # Scrape etcd's own metrics as the job `warden-members`, which the stock etcd alerts ignore.
  #   proxy:  through etcd-warden. This needs no etcd changes and no client certificate in Prometheus. It also sets
  #           member_metrics.proxy for each cluster in `config`.
  #   direct: with the scheme, port and tlsConfig under `native`. kubeadm's etcd serves them as plain text on port 2381
  #           of 127.0.0.1: add the address of the node to --listen-metrics-urls.
  # It has no effect while one of the deprecated switches below is on.
  memberMetrics: ""
  members:
    # Deprecated. Like `memberMetrics: proxy`, but as the job `etcd`, so the stock quorum alert pages for one member.
    enabled: false
  native:
    # `enabled` and `jobName` are deprecated. Like `memberMetrics: direct`, but with this job name.
    enabled: false
    jobName: etcd
    scheme: http
    port: 2381
    tlsConfig: {}

prometheusRule:
  enabled: auto
  # Labels for every alert. With alertmanagerConfig, the chart also adds the `namespace` label, which the operator needs for
  # its routes.
  alertLabels: {}
  # Where alerts link to; %s is the alert's name. Default: the runbooks of this release.
  runbookURL: ""
  # Target labels that differ between replicas, in addition to the usual ones such as instance, pod and node.
  replicaLabels: []
  # Only needed to match etcd's own metrics with a site, or to use a replica label such as zone for sites.
  siteLabels: [cluster, site, region, datacenter, env]
  # Overrides by alert name; see alerts/README.md. For example: {EtcdCertificateExpiring: {thresholds: {days: 30}}}
  alerts: {}
  leaveOut: []  # names of alerts to remove, for example [Watchdog] if your Prometheus already has this alert

# Sends the heartbeat to the webhook, and a copy (WardenBackupTrigger) of each alert with backup="true". The copies
# come from a small PrometheusRule, which is created even without prometheusRule. Requires webhook.tokenSecret.
alertmanagerConfig:
  enabled: false
  # Route the alerts themselves instead. They then skip the default receiver, so you need an explicit route for paging.
  directRoute: false
  inhibitRules: false  # only needed for rules generated with allAlerts

# One ConfigMap per dashboard, for the Grafana sidecar.
dashboards:
  enabled: false
  labels: {grafana_dashboard: "1"}
  annotations: {}
  namespace: ""
