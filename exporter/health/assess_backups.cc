#include <algorithm>
#include <functional>
#include <utility>

#include "exporter/backup/space_work.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/health/assess.h"
#include "exporter/health/recovery_checks.h"
#include "exporter/health/thresholds.h"

namespace warden::health {
namespace {

// Older jobs and drills are not shown.
constexpr std::size_t kJobsShown = 20;
constexpr std::size_t kDrillsShown = 10;
constexpr std::chrono::days kThinningReported{7};
constexpr std::chrono::hours kThinningAlert{1};  // as in the rule of EtcdBackupStoreLow

void AddFinding(Cluster& cluster, Severity severity, std::string found, std::string alert) {
  cluster.findings.push_back({.severity = severity,
                              .subject = std::string(kBackups),
                              .found = std::move(found),
                              .alert = std::move(alert)});
}

// Since when another warden has the newest backup: since the run was due, or the alert began, for
// its mark in etcd may be found much later.
std::optional<WallTime> LastSavedElsewhere(const std::vector<backup::Job>& jobs, WallTime now) {
  std::optional<WallTime> saved;
  for (const backup::Job& job : jobs) {
    if (!job.done_by_another_warden() || job.finished > now + backup::kClockSkewMax) continue;
    const backup::Trigger& trigger = job.trigger;
    const Result<WallTime> due = ParseTime(trigger.tick.empty() ? trigger.starts_at : trigger.tick);
    if (due.ok()) saved = std::max(saved, std::min(job.finished, std::optional(*due)));
  }
  return saved;
}

void AddSpace(Cluster& cluster, const backup::Subject& catalogue) {
  if (!catalogue.space) return;
  const disk::Space& space = *catalogue.space;
  const disk::Budget budget = backup::BudgetOf(catalogue);
  const disk::Level level = disk::Assess(budget, space);
  if (level != disk::Level::kOk) {
    AddFinding(cluster, Severity::kWarning,
               (level == disk::Level::kFull ? "the backup disk is full: only "
                                            : "the backup disk is nearly full: ") +
                   FormatBytes(space.free_bytes) + " is free, a backup needs " +
                   FormatBytes(budget.database_bytes + disk::kMarginBytes) + ", and " +
                   FormatBytes(disk::Floor(budget, space)) + " must stay free",
               "EtcdBackupStoreLow");
  }
  if (!catalogue.thinning) return;
  const auto report = [&](const std::optional<WallTime>& time, const std::string& what) {
    if (!time || std::chrono::abs(catalogue.now - *time) > kThinningReported) return;
    const bool is_firing = level != disk::Level::kOk || catalogue.now - *time < kThinningAlert;
    AddFinding(cluster, is_firing ? Severity::kWarning : Severity::kNote,
               "less is kept than configured: for lack of space, " + what + " " +
                   Relative(*time, catalogue.now),
               "EtcdBackupStoreLow");
  };
  report(catalogue.thinning->backup_deleted, "an old backup was deleted");
  report(catalogue.thinning->archive_shortened, "the archive window was shortened");
  if (space.free_bytes < catalogue.thinning->awaited_free_bytes) {
    AddFinding(
        cluster, Severity::kWarning,
        "thinning has stopped because the last deletion freed no space, as happens on a file "
        "system with snapshots",
        "EtcdBackupStoreLow");
  }
}

void AddListing(Cluster& cluster, const BackupFacts& facts) {
  Backups& backups = *cluster.backups;
  const backup::Subject& catalogue = facts.catalogue;
  if (!catalogue.listing) {
    backups.unreadable = facts.unreadable.message();
    AddFinding(cluster, Severity::kError,
               "the backup directory cannot be read: " + backups.unreadable, "EtcdBackupUnknown");
    return;
  }
  backups.stored = catalogue.listing;
  backups.at = catalogue.now;
  backups.stored_bytes = catalogue.listing->stored_bytes;
  backups.damaged = static_cast<std::size_t>(
      std::ranges::count(catalogue.listing->strangers, true, &backup::Stranger::damaged));
  backups.saved = backup::LastSaved(*catalogue.listing, catalogue.jobs, catalogue.now);
  const std::optional<WallTime> elsewhere = LastSavedElsewhere(catalogue.jobs, catalogue.now);
  if (elsewhere > backups.saved) backups.saved_elsewhere = elsewhere;
  const std::optional<WallTime> newest = std::max(backups.saved, elsewhere);
  const Seconds age_max = BackupAgeLimit(catalogue);
  if (!newest) {
    AddFinding(cluster, Severity::kError, "the cluster has no backup", "EtcdBackupMissing");
  } else if (catalogue.now - *newest > age_max) {
    AddFinding(cluster, Severity::kError,
               "the newest backup is " + Span(catalogue.now - *newest) + " old; the limit is " +
                   Span(age_max),
               "EtcdBackupTooOld");
  }
  AddSpace(cluster, catalogue);
  if (const std::size_t count = backups.CountQuarantined(); count > 0) {
    AddFinding(cluster, Severity::kError,
               Count(count, "backup") + (count == 1 ? " is" : " are") + " in quarantine",
               "EtcdBackupQuarantined");
  }
  if (backups.damaged > 0) {
    AddFinding(
        cluster, Severity::kError,
        Count(backups.damaged, "backup") + (backups.damaged == 1 ? " is" : " are") + " damaged",
        "EtcdBackupDamaged");
  }
}

void AddJobs(Cluster& cluster, const backup::Subject& catalogue) {
  std::vector<backup::Job>& jobs = cluster.backups->jobs;
  std::size_t ended = 0;
  const backup::Job* last = nullptr;
  for (auto job = catalogue.jobs.rbegin(); job != catalogue.jobs.rend(); ++job) {
    if (job->ended() && ++ended > kJobsShown) continue;
    const bool decided =
        job->state == backup::JobState::kSucceeded || job->state == backup::JobState::kFailed;
    const bool is_from_future = job->created > catalogue.now + backup::kClockSkewMax;
    if (decided && !is_from_future && last == nullptr) last = &*job;
    jobs.push_back(*job);
  }
  if (last != nullptr && last->stage == backup::kSpaceStage) {
    AddFinding(cluster, Severity::kWarning, "the last job freed too little space: " + last->error,
               "EtcdAlarmNoSpace");
  } else if (last != nullptr && last->state == backup::JobState::kFailed) {
    AddFinding(cluster, Severity::kWarning,
               "the last backup failed (" + last->stage + "): " + last->error, "EtcdBackupFailing");
  }
  const auto& next = catalogue.next_run;
  if (next && catalogue.now - *next > kBackupLate) {
    AddFinding(cluster, Severity::kWarning,
               "a scheduled backup has not started; it was due " + Relative(*next, catalogue.now),
               "EtcdBackupScheduleLate");
  }
}

// Why the destination restores less than it should; empty: it does not, or another finding says
// why.
std::string FindShortfall(const offsite::DestinationSubject& destination,
                          const BackupFacts& facts) {
  if (!destination.is_known()) return "";
  if (const auto& lost = destination.ledger.lost; !lost.empty()) {
    return destination.name + " has lost " + offsite::CountCopies(lost.size()) +
           " that cannot be uploaded again: the copy of backup " + lost.rbegin()->first + " " +
           lost.rbegin()->second;
  }
  if (const auto& lost = destination.ledger.lost_by_others; !lost.empty()) {
    return destination.name + " has lost " + offsite::CountCopies(lost.size()) +
           " that cannot be uploaded again: host " + lost.rbegin()->second +
           " reports the copy of backup " + lost.rbegin()->first;
  }
  if (!facts.archive || !destination.state.up()) return "";
  const auto copied = facts.archive->copies.find(destination.name);
  const std::optional<WallTime> here = archive::RestorableUntil(facts.archive->standing);
  const std::optional<WallTime> there = destination.RestorableUntil();
  if (copied == facts.archive->copies.end() || !copied->second.error.empty() || !here ||
      *here - there.value_or(WallTime()) <= kDestinationBehind) {
    return "";
  }
  return destination.name + " can recover " +
         (there ? "only up to " + Relative(*there, facts.catalogue.now) : "nothing");
}

void AddDestinations(Cluster& cluster, const BackupFacts& facts) {
  cluster.backups->destinations = facts.destinations;
  for (const offsite::DestinationSubject& each : facts.destinations) {
    if (std::string shortfall = FindShortfall(each, facts); !shortfall.empty()) {
      AddFinding(cluster, Severity::kWarning, std::move(shortfall), "EtcdDestinationIncomplete");
      cluster.findings.back().destination = each.name;
      if (each.ledger.lost.empty() && each.ledger.lost_by_others.empty()) {
        cluster.findings.back().advice =
            Remedy("run ", {"backup verify"}, " to upload any missing archive files again");
      }
    }
    if (!each.state.last_attempt || each.state.up()) continue;
    AddFinding(cluster, Severity::kWarning,
               "copies to " + each.name + " are failing: " + each.state.error,
               "EtcdBackupCopyFailing");
    cluster.findings.back().destination = each.name;
  }
}

void AddArchive(Cluster& cluster, const BackupFacts& facts) {
  if (!facts.archive) return;
  const archive::Standing& standing = facts.archive->standing;
  cluster.backups->archive = standing;
  for (const auto& [name, copied] : facts.archive->copies) {
    cluster.backups->archive_copied[name] = copied.covered;
  }
  const WallTime now = facts.catalogue.now;
  if (standing.kept && standing.kept->quarantined > 0) {
    AddFinding(cluster, Severity::kError,
               "part of the continuous archive is quarantined because it does not match a backup",
               "EtcdArchiveQuarantined");
  }
  const std::optional<WallTime> until = archive::RestorableUntil(standing);
  // After a start, the archive needs a moment to follow and to get its first backup.
  if (until ? now - *until > kArchiveBehind : !standing.trouble.empty()) {
    AddFinding(cluster, Severity::kWarning,
               "the continuous archive is behind" + (until ? " by " + Span(now - *until) : "") +
                   (standing.trouble.empty() ? "" : ": " + standing.trouble),
               "EtcdArchiveBehind");
  }
  const std::optional<archive::MassDeletion>& deletion = facts.archive->mass_deletion;
  if (deletion && now - deletion->time < kMassDeletionReported) {
    AddFinding(
        cluster, Severity::kWarning,
        "an unusual number of keys were deleted " + Relative(deletion->time, now) + ", and " +
            (deletion->backup.empty() ? "no backup has the exact state before it yet"
                                      : "backup " + deletion->backup + " has the earlier state"),
        "EtcdMassDeletion");
    if (!deletion->incident.empty()) {
      cluster.findings.back().advice =
          Remedy("", {"keys restore", {"--incident", deletion->incident}}, " previews the restore");
    }
  }
  const auto add_holes = [&](const std::string& name, const std::vector<std::string>& holes) {
    if (holes.empty()) return;
    const std::string place = name.empty() ? "on this host" : "at " + name;
    AddFinding(cluster, Severity::kError,
               "the continuous archive " + place + " has " + Count(holes.size(), "hole") + ": " +
                   holes.front(),
               "EtcdArchiveDamaged");
    cluster.findings.back().destination = name;
  };
  if (standing.kept) add_holes("", standing.kept->holes);
  for (const auto& [name, copied] : facts.archive->copies) {
    if (copied.holes) add_holes(name, *copied.holes);
    if (copied.error.empty()) continue;
    AddFinding(cluster, Severity::kWarning,
               "copies of the continuous archive to " + name + " are failing: " + copied.error,
               "EtcdArchiveCopyFailing");
    cluster.findings.back().destination = name;
  }
}

void AddDrills(Cluster& cluster, const BackupFacts& facts) {
  Backups& backups = *cluster.backups;
  const WallTime now = facts.catalogue.now;
  backups.drill_plan = facts.drill_plan;
  if (!facts.drills->ok()) {
    backups.drills_unreadable = facts.drills->error().message();
    return;
  }
  backups.drills = drill::NewestFirst(**facts.drills, now);
  const auto good = std::ranges::find(backups.drills, false, &drill::DrillReceipt::failed);
  if (const drill::DrillReceipt* last = backups.LastDrill(); last && last->failed()) {
    AddFinding(cluster, Severity::kWarning,
               "the last restore drill failed (" + last->failed_step + "): " + last->error,
               "EtcdRestoreDrillFailed");
  }
  const auto interval = facts.drill_plan ? facts.drill_plan->interval : std::nullopt;
  if (interval && good != backups.drills.end() &&
      now - good->finished > *interval * kDrillIntervals) {
    AddFinding(cluster, Severity::kWarning,
               "the last successful restore drill was " + Relative(good->finished, now),
               "EtcdRestoreDrillOverdue");
  }
  if (backups.drills.size() > kDrillsShown) backups.drills.resize(kDrillsShown);
}

}  // namespace

void AddBackups(Cluster& cluster, const BackupFacts& facts) {
  cluster.backups =
      Backups{.objective = facts.catalogue.objective, .next_run = facts.catalogue.next_run};
  if (facts.catalogue.space) cluster.backups->free_bytes = facts.catalogue.space->free_bytes;
  AddListing(cluster, facts);
  AddJobs(cluster, facts.catalogue);
  AddDestinations(cluster, facts);
  AddArchive(cluster, facts);
  AddDrills(cluster, facts);
}

Seconds BackupAgeLimit(const backup::Subject& catalog) {
  return catalog.objective.value_or(
      catalog.due ? std::chrono::ceil<Seconds>(catalog.now - *catalog.due) : kBackupAgeMax);
}

void AddRecovery(Cluster& cluster, Recoverability recovery) {
  for (Finding& finding : ListFailedChecks(recovery, cluster.findings)) {
    finding.subject = kBackups;
    cluster.findings.push_back(std::move(finding));
  }
  cluster.recovery = std::move(recovery);
}

void Sort(std::vector<Cluster>& clusters) {
  for (Cluster& cluster : clusters) {
    std::ranges::stable_sort(cluster.findings, std::greater(), &Finding::severity);
  }
  const auto rank = [](const Cluster& cluster) {
    // The worst of its findings; past them all if there is none.
    const Severity worst =
        cluster.findings.empty() ? Severity::kNote : cluster.findings.front().severity;
    return std::pair(cluster.state, -static_cast<int>(worst));
  };
  std::ranges::stable_sort(clusters, [&](const Cluster& one, const Cluster& other) {
    if (rank(one) != rank(other)) return rank(one) < rank(other);
    return ComesBefore(one.name, other.name);
  });
}

}  // namespace warden::health
