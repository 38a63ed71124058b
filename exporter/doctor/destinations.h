// Checks that the service can copy to each destination, and that the copies can be read back.
#pragma once

#include <cstdint>
#include <optional>

#include "exporter/base/env.h"
#include "exporter/base/finding.h"
#include "exporter/config/config.h"
#include "exporter/offsite/round_trip.h"

namespace warden::doctor {

struct DestinationCheckOptions {
  std::optional<std::uint64_t> cluster_id = {};
  Milliseconds timeout{};                     // for each step
  std::optional<Variables> environment = {};  // the service's; nullopt: the caller's
  const offsite::RecoveryKit* kit = nullptr;  // only `init` has the key file
};

// Returns the destination as the service would use it. The caller must act as the service's user.
config::DestinationConfig WithServiceEnvironment(config::DestinationConfig destination,
                                                 const DestinationCheckOptions& options);

Findings CheckDestinations(const config::ClusterConfig& cluster,
                           const DestinationCheckOptions& options, const Env& env);

// Suggests a fix for a failed test of a destination. Empty if the cause is not recognized.
Remedy AdviseOnFailedTry(const Status& tried, const config::DestinationConfig& destination);

}  // namespace warden::doctor
