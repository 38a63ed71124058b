// Backups whose snapshot is only at a destination. The manifest stays in the backup directory, next
// to a marker (backup/local_forms.h), and the destinations keep their copies while it exists.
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

// Marks offloaded backups as lost if their copy at this destination is gone, and revives lost
// backups that have an intact copy there. Call it after the round has handled damaged copies.
Status ReconcileOffloaded(Round& round);

// If the backup is offloaded elsewhere, verifies its copy at this destination and makes it the one
// that counts. kFailedPrecondition: this destination cannot hold offloaded backups.
Status RelyOnCopy(Round& round, const std::string& id);

// Marks offloaded backups as lost if their destination is no longer configured, because nothing
// checks those copies. Call it when a configuration takes effect. Failures are logged.
void ReportRemovedDestinations(const CopySource& source,
                               const std::vector<config::DestinationConfig>& destinations,
                               const Env& env);

}  // namespace warden::offsite
