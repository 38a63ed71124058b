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
    // One from a clock that was ahead would stay later than every success.
    if (job.started && job.state != JobState::kSkipped &&
        *job.started <= subject.now + kClockSkewMax) {
      attempt = std::max(attempt.value_or(*job.started), *job.started);
    }
    running = running || (job.state == JobState::kRunning && !job.is_freeing_space());
  }
  const metrics::Label cluster{metrics::kClusterLabel, subject.cluster};
  page.Gauge("backup_in_progress", "1 while a backup is running.", running ? 1 : 0, {cluster});
  page.Gauge("backup_last_attempt_timestamp_seconds", "When the latest backup attempt started.",
             SecondsOrZero(attempt), {cluster});
}

// The newest good backup's own facts.
void RenderNewest(Page& page, const Manifest& newest, const metrics::Label& cluster) {
  page.Gauge("backup_last_duration_seconds", "Time taken to stream the latest backup.",
             ToSeconds(newest.duration), {cluster});
  page.Gauge("backup_last_success_size_bytes", "Size of the latest snapshot file.",
             static_cast<double>(newest.size_bytes), {cluster});
  page.Gauge("backup_source_info", "Member that the latest backup was taken from. Always 1.", 1,
             {cluster,
              {metrics::kMemberLabel, FormatId(newest.member_id)},
              {"version", newest.etcd_version}});
  if (newest.revision) {
    page.Gauge("backup_last_success_revision", "Revision of the latest backup.",
               static_cast<double>(*newest.revision), {cluster});
  }
  page.Gauge("backup_verification_level",
             "Verification of the latest backup: 0 length and SHA-256, 1 all pages, 2 all records, "
             "3 hash confirmed by a quorum.",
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
  page.Gauge(
      "backup_last_success_timestamp_seconds",
      "When the latest backup completed, or a later scheduled run found no changes. 0 if never.",
      SecondsOrZero(newest), {cluster});
  page.Gauge("backup_last_verified_timestamp_seconds",
             "When the latest verified backup completed. 0 if there is none.",
             SecondsOrZero(newest), {cluster});
  page.Gauge("backup_stored", "Local backups, excluding quarantined ones.",
             static_cast<double>(listing.backups.size()) - quarantined, {cluster});
  page.Gauge("backup_quarantined",
             "Backups quarantined after a hash mismatch or after a drill found corruption.",
             quarantined, {cluster});
  page.Gauge("backup_pinned", "Pinned backups, which retention does not delete.",
             static_cast<double>(std::ranges::count_if(
                 listing.backups, [&](const Brief& backup) { return backup.pinned(subject.now); })),
             {cluster});
  const auto damaged = std::count_if(listing.strangers.begin(), listing.strangers.end(),
                                     [](const Stranger& stranger) { return stranger.damaged; });
  page.Gauge("backup_damaged", "Backups with a missing or corrupt manifest or snapshot.",
             static_cast<double>(damaged), {cluster});
  page.Gauge("backup_stored_bytes", "Total size of the local snapshot files.",
             static_cast<double>(listing.stored_bytes), {cluster});
  page.Gauge("backup_oldest_timestamp_seconds", "When the oldest backup completed.",
             SecondsOrZero(oldest), {cluster});
  if (newest) {
    page.Gauge("backup_age_seconds",
               "Age of the latest verified backup. Absent until the first backup, so alert on the "
               "timestamp instead.",
               ToSeconds(std::max(subject.now - *newest, Nanoseconds(0))), {cluster});
  }
  if (listing.newest_good) RenderNewest(page, *listing.newest_good, cluster);
}

void RenderSpace(Page& page, const Subject& subject) {
  const metrics::Label cluster{metrics::kClusterLabel, subject.cluster};
  if (subject.thinning) {
    page.Gauge("backup_store_thinned_timestamp_seconds",
               "When a lack of space last deleted a backup or shortened the archive. 0 if never.",
               SecondsOrZero(subject.thinning->last()), {cluster});
  }
  if (!subject.space) return;
  const disk::Space& space = *subject.space;
  const disk::Budget budget = BudgetOf(subject);
  page.Gauge("backup_store_free_bytes", "Free space on the backup file system.",
             static_cast<double>(space.free_bytes), {cluster});
  page.Gauge("backup_store_floor_bytes",
             "Free space that unattended work leaves (backup.disk.min_free).",
             static_cast<double>(disk::Floor(budget, space)), {cluster});
  page.Gauge("backup_store_low_bytes", "Free space below which the backup disk is reported as low.",
             static_cast<double>(disk::LowWatermark(budget, space)), {cluster});
  page.Gauge("backup_store_full", "1 if there is no room for the next backup or the archive.",
             disk::Assess(budget, space) == disk::Level::kFull ? 1 : 0, {cluster});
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
    if (confirms && *job.finished <= now + kClockSkewMax) saved = std::max(*saved, *job.finished);
  }
  return saved;
}

void Render(Page& page, const Subject& subject) {
  const metrics::Label cluster{metrics::kClusterLabel, subject.cluster};
  RenderJobs(page, subject);
  if (subject.listing) RenderListing(page, *subject.listing, subject);
  if (subject.objective) {
    page.Gauge("backup_objective_seconds", "Configured maximum backup age (backup.objective).",
               ToSeconds(*subject.objective), {cluster});
  }
  if (subject.next_run) {
    page.Gauge("backup_next_run_timestamp_seconds",
               "Time of the next scheduled backup. Absent without a schedule.",
               ToUnixSeconds(*subject.next_run), {cluster});
  }
  if (subject.due) {
    page.Gauge("backup_due_timestamp_seconds",
               "Scheduled time of the last backup that should have completed by now. Absent "
               "without a schedule.",
               ToUnixSeconds(*subject.due), {cluster});
  }
  RenderSpace(page, subject);
}

disk::Budget BudgetOf(const Subject& subject) {
  disk::Budget budget{.min_free = subject.min_free};
  WallTime latest{};
  const auto consider = [&](WallTime time, std::uint64_t bytes) {
    if (time <= latest || time > subject.now + kClockSkewMax) return;
    latest = time;
    budget.database_bytes = bytes;
  };
  if (subject.listing) {
    for (const Brief& backup : subject.listing->backups) {
      if (!backup.is_assembled) consider(backup.created, backup.size_bytes);
    }
  }
  for (const Job& job : subject.jobs) {
    if (job.database_bytes && job.finished) consider(*job.finished, *job.database_bytes);
  }
  return budget;
}

void RenderAtRisk(Page& page, const std::string& cluster, std::int64_t saved_revision,
                  std::int64_t live_revision) {
  page.Gauge("backup_revisions_at_risk", "Revisions written since the latest backup.",
             static_cast<double>(std::max<std::int64_t>(live_revision - saved_revision, 0)),
             {{metrics::kClusterLabel, cluster}});
}

}  // namespace warden::backup
