#include "exporter/archive/render.h"

#include <algorithm>

#include "exporter/metrics/labels.h"

namespace warden::archive {

namespace {

void RenderCopies(metrics::Page& page, const std::string& cluster, const std::string& destination,
                  const CopiedArchive& copied) {
  const metrics::Label here{metrics::kClusterLabel, cluster};
  const metrics::Label there{"destination", destination};
  page.Gauge("archive_copy_up",
             "1 if the last copy of the continuous archive to the destination succeeded.",
             copied.error.empty() ? 1 : 0, {here, there});
  page.Gauge("archive_copy_pending",
             "Segments of the continuous archive that still have to be copied to the destination.",
             static_cast<double>(copied.pending), {here, there});
  page.Gauge("archive_copy_covered_timestamp_seconds",
             "Newest time that can be restored from the destination alone. 0 if none is known.",
             copied.covered ? ToUnixSeconds(*copied.covered) : 0, {here, there});
  if (!copied.holes) return;
  page.Gauge("archive_copy_holes",
             "Parts of the continuous archive that are missing or damaged at the destination, and "
             "could not be repaired. Absent before the first check.",
             static_cast<double>(copied.holes->size()), {here, there});
}

void RenderChanges(metrics::Page& page, const std::string& cluster, const std::string& name,
                   const ChangeCounts& counts) {
  const metrics::Label own{metrics::kClusterLabel, cluster};
  const metrics::Label resource{"resource", name};
  for (const bool is_put : {true, false}) {
    page.Counter("archive_changes_total",
                 "Puts and deletions of keys that the continuous archive has received.",
                 static_cast<double>(is_put ? counts.puts : counts.deletions),
                 {own, {"operation", is_put ? "put" : "delete"}, resource});
  }
  page.Counter("archive_change_bytes_total",
               "Size of the changes that the continuous archive has received, before compression.",
               static_cast<double>(counts.bytes), {own, resource});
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
  gauge("archive_mass_deletion_timestamp_seconds",
        "Time at which the newest unusual mass deletion began. 0 if none is known.",
        subject.mass_deletion ? ToUnixSeconds(subject.mass_deletion->time) : 0);
  if (subject.mass_deletion && !subject.mass_deletion->incident.empty()) {
    page.Gauge("archive_mass_deletion_info",
               "Always 1. The label has the id of the newest unusual mass deletion.", 1,
               {label, {"incident", subject.mass_deletion->incident}});
  }
  gauge("archive_following", "1 if the continuous archive follows the cluster.",
        standing.is_following ? 1 : 0);
  gauge("archive_covered_timestamp_seconds",
        "Newest time that can be restored with the continuous archive. 0 if none can.",
        until ? ToUnixSeconds(*until) : 0);
  gauge("archive_revision", "Newest revision in the continuous archive. 0 if it has none.",
        static_cast<double>(standing.recorded.revision));
  if (standing.newest > 0 && !standing.recorded.chain.empty()) {
    const std::int64_t missing = standing.newest - standing.recorded.revision;
    gauge("archive_revisions_at_risk",
          "Revisions of the cluster that the continuous archive does not have yet.",
          static_cast<double>(std::max<std::int64_t>(missing, 0)));
  }
  if (!standing.kept) return;
  gauge("archive_stored_bytes", "Size of the continuous archive on this machine.",
        static_cast<double>(standing.kept->size_bytes));
  gauge("archive_gaps",
        "Gaps in the continuous archive, between two chains or at a hole. No moment from a gap up "
        "to the next backup can be restored.",
        static_cast<double>(standing.kept->gaps + standing.kept->lost.size()));
  gauge("archive_holes",
        "Parts of the continuous archive whose files are missing or damaged on this machine.",
        static_cast<double>(standing.kept->holes.size()));
  gauge("archive_quarantined",
        "Chains of the continuous archive in quarantine, because a backup has other data.",
        static_cast<double>(standing.kept->quarantined));
  gauge("archive_proven_revision",
        "Revision up to which a backup has proven the continuous archive. 0 if none has.",
        static_cast<double>(standing.kept->proven));
}

}  // namespace warden::archive
