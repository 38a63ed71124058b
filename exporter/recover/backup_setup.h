// How to resume backups after a restore from a destination.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/recover/options.h"
#include "exporter/recover/proposal.h"

namespace warden::recover {

// Whether a daemon other than the systemd service, such as the chart's pod, keeps its backups in
// /var/lib/etcd-warden. Starting the service would change the directory's owner and lock it out.
Result<bool> HasOtherDaemon(Files& files);

// A destination lags behind the daemon that uploads to it. Adds a risk if that daemon's directory
// on this host has later revisions than the plan.
void AddNewerLocalBackups(const restore::Plan& plan, const Options& options, const Env& env,
                          Proposal& proposal);

// `workload` is as in Workload::Name(), or empty for hosts. `replaced_cluster` is the old cluster's
// ID if the destination does not yet accept the new cluster in its place.
NextStep SuggestBackupSetup(Files& files, std::string_view workload,
                            const std::vector<std::string>& destination_arguments,
                            std::optional<std::uint64_t> replaced_cluster);

}  // namespace warden::recover
