// The members in containers of Docker or Podman on this machine. A helper is a container of the
// member's own image, into which this program is mounted, so no other image is needed.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/workload/workload.h"

namespace warden::workload {

// The cluster of the container with this name. `files` outlives the result.
Result<std::unique_ptr<Workload>> OpenContainer(Files& files, const std::string& name);

// The cluster that serves one of the URLs, or the only cluster if there are no URLs. nullptr: no
// such cluster was found, or this machine also has an etcd outside of containers.
std::unique_ptr<Workload> FindContainers(Files& files, const std::vector<std::string>& urls);

}  // namespace warden::workload
