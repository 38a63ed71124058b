// Checks which cluster owns a destination, and compares its listing with this host's records.
#pragma once

#include <cstdint>
#include <optional>

#include "exporter/base/finding.h"
#include "exporter/offsite/copy.h"

namespace warden::doctor {

// Returns nothing if all is well. Changes nothing. `cluster_id` is the live cluster's ID.
Findings CheckRepository(const config::ClusterConfig& cluster,
                         const config::DestinationConfig& destination,
                         std::optional<std::uint64_t> cluster_id, Files& files,
                         const Deadline& deadline);

}  // namespace warden::doctor
