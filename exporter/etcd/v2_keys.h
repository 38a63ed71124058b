// Detects v2 API keys, which etcd 3.4 and 3.5 can serve. Snapshots and watches do not include them.
#pragma once

#include <string>
#include <string_view>

#include "exporter/etcd/cluster.h"

namespace warden::etcd {

inline constexpr std::string_view kV2Subject = "API v2";
inline constexpr std::string_view kV2Loss =
    "the cluster has v2 API keys, which snapshots do not include and a restore would lose";
inline constexpr std::string_view kV2Advice =
    "switch their clients to the v3 API; for Patroni, use `etcd3:` instead of `etcd:`";

// Whether the member has v2 keys, or serves the v2 API but requires authentication. Fails if the
// member does not respond.
Result<bool> HasV2Keys(Cluster& cluster, const config::Endpoint& endpoint,
                       const std::string& version, const Deadline& deadline);

}  // namespace warden::etcd
