// Finds the members of the cluster, and looks at their machines and at the backups. Changes
// nothing.
#pragma once

#include <string>
#include <vector>

#include "exporter/recover/fleet.h"

namespace warden::recover {

// Lists the backup directory and each destination that can be read. Fetches no snapshot.
std::vector<StoredState> FindStoredStates(const Options& options, const Tools& tools);

// Fills the situation of the fleet. The members come from the running cluster, the newest backup,
// the etcd of this machine and --host, and then from the data on their machines. With `only`, only
// the machine of this member is opened.
Status Survey(Fleet& fleet, const Options& options, const Tools& tools,
              const std::string& only = "");

// Asks the machine for its view of the running cluster again.
Status Refresh(Fleet& fleet, std::size_t index);

}  // namespace warden::recover
