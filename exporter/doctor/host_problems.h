// Finds problems that are visible only on this host, even while the member's endpoint responds.
#pragma once

#include "exporter/base/files.h"
#include "exporter/diagnosis/verdict.h"

namespace warden::doctor {

// Marks a local member as unhealthy if it competes with another etcd for its port, if the
// kubelet keeps stopping it, or if the hosts in its settings have formed a second cluster.
// force-new-cluster makes it unhealthy if those hosts are not members, and is otherwise a warning.
// Also warns if a local member would not survive a restart.
void AddHostProblems(Files& files, WallTime now, diagnosis::Verdict& verdict);

}  // namespace warden::doctor
