// Checks that monitoring is ready for a maintenance window. Problems are only warnings, because
// they do not make it unsafe to stop the member.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/doctor/running_daemon.h"

namespace warden::doctor {

inline constexpr ErrorReason kUnwatched{"unwatched"};
inline constexpr ErrorReason kMayAlert{"may_alert"};

struct MonitoringWarning {
  ErrorReason reason;
  std::string text;
};

struct MonitoringCheck {
  std::function<Result<DaemonReport>()> query_daemon;  // queries the daemon on this host
  bool is_member_local = false;
  bool has_replicas = false;
  std::optional<WallTime> until = {};  // the end of the open window; nullopt in a dry run
  Milliseconds pause{2'000};
};

// If the daemon will go down with the member, blocks until Prometheus has scraped the window.
std::vector<MonitoringWarning> CheckMonitoring(const MonitoringCheck& check, const Env& env);

}  // namespace warden::doctor
