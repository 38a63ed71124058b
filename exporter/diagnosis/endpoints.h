// The verdict for each single endpoint, as the command `health` shows it. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/etcd/view.h"

namespace warden::diagnosis {

// For each endpoint of the view, why clients cannot rely on it; nullopt if they can. The endpoints
// may belong to different clusters, unless one cluster lists the address of another's member.
std::vector<std::optional<std::string>> DiagnoseEndpoints(const etcd::ClusterView& view);

}  // namespace warden::diagnosis
