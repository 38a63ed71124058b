// Pins the previous cluster's last copy when another cluster takes over its destination.
#pragma once

#include <cstdint>

#include "exporter/offsite/round.h"

namespace warden::offsite {

// The newest good copy that does not belong to `new_cluster_id`, or nullptr if the round has none.
const backup::Brief* FindLastCopyOfOthers(const Round& round, std::uint64_t new_cluster_id);

// Adds the pin at the destination, and to the local backup if there is one.
Status PinCopy(Round& round, const backup::Brief& copy, const backup::Hold& pin);

}  // namespace warden::offsite
