apiVersion: v2
name: etcd-warden
description: Monitoring, backup and disaster recovery for etcd
type: application
version: 0.3.0 # version of the chart
appVersion: 0.3.0 # version of etcd-warden, and default of image.tag
kubeVersion: ">=1.25.0-0"
keywords: [etcd, prometheus, exporter, backup]
