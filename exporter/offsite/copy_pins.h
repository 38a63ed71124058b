// Pins of a copy whose local backup is gone. All other pins reach a destination through the local
// manifest (metadata_collection.h).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/backup/hold.h"
#include "exporter/offsite/copy.h"

namespace warden::offsite {

// Adds `pin` to the copy, or removes all pins if there is none. Returns the pins that the copy has
// then. Waits for a running upload. kNotFound: the destination has no usable copy.
Result<std::vector<backup::Hold>> ChangePinsOfCopy(
    const CopySource& source, const config::DestinationConfig& destination, const std::string& id,
    const std::optional<backup::Hold>& pin, const CopyContext& context, const Deadline& deadline);

}  // namespace warden::offsite
