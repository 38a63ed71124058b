// Asks the cluster for what `init` writes into the configuration: its endpoints and its id.
#pragma once

#include "exporter/base/env.h"
#include "exporter/config/config.h"
#include "exporter/setup/installation.h"

namespace warden::setup {

// Sets the cluster of `options` and its id. Unless the operator has named `cluster`, the endpoints
// that a destination has saved come first. Fails if no member sends the member list.
Status LookAtCluster(config::ClusterConfig cluster, bool is_named, InitOptions& options,
                     const Env& env);

}  // namespace warden::setup
