// The daemon on this machine: whether it listens, and what it says of the alerts that came to it.
#pragma once

#include <string>
#include <string_view>

#include "exporter/base/clock.h"
#include "exporter/base/finding.h"
#include "exporter/base/resolver.h"
#include "exporter/config/config.h"
#include "exporter/doctor/running_daemon.h"

namespace warden::doctor {

// Findings whether alerts can request backups and whether the daemon runs. Asks a running daemon.
Findings ExamineDaemon(const config::Config& config, const DaemonFlags& listener,
                       Resolver& resolver, const Clock& clock);

// Whether alerts get through, from the daemon's own metrics. Pure.
Finding JudgeWebhook(std::string_view metrics, WallTime now);

}  // namespace warden::doctor
