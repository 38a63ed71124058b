// Chooses the cluster for a command that has no flags and no variables of etcdctl.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/machine/client_access.h"

namespace warden::setup {

inline constexpr const char* kConfigVariable = "ETCD_WARDEN_CONFIG";
inline constexpr const char* kInstalledConfig = "/etc/etcd-warden/etcd-warden.yaml";

// Whether the text is the configuration of a new package, in which nobody has named a cluster.
bool IsPackagedSample(std::string_view text);

// Returns the file that the variable names, or else the installed file; empty if there is none.
std::string FindConfigFile(Files& files);

// Without a file and without an etcd, the target is 127.0.0.1:2379 without TLS.
struct DefaultTarget {
  std::string config_file = {};
  std::string cluster = {};  // in this file; empty: its only cluster
  std::optional<machine::ClientAccess> etcd = {};
  std::string passed_over = {};           // the installed file, if it is not used
  std::vector<std::string> remarks = {};  // about etcds that this machine cannot ask
};

// Chooses `config_file`, which may be empty, or else the etcd of this machine. An etcd without TLS
// at 127.0.0.1:2379 outranks an installed file that names only other clusters, because scripts rely
// on this default. kInvalidArgument: the machine has several etcds.
Result<DefaultTarget> FindDefaultTarget(Files& files, const std::string& config_file,
                                        const Clock& clock);

}  // namespace warden::setup
