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

// The cluster that serves one of the URLs; nullptr if none does, or if a service of systemd
// starts its container. If the URLs are only a default, and the machine has no service or
// static pod of etcd, the only cluster also counts without a published port. Fails if such a
// machine has an engine that cannot be asked.
Result<std::unique_ptr<Workload>> FindContainers(Files& files, const std::vector<std::string>& urls,
                                                 bool are_default);

}  // namespace warden::workload
