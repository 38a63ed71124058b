// Finds the running etcds in /proc, which shows their real flags, variables and open files.
#pragma once

#include <string>
#include <vector>

#include "exporter/machine/installed.h"
#include "exporter/machine/settings_files.h"

namespace warden::machine {

struct EtcdProcess {
  InstalledEtcd etcd;  // without a data directory if it is in a container, or deleted
  std::string unit;    // the service whose control group has the process; can be empty
};

// Leaves out processes whose settings cannot be read.
std::vector<EtcdProcess> FindProcesses(const SettingsFiles& files);

}  // namespace warden::machine
