// How to resume backups after a restore from a destination, when no etcd-warden is installed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/recover/proposal.h"

namespace warden::recover {

// `workload` is as in Workload::Name(), or empty for hosts. `replaced_cluster` is the old cluster's
// ID if the destination does not yet accept the new cluster in its place.
NextStep SuggestBackupSetup(std::string_view workload,
                            const std::vector<std::string>& destination_arguments,
                            std::optional<std::uint64_t> replaced_cluster);

}  // namespace warden::recover
