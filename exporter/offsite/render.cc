#include "exporter/offsite/render.h"

#include "exporter/metrics/labels.h"

#include <algorithm>

namespace warden::offsite {

std::optional<WallTime> DestinationSubject::RestorableUntil() const {
  const std::optional<WallTime> copy = ledger.NewestCopyTime(*copies, latest_plausible);
  if (archived > latest_plausible) return copy;
  return copy ? std::max(copy, archived) : std::nullopt;
}

std::optional<WallTime> DestinationSubject::NewestCopy() const {
  for (const backup::Brief& copy : copies->backups) {
    if (copy.created <= latest_plausible) return copy.created;
  }
  return std::nullopt;
}

void Render(metrics::Page& page, const std::string& cluster,
            const std::vector<DestinationSubject>& destinations) {
  for (const DestinationSubject& destination : destinations) {
    const metrics::Label here{metrics::kClusterLabel, cluster};
    const metrics::Label there{"destination", destination.name};
    if (destination.state.last_attempt) {
      page.Gauge("backup_copy_up", "1 if the last upload to the destination succeeded.",
                 destination.state.up() ? 1 : 0, {here, there});
    }
    const std::vector<backup::Brief>& copies = destination.copies->backups;
    page.Gauge("backup_copy_last_success_timestamp_seconds",
               "Completion time of the latest backup stored at the destination.",
               ToUnixSeconds(destination.NewestCopy().value_or(WallTime())), {here, there});
    page.Gauge("backup_copy_stored", "Backups known to be at the destination.",
               static_cast<double>(copies.size()), {here, there});
    page.Gauge("backup_copy_stored_bytes",
               "Total size of the backups known to be at the destination.",
               static_cast<double>(destination.copies->stored_bytes), {here, there});
    page.Gauge("backup_copy_pending", "Verified backups waiting to be uploaded.",
               static_cast<double>(destination.pending), {here, there});
    if (!destination.is_known()) continue;
    const std::optional<WallTime> until = destination.RestorableUntil();
    page.Gauge("destination_restorable_timestamp_seconds",
               "Latest recovery point using only this destination, or 0 if there is none. Absent "
               "if it cannot be listed.",
               until ? ToUnixSeconds(*until) : 0, {here, there});
    page.Gauge("backup_copy_lost",
               "Missing or corrupt copies that cannot be uploaded again. Absent if the destination "
               "cannot be listed.",
               static_cast<double>(destination.ledger.lost.size()), {here, there});
  }
}

}  // namespace warden::offsite
