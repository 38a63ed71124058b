// Recognizes a static pod that the kubelet keeps stopping. etcd shuts down cleanly each time, so
// its log has no error, and between two stops it looks healthy.
#pragma once

#include <optional>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/machine/etcd_log.h"
#include "exporter/machine/installed.h"

namespace warden::machine {

struct RestartLoop {
  // False if etcd was stopped before it could serve clients. The startup probe does that to every
  // member without a quorum, so this loop ends when the quorum is back.
  bool was_ready = false;
  Status error;  // the evidence, and what to check
};

// nullopt: there is no loop, or etcd has since run for long enough to call it stable. A change
// of the manifest directory at `edited` explains the stop of any run that started earlier. Pure.
std::optional<RestartLoop> FindRestartLoop(const std::vector<PodRun>& runs, WallTime edited,
                                           WallTime now);

// Also nullopt if `etcd` is not a static pod, or its logs cannot be read.
std::optional<RestartLoop> FindRestartLoop(Files& files, const InstalledEtcd& etcd, WallTime now);

}  // namespace warden::machine
