// Finds the Docker and Podman containers that run etcd, and groups them into clusters.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/base/json.h"
#include "exporter/machine/client_access.h"
#include "exporter/machine/workload_etcd.h"

namespace warden::workload {

struct EtcdContainer {
  std::string name;
  ParsedJson object;  // as `inspect` prints it
  // How this etcd is launched, as a helper container needs to know it.
  machine::WorkloadEtcd workload = {};
  machine::InstalledEtcd etcd = {};  // with host paths; `unknown` may be set
  std::string network = {};          // "host", or a network that the members share
  std::string published = {};        // "127.0.0.1:12379"; empty: the client port is not published
  std::vector<std::string> shared_aliases = {};  // network aliases that another etcd also has
  bool lacks_volume = false;  // the data or the WAL is known to be lost with the container
};

struct ContainerCluster {
  std::string engine;  // "docker" or "podman"
  std::vector<EtcdContainer> members = {};
  std::vector<ParsedJson> daemons = {};  // the containers of etcd-warden in the same network

  // Returns the endpoints for a client on this host, or nullopt if no member is reachable from it.
  std::optional<machine::ClientAccess> FindAccess(Files& files) const;
};

// Groups the output of `inspect`. Members share a network, and list each other as peers.
std::vector<ContainerCluster> GroupContainers(Files& files, const std::string& engine,
                                              const ParsedJson& containers);

struct ContainerListing {
  std::vector<ContainerCluster> clusters;
  std::vector<std::string> failures;  // errors of engines that could not be queried
};
// Queries this host's container engines. Includes stopped containers.
ContainerListing ListContainerClusters(Files& files);

}  // namespace warden::workload
