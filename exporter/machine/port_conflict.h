// Finds an etcd that cannot start because another etcd on the host has its port. From the network,
// the other one looks like a healthy cluster.
#pragma once

#include <optional>
#include <vector>

#include "exporter/machine/installed.h"

namespace warden::machine {

struct PortConflict {
  InstalledEtcd blocked;
  InstalledEtcd holder;
  Status error;  // describes both, and has the remedy
};

// Ignores a blocked service that is probably a leftover, such as the unit of an unused package.
std::optional<PortConflict> FindPortConflict(Files& files,
                                             const std::vector<InstalledEtcd>& installed);

}  // namespace warden::machine
