// Problems that only this host can show, and that a responding endpoint does not rule out.
#pragma once

#include "exporter/base/files.h"
#include "exporter/diagnosis/verdict.h"

namespace warden::doctor {

// Marks a local member as unhealthy if it competes with another etcd for its port, if the
// kubelet keeps stopping it, or if the hosts in its settings have formed a second cluster.
void AddHostProblems(Files& files, WallTime now, diagnosis::Verdict& verdict);

}  // namespace warden::doctor
