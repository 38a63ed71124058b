// Pins the last copy of the cluster that loses a destination to another one.
#pragma once

#include <cstdint>

#include "exporter/offsite/round.h"

namespace warden::offsite {

// The newest good copy that does not belong to the cluster `heir`; nullptr if the round knows none.
const backup::Brief* FindLastCopyOfOthers(const Round& round, std::uint64_t heir);

// Adds the pin at the destination, and to the local backup if there is one.
Status PinCopy(Round& round, const backup::Brief& copy, const backup::Hold& pin);

}  // namespace warden::offsite
