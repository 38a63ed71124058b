// Removes a backup's local snapshot once a destination is certain to keep its copy. The manifest
// stays, next to a marker (backup/local_forms.h), so local retention still decides how long the
// backup is kept. In every other respect, the copy is an ordinary one.
#pragma once

#include <memory>
#include <vector>

#include "exporter/backup/reclaim_sources.h"
#include "exporter/offsite/round.h"

namespace warden::offsite {

// Whether only our retention deletes copies there. Without it, lifecycle rules may expire them.
bool CanHoldOffloaded(const config::DestinationConfig& destination);

// Offload fails with kFailedPrecondition if no destination qualifies, and with kDataLoss if the
// copy is damaged or missing. The copier then uploads the backup again.
std::shared_ptr<backup::Offloader> MakeOffloader(
    const CopySource& source, const std::vector<config::DestinationConfig>& destinations,
    const CopyContext& context);

}  // namespace warden::offsite
