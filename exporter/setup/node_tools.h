// Copies what a recovery needs from the container image to the node, because no pod can be started
// or entered while the API server is down.
#pragma once

#include <string>

#include "exporter/base/files.h"
#include "exporter/offsite/round_trip.h"

namespace warden::setup {

// The launcher sets it to the destination of the chart, for hints.
inline constexpr const char* kNodeDestinationVariable = "ETCD_WARDEN_NODE_DESTINATION";

struct NodeToolsOptions {
  Files::Path directory;         // has the same absolute path on the node
  std::string destination = {};  // empty: backups stay on the nodes
  offsite::PortableStorage storage = {};
};

// Installs the `etcd-warden` and `recover` scripts, their settings and their binaries, and then
// removes the previous binaries. Writes nothing if all files are current, so that a pod can restart
// on a full disk.
Status InstallNodeTools(Files& files, const NodeToolsOptions& options);

}  // namespace warden::setup
