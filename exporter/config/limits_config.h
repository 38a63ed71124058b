// clusters[].limits: the thresholds of the diagnosis. The status page, the commands and the alerts
// all use them.
#pragma once

#include "exporter/base/clock.h"

namespace warden::config {

struct LimitsConfig {
  int quota_warning_percent = 80;
  int quota_critical_percent = 95;
  int lag_entries = 1'000;
  int elections = 4;  // within 15 minutes
  int restarts = 4;   // of one member, within 15 minutes
  // If a count grows by this much without ever decreasing, a leak is likely.
  int watchers = 5'000;
  int leases = 1'000;
  int descriptors_percent = 80;
  int failed_calls_percent = 1;
  int slow_requests_per_minute = 6;
  Milliseconds mean_sync{100};
  // These apply to the 99th percentile.
  Milliseconds slow_sync{500};
  Milliseconds slow_commit{250};
  Milliseconds slow_round_trip{150};
  Milliseconds slow_call{500};
  // How long a voting member may be down, with quorum intact, before the warning becomes critical.
  Seconds member_down_critical{15 * 60};

  friend bool operator==(const LimitsConfig&, const LimitsConfig&) = default;
};

}  // namespace warden::config
