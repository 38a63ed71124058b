// Traps that wait for a cluster while all is well: a member whose settings would found a new
// cluster, and a member list that stops an upgrade to etcd 3.6.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/files.h"
#include "exporter/base/finding.h"
#include "exporter/config/config.h"
#include "exporter/etcd/cluster.h"
#include "exporter/etcd/view.h"
#include "exporter/upkeep/founders.h"
#include "exporter/upkeep/look.h"

namespace warden::doctor {

// Warns if an etcd of this machine would found a new, empty cluster after the loss of its data.
// Pure.
Findings CheckSettings(const std::vector<upkeep::LocalMember>& members);

// Warns if the cluster has keys of the API v2, which no backup has.
Findings CheckV2Keys(etcd::Cluster& cluster, const etcd::ClusterView& view,
                     const Deadline& deadline);

// Warns if etcd lists members that Raft does not know, whose removal would crash the cluster.
Findings CheckStaleMembers(const upkeep::Look& state, etcd::Cluster& cluster, const Env& env);

// Warns before an upgrade from etcd 3.5 to 3.6 if the database has other members than the cluster.
// etcd 3.6 uses the list in the database, and does not start with a wrong one. The newest backup
// shows the list; without a backup, there is no check.
Findings CheckUpgrade(const config::ClusterConfig& cluster, const etcd::ClusterView& view,
                      Files& files);

}  // namespace warden::doctor
