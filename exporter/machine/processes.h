// Finds running etcd processes in /proc, which shows their actual flags, variables and open files.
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

// The /proc directories of the processes named etcd.
Result<std::vector<Files::Path>> ListEtcdProcesses(const SettingsFiles& files);

// Leaves out processes whose settings cannot be read.
Result<std::vector<EtcdProcess>> FindProcesses(const SettingsFiles& files);

// Returns "/proc/PID/exe" of the etcd that has the database of this data directory open. The path
// also leads into a container. Empty: there is no such process, or it cannot be seen.
Files::Path FindRunningBinary(const SettingsFiles& files, const Files::Path& data_dir);

}  // namespace warden::machine
