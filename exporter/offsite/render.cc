#include "exporter/offsite/render.h"

#include "exporter/metrics/labels.h"

#include <algorithm>

namespace warden::offsite {

std::optional<WallTime> DestinationSubject::RestorableUntil() const {
  const std::optional<WallTime> copy = ledger.NewestCopyTime(*copies);
  return copy ? std::max(copy, archived) : std::nullopt;
}

void Render(metrics::Page& page, const std::string& cluster,
            const std::vector<DestinationSubject>& destinations) {
  for (const DestinationSubject& destination : destinations) {
    const metrics::Label here{metrics::kClusterLabel, cluster};
    const metrics::Label there{"destination", destination.name};
    if (destination.state.last_attempt) {
      page.Gauge("backup_copy_up", "1 if the last copy to the destination succeeded.",
                 destination.state.up() ? 1 : 0, {here, there});
    }
    const std::vector<backup::Brief>& copies = destination.copies->backups;
    page.Gauge("backup_copy_last_success_timestamp_seconds",
               "Time at which the newest backup with a known copy at the destination was complete. "
               "0 if there is no copy.",
               copies.empty() ? 0 : ToUnixSeconds(copies.front().created), {here, there});
    page.Gauge("backup_copy_stored", "Number of known copies at the destination.",
               static_cast<double>(copies.size()), {here, there});
    page.Gauge("backup_copy_stored_bytes", "Size of all known copies at the destination.",
               static_cast<double>(destination.copies->stored_bytes), {here, there});
    page.Gauge("backup_copy_pending",
               "Number of verified backups that still have to be copied to the destination.",
               static_cast<double>(destination.pending), {here, there});
    if (!destination.is_known()) continue;
    const std::optional<WallTime> until = destination.RestorableUntil();
    page.Gauge("destination_restorable_timestamp_seconds",
               "Newest time that the destination alone can restore. 0 if it can restore nothing. "
               "Absent if the destination cannot be listed.",
               until ? ToUnixSeconds(*until) : 0, {here, there});
    page.Gauge("backup_copy_lost",
               "Number of copies that are missing or damaged at the destination, and cannot be "
               "made again.",
               static_cast<double>(destination.ledger.lost.size()), {here, there});
  }
}

}  // namespace warden::offsite
