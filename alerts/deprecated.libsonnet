// Recording rules that no default alert uses. They remain for users' own queries and for allAlerts.
function(w)
  local perCluster(expression) = 'max by (%s) (%s)' % [w.cluster, expression];
  local perMember(expression) = 'max by (%s) (%s)' % [w.member, expression];
  local firing = 'etcd_cluster_incident:etcdwarden_incident_alert:firing';
  local earlier = 'max_over_time(%s[%s])' % [firing, w.window('6m')];

  local records = {
    // Only members with a leader count, because an isolated member raises its own term.
    'etcd_cluster:etcdwarden_member_raft_term:max':
      perCluster('etcdwarden_member_raft_term and etcdwarden_member_has_leader == 1'),
    'etcd_cluster:etcdwarden_member_raft_index:max': perCluster('etcdwarden_member_raft_index'),
    'etcd_cluster:etcdwarden_cluster_failure_tolerance:union': 'sum by (%s) (\n  %s\n  * (%s == bool 0)\n)\n- floor(%s / 2) - 1' % [
      w.cluster,
      perMember('etcdwarden_member_working or etcdwarden_member_up'),
      perMember('etcdwarden_member_listed_as_learner'),
      perCluster('etcdwarden_cluster_members{role="voter"}'),
    ],
    'etcd_cluster_member_id:etcdwarden_member_quota_used:ratio':
      '%s\n/ %s' % [perMember('etcdwarden_member_db_bytes'), perMember('etcdwarden_member_quota_bytes > 0')],
    [firing]: |||
      max by (%s, incident) (
        etcdwarden_incident_alert and on (%s, alert) etcdwarden_problem{confirmed="true"}
      )
    ||| % [w.cluster, w.member],
    'etcd_cluster_incident:etcdwarden_incident_alert:notified': '%s >= %s\nor %s - 0.5' % [firing, earlier, earlier],
  };

  [{ record: name, expr: '# Deprecated: no alert needs this.\n' + records[name] } for name in std.objectFields(records)]
