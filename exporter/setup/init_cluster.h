// Queries the cluster for the endpoints and the cluster ID that `init` needs.
#pragma once

#include "exporter/base/env.h"
#include "exporter/config/config.h"
#include "exporter/setup/installation.h"

namespace warden::setup {

// Sets `options.cluster` and `options.cluster_id`. The endpoints saved at the destination take
// precedence, unless `is_named` says that the operator specified `cluster`. Fails if no member
// returns the member list.
Status QueryInitCluster(config::ClusterConfig cluster, bool is_named, InitOptions& options,
                        const Env& env);

}  // namespace warden::setup
