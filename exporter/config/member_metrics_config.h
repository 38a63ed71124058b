// The section clusters[].member_metrics: how the members' own /metrics endpoints are scraped.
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
  Seconds interval{15};  // the minimum time between scrapes of a working cluster
  // Where the metrics are served, if not on the client port: either one URL for each configured
  // endpoint, or one port on every endpoint's host.
  std::vector<Endpoint> urls;
  std::optional<std::uint16_t> port;
  std::string scheme = "http";  // applies to `port`
  bool proxy = false;           // the daemon forwards the members' metrics to Prometheus
  friend bool operator==(const MemberMetricsConfig&, const MemberMetricsConfig&) = default;
};

}  // namespace warden::config
