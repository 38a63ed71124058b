// Changes the settings with which an etcd without data begins: --initial-cluster and
// --initial-cluster-state.
//
// The text can be a Kubernetes manifest, a systemd unit, an environment file or an etcd.conf.yml.
// Everything else in the text, comments too, stays as it is.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace warden::machine {

inline constexpr std::string_view kJoin = "existing";  // the etcd joins the cluster
inline constexpr std::string_view kFound = "new";      // the etcd founds the cluster

// Returns the text with this cluster and this state. nullopt: the text does not set
// --initial-cluster. With an empty `initial_cluster`, only the state changes.
std::optional<std::string> SetInitialCluster(std::string_view text,
                                             std::string_view initial_cluster,
                                             std::string_view state);

}  // namespace warden::machine
