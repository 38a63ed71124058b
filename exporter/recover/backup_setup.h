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

// Returns the step that sets up backups again. `workload` is Workload::Name(), or empty for plain
// hosts. `replaced_cluster` is the old cluster's ID if the destination has not yet accepted the new
// cluster as its successor.
NextStep SuggestBackupSetup(Files& files, std::string_view workload,
                            const std::vector<std::string>& destination_arguments,
                            std::optional<std::uint64_t> replaced_cluster);

}  // namespace warden::recover
