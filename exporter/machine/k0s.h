// Finds the etcd that a k0s controller starts.
#pragma once

#include <optional>
#include <string>

#include "exporter/machine/installed.h"
#include "exporter/machine/launch.h"

namespace warden::machine {

bool IsK0sController(const Launch& launch);

// Returns nullopt if k0s uses another datastore or an external etcd. The peer URL stays unknown
// until k0s has started at this host's address.
std::optional<Result<InstalledEtcd>> DescribeK0s(Files& files, const Launch& launch);

}  // namespace warden::machine
