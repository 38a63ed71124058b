#include "exporter/backup/render.h"

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/metrics/labels.h"

namespace warden::backup {
namespace {

using metrics::Page;

double SecondsOrZero(const std::optional<WallTime>& time) {
  return time ? ToUnixSeconds(*time) : 0;
}

void RenderJobs(Page& page, const Subject& subject) {
  std::optional<WallTime> attempt;
  bool running = false;
  for (const Job& job : subject.jobs) {
    // A skipped one tried nothing: another warden had done it, or nothing had changed.
    if (job.started && job.state != JobState::kSkipped) {
      attempt = std::max(attempt.value_or(*job.started), *job.started);
    }
    running = running || (job.state == JobState::kRunning && !job.is_freeing_space());
  }
  const metrics::Label cluster{metrics::kClusterLabel, subject.cluster};
  page.Gauge("backup_in_progress", "1 while a backup of the cluster is being taken.",
             running ? 1 : 0, {cluster});
  page.Gauge("backup_last_attempt_timestamp_seconds",
             "Time at which the newest backup started, whether it succeeded or not. 0 if no backup "
             "ever started.",
             SecondsOrZero(attempt), {cluster});
}

// The newest good backup's own facts.
void RenderNewest(Page& page, const Manifest& newest, const metrics::Label& cluster) {
  page.Gauge("backup_last_duration_seconds",
             "Time that it took to receive the newest backup from its member.",
             ToSeconds(newest.duration), {cluster});
  page.Gauge("backup_last_success_size_bytes", "Size of the snapshot file of the newest backup.",
             static_cast<double>(newest.size_bytes), {cluster});
  page.Gauge(
      "backup_source_info",
      "Always 1. The labels name the member that the newest backup came from, and its version.", 1,
      {cluster,
       {metrics::kMemberLabel, FormatId(newest.member_id)},
       {"version", newest.etcd_version}});
  if (newest.revision) {
    page.Gauge("backup_last_success_revision", "Revision of the key space in the newest backup.",
               static_cast<double>(*newest.revision), {cluster});
  }
  page.Gauge(
      "backup_verification_level",
      "How far the newest backup is proven. 0: by the length and the SHA-256 digest of its stream, "
      "1: also page by page, 2: also record by record, 3: also by a quorum of the voters.",
      newest.verification_level, {cluster});
}

void RenderListing(Page& page, const Summary& listing, const Subject& subject) {
  const metrics::Label cluster{metrics::kClusterLabel, subject.cluster};
  const std::optional<WallTime> newest = LastSaved(listing, subject.jobs, subject.now);
  std::optional<WallTime> oldest;
  int quarantined = 0;
  for (const Brief& backup : listing.backups) {
    if (!backup.quarantined.empty()) {
      ++quarantined;
      continue;
    }
    if (backup.IsFromFuture(subject.now)) continue;
    oldest = std::min(oldest.value_or(backup.created), backup.created);
  }
  page.Gauge("backup_last_success_timestamp_seconds",
             "Time at which the newest backup was complete, or at which a scheduled run found that "
             "nothing had changed since then. It is read from the catalogue, so it survives "
             "restarts. 0 if there is no backup.",
             SecondsOrZero(newest), {cluster});
  page.Gauge("backup_last_verified_timestamp_seconds",
             "Time at which the newest verified backup was complete. 0 if there is none. The "
             "catalogue has verified backups only; backup_verification_level tells how far the "
             "newest backup is proven.",
             SecondsOrZero(newest), {cluster});
  page.Gauge("backup_stored", "Number of backups in the catalogue, without those in quarantine.",
             static_cast<double>(listing.backups.size()) - quarantined, {cluster});
  page.Gauge("backup_quarantined",
             "Number of backups in quarantine. They must not be trusted: members of the cluster "
             "had other data than the snapshot, or a drill found damage. No other "
             "metric counts them, except backup_store_bytes.",
             quarantined, {cluster});
  page.Gauge("backup_pinned", "Number of pinned backups, which retention does not delete.",
             static_cast<double>(std::ranges::count_if(
                 listing.backups, [&](const Brief& backup) { return backup.pinned(subject.now); })),
             {cluster});
  const auto damaged = std::count_if(listing.strangers.begin(), listing.strangers.end(),
                                     [](const Stranger& stranger) { return stranger.damaged; });
  page.Gauge("backup_damaged",
             "Number of backups in the catalogue whose manifest or snapshot is missing or damaged. "
             "At each start, the log names them.",
             static_cast<double>(damaged), {cluster});
  page.Gauge("backup_stored_bytes", "Size of all snapshots in the catalogue.",
             static_cast<double>(listing.stored_bytes), {cluster});
  page.Gauge("backup_oldest_timestamp_seconds",
             "Time at which the oldest backup in the catalogue was complete. 0 if there is none.",
             SecondsOrZero(oldest), {cluster});
  if (newest) {
    page.Gauge("backup_age_seconds",
               "Age of the newest verified backup at scrape time. Absent until the first backup is "
               "complete.",
               ToSeconds(std::max(subject.now - *newest, Nanoseconds(0))), {cluster});
  }
  if (listing.newest_good) RenderNewest(page, *listing.newest_good, cluster);
}

}  // namespace

std::optional<WallTime> LastSaved(const Summary& listing, const std::vector<Job>& jobs,
                                  WallTime now) {
  std::optional<WallTime> saved;
  for (const Brief& backup : listing.backups) {
    // From a clock that was ahead: it must not hide that backups have stopped.
    if (!backup.quarantined.empty() || backup.IsFromFuture(now)) continue;
    saved = std::max(saved.value_or(backup.created), backup.created);
  }
  const std::optional<Manifest>& good = listing.newest_good;
  if (!saved || !good) return saved;
  for (const Job& job : jobs) {
    const bool confirms =
        job.state == JobState::kSkipped && job.finished && job.backup_ids == std::vector{good->id};
    if (confirms) saved = std::max(*saved, *job.finished);
  }
  return saved;
}

void Render(Page& page, const Subject& subject) {
  const metrics::Label cluster{metrics::kClusterLabel, subject.cluster};
  RenderJobs(page, subject);
  if (subject.listing) RenderListing(page, *subject.listing, subject);
  if (subject.objective) {
    page.Gauge("backup_objective_seconds",
               "Configured maximum age of the newest backup (recovery point objective).",
               ToSeconds(*subject.objective), {cluster});
  }
  if (subject.next_run) {
    page.Gauge("backup_next_run_timestamp_seconds",
               "Time at which a schedule next starts a backup. Absent without a schedule.",
               ToUnixSeconds(*subject.next_run), {cluster});
  }
  if (subject.due) {
    page.Gauge("backup_due_timestamp_seconds",
               "Time of the last scheduled run that had enough time to succeed. The newest backup "
               "should not be older. Absent without a schedule.",
               ToUnixSeconds(*subject.due), {cluster});
  }
  if (subject.free_bytes) {
    page.Gauge("backup_store_free_bytes", "Free space on the file system of the catalogue.",
               static_cast<double>(*subject.free_bytes), {cluster});
  }
}

void RenderAtRisk(Page& page, const std::string& cluster, std::int64_t saved_revision,
                  std::int64_t live_revision) {
  page.Gauge("backup_revisions_at_risk",
             "Number of revisions that the cluster has and the newest backup lacks. A restore "
             "would lose them now.",
             static_cast<double>(std::max<std::int64_t>(live_revision - saved_revision, 0)),
             {{metrics::kClusterLabel, cluster}});
}

}  // namespace warden::backup
