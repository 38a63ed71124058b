// The daemon on this machine: whether it listens, and what it says of the alerts that came to it.
#pragma once

#include <string_view>

#include "exporter/base/finding.h"
#include "exporter/doctor/setup.h"

namespace warden::doctor {

// Who has access to the daemon, whether alerts can request backups, and whether it runs.
Findings ExamineDaemon(const config::Config& config, const DaemonSetup& daemon, const Env& env);

// Warns if the daemon runs with other settings than the file, which the other checks test.
Findings CheckConfigIsLoaded(const config::ValidConfig& config, const DaemonSetup& daemon);

// Whether alerts get through, from the daemon's own metrics. Pure.
Finding JudgeWebhook(std::string_view metrics, WallTime now);

// Whether Prometheus scrapes one of the chart's pods.
Finding JudgePodScrapes(const DaemonReport& report, WallTime now);

// Like JudgeWebhook, for one of the chart's pods.
Finding JudgePodWebhook(std::string_view metrics, bool has_replicas, WallTime now);

}  // namespace warden::doctor
