#include "exporter/archive/render.h"

#include <algorithm>
#include <vector>

#include "exporter/metrics/labels.h"

namespace warden::archive {

namespace {

void RenderCopies(metrics::Page& page, const std::string& cluster, const std::string& destination,
                  const CopiedArchive& copied) {
  const metrics::Label here{metrics::kClusterLabel, cluster};
  const metrics::Label there{"destination", destination};
  page.Gauge("archive_copy_up", "1 if the last archive upload to the destination succeeded.",
             copied.error.empty() ? 1 : 0, {here, there});
  page.Gauge("archive_copy_pending", "Archive segments waiting to be uploaded.",
             static_cast<double>(copied.pending), {here, there});
  page.Gauge("archive_copy_covered_timestamp_seconds",
             "Latest recovery point in the destination's archive, or 0 if unknown. Can lag by five "
             "minutes on an idle cluster.",
             copied.covered ? ToUnixSeconds(*copied.covered) : 0, {here, there});
  if (!copied.holes) return;
  page.Gauge("archive_copy_holes",
             "Damaged archive ranges at the destination that could not be repaired. Absent before "
             "the first check or if listing fails.",
             static_cast<double>(copied.holes->size()), {here, there});
}

void RenderChanges(metrics::Page& page, const std::string& cluster, const std::string& name,
                   const ChangeCounts& counts) {
  const metrics::Label own{metrics::kClusterLabel, cluster};
  const metrics::Label resource{"resource", name};
  for (const bool is_put : {true, false}) {
    page.Counter("archive_changes_total", "Archived puts and deletes by resource.",
                 static_cast<double>(is_put ? counts.puts : counts.deletions),
                 {own, {"operation", is_put ? "put" : "delete"}, resource});
  }
  page.Counter("archive_change_bytes_total", "Uncompressed size of archived changes.",
               static_cast<double>(counts.bytes), {own, resource});
}

void RenderDeletions(metrics::Page& page, const std::string& cluster,
                     const ArchiveSubject& subject) {
  std::vector<MassDeletion> deletions = subject.standing.mass_deletions;
  // After a restart, only its pin records a deletion. The page drops a duplicate.
  if (subject.mass_deletion) deletions.push_back(*subject.mass_deletion);
  for (const MassDeletion& each : deletions) {
    page.Gauge("archive_mass_deletion_began_timestamp_seconds",
               "Start time of each recent mass deletion.", ToUnixSeconds(each.time),
               {{metrics::kClusterLabel, cluster}, {"incident", each.incident}});
  }
}

}  // namespace

void Render(metrics::Page& page, const std::string& cluster, const ArchiveSubject& subject) {
  const Standing& standing = subject.standing;
  const std::optional<WallTime> until = RestorableUntil(standing);
  const metrics::Label label{metrics::kClusterLabel, cluster};
  for (const auto& [name, copied] : subject.copies) RenderCopies(page, cluster, name, copied);
  const auto gauge = [&](std::string_view name, std::string_view help, double value) {
    page.Gauge(name, help, value, {label});
  };
  for (const auto& [name, counts] : subject.changes) RenderChanges(page, cluster, name, counts);
  gauge("archive_mass_deletion_timestamp_seconds", "Start time of the latest mass deletion.",
        subject.mass_deletion ? ToUnixSeconds(subject.mass_deletion->time) : 0);
  if (subject.mass_deletion && !subject.mass_deletion->incident.empty()) {
    page.Gauge("archive_mass_deletion_info", "ID of the latest mass deletion. Always 1.", 1,
               {label, {"incident", subject.mass_deletion->incident}});
  }
  RenderDeletions(page, cluster, subject);
  gauge("archive_following", "1 while the archive is receiving changes.",
        standing.is_following ? 1 : 0);
  gauge("archive_covered_timestamp_seconds",
        "Latest recovery point in the archive. 0 if there is none, such as just after startup.",
        until ? ToUnixSeconds(*until) : 0);
  gauge("archive_revision", "Latest archived revision, or 0 if there is none.",
        static_cast<double>(standing.recorded.revision));
  if (standing.newest > 0 && !standing.recorded.chain.empty()) {
    const std::int64_t missing = standing.newest - standing.recorded.revision;
    gauge("archive_revisions_at_risk", "Revisions that have not been archived yet.",
          static_cast<double>(std::max<std::int64_t>(missing, 0)));
  }
  if (!standing.kept) return;
  gauge("archive_stored_bytes", "Size of the local archive, excluding backups.",
        static_cast<double>(standing.kept->size_bytes));
  gauge("archive_gaps",
        "Gaps caused by interrupted archiving or by missing or corrupt segments. Times between a "
        "gap and the next backup cannot be restored.",
        static_cast<double>(standing.kept->gaps + standing.kept->lost.size()));
  gauge(
      "archive_holes",
      "Damaged ranges in the local archive: missing or corrupt segments, metadata or base backups.",
      static_cast<double>(standing.kept->holes.size()));
  gauge("archive_quarantined", "Archive ranges quarantined because they do not match a backup.",
        static_cast<double>(standing.kept->quarantined));
  gauge("archive_proven_revision",
        "Revision up to which the archive was verified against a later backup, or 0.",
        static_cast<double>(standing.kept->proven));
}

}  // namespace warden::archive
