// Controls members that run in Docker or Podman containers on this host. A helper container uses
// the member's own image with this binary mounted into it, so no other image is needed.
#pragma once

#include <memory>

#include "exporter/base/files.h"
#include "exporter/workload/container_list.h"
#include "exporter/workload/workload.h"

namespace warden::workload {

// A helper starts as root, because only root may be able to write next to the data directory, as in
// Bitnami's image. In a helper, this switches to the member's user but keeps that access.
// Elsewhere it does nothing. Call it before starting any threads.
Status SwitchToMemberUser(Files& files);

// `files` outlives the result.
std::unique_ptr<Workload> OpenContainers(Files& files, ContainerCluster cluster);

}  // namespace warden::workload
