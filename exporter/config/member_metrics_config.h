// The section clusters[].member_metrics: how the members' own /metrics pages are read.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/config/endpoint.h"

namespace warden::config {

struct MemberMetricsConfig {
  bool enabled = true;
  Seconds interval{15};  // the shortest time between two readings while the cluster works
  // Where the pages are, if not at the client port: one URL for each configured endpoint, or the
  // same port on the host of each endpoint.
  std::vector<Endpoint> urls;
  std::optional<std::uint16_t> port;
  std::string scheme = "http";  // at `port`
  bool proxy = false;           // the daemon passes the pages on to Prometheus
  friend bool operator==(const MemberMetricsConfig&, const MemberMetricsConfig&) = default;
};

}  // namespace warden::config
