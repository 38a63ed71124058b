# Every kind of override that `rules --overrides` accepts.
site_labels: [tenant, region]
labels: {team: platform}
alerts:
  EtcdCertificateExpiring:
    thresholds: {days: 45}
    annotations: {runbook_url: 'https://wiki.example.com/certificates'}
  EtcdBackupTooOld:
    for: 20m
    labels: {team: storage}
    annotations: {summary: 'Back up {{ $labels.etcd_cluster }}'}
  EtcdMemberUnreachable:
    severity: ticket
    escalated: {severity: page, labels: {team: sre}}
  EtcdEvenVoters: {enabled: false}
