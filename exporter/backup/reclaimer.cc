#include "exporter/backup/reclaimer.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "exporter/backup/loss_record.h"
#include "exporter/backup/prune.h"
#include "exporter/backup/schedule.h"
#include "exporter/backup/scratch_note.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/text.h"
#include "exporter/disk/reservation.h"

namespace warden::backup {
namespace {

// How long a snapshot waits for an upload to end.
constexpr int kBusyDestinationPolls = 120;
// btrfs reports freed space after its next commit, which is due within 30 seconds.
constexpr int kFreedSpacePolls = 40;
// A file system that compresses frees only a fraction of a file's size.
constexpr std::uint64_t kCompressionRatioMax = 20;

Status DeletingFreedNothing() {
  return {Code::kFailedPrecondition, "the last deletion freed nothing",
          "delete snapshots of the file system, or free space in another way"};
}

// Includes the bases that expire once the cuts have moved the pins. Pinned backups do not count
// toward the rules, so the new base can save an old one.
Result<std::set<std::string>> FindExpired(const Housekeeper::Context& context, Summary summary,
                                          const std::vector<ArchiveCut>& cuts) {
  std::set<std::string> expired;
  if (!context.config.retention) return expired;
  std::set<std::string> bases;
  for (const bool after_cuts : {false, true}) {
    WARDEN_ASSIGN_OR_RETURN(const auto decisions,
                            PlanPruning(context.env.files, context.directory, summary,
                                        *context.config.retention, context.now));
    for (const RetentionDecision& decision : decisions) {
      if (decision.keep || (after_cuts && !bases.contains(decision.id))) continue;
      expired.insert(decision.id);
    }
    const auto is_base_pin = [](const Hold& pin) { return pin.kind == PinKind::kArchiveBase; };
    for (Brief& backup : summary.backups) {
      for (const ArchiveCut& cut : cuts) {
        if (backup.id == cut.base) backup.holds.emplace_back().kind = PinKind::kArchiveBase;
        if (std::ranges::count(cut.released, backup.id) == 0) continue;
        if (backup.pinned(context.now)) bases.insert(backup.id);
        std::erase_if(backup.holds, is_base_pin);
      }
    }
  }
  return expired;
}

// As in the alert EtcdBackupTooOld. From then on, a new backup matters more than what it waits for.
bool IsOverdue(const Housekeeper::Context& context, const Summary& summary) {
  const WallTime now = context.env.clock.Now();
  const Brief* current = FindCurrentBackup(summary, now);
  if (current == nullptr) return true;
  if (context.config.objective) return now - current->created > *context.config.objective;
  return current->created <
         LatestDue(context.config.schedules, now).value_or(now - std::chrono::days(1));
}

bool WasLastSnapshotBad(const Summary& summary, WallTime now) {
  const auto last = std::ranges::find_if(summary.backups, [&](const Brief& each) {
    return !each.is_assembled && !each.IsFromFuture(now);
  });
  return last != summary.backups.end() && !last->quarantined.empty() && !last->failed_drill();
}

}  // namespace

Status Reclaimer::Run(const std::function<bool(const disk::Request&)>& compress) {
  if (Thinning record = LoadThinning(); record.awaited_free_bytes && !IsStalled()) {
    record.awaited_free_bytes.reset();
    WARDEN_RETURN_IF_ERROR(SaveThinning(record));
  }
  // Each step changes what the next can be. Only an offload is repeated, and not for long.
  for (int waits = 0; true;) {
    WARDEN_ASSIGN_OR_RETURN(const ReclaimOptions options, ListOptions());
    if (compress && compress(Goal(options))) continue;
    WARDEN_ASSIGN_OR_RETURN(const ReclaimSteps plan, Plan(options));
    if (plan.empty()) return {};
    const ReclaimStep& step = plan.front();
    if (step.kind == Kind::kCutArchive) tried_cuts_.insert(step.id);
    Status done = ExecuteAndRecord(step, plan.size() == 1);
    if (done.ok()) continue;
    if (step.kind != Kind::kOffload || context_.env.stop.stop_requested()) return done;
    const Code code = done.code();
    if (code == Code::kAborted) {
      if (member_ == nullptr || HasRoomFor(context_, disk::NextSnapshot(budget_))) return done;
      Pause(context_.poll, context_.env.stop);
      if (++waits < kBusyDestinationPolls) continue;
      // Our own upload is no reason to delete a backup that can be offloaded after it.
      if (!IsOverdue(context_, *summary_)) return done;
    }
    // Other backups may still be offloaded, unless the destination itself has failed.
    not_offloadable_.insert(step.id);
    if (code != Code::kDataLoss && code != Code::kNotFound && code != Code::kFailedPrecondition) {
      not_offloadable_.insert(options.offload.ids.begin(), options.offload.ids.end());
    }
    offload_failure_ = std::move(done);
  }
}

Status Reclaimer::Preview() {
  WARDEN_ASSIGN_OR_RETURN(const ReclaimOptions options, ListOptions());
  return Plan(options).status();
}

Result<std::uint64_t> Reclaimer::CountReclaimableBytes() {
  WARDEN_ASSIGN_OR_RETURN(const ReclaimOptions options, ListOptions());
  const Kind limit = follows_bad_snapshot_ ? Kind::kDeleteQuarantined : Kind::kDelete;
  return SumBytes(ListSteps(summary_->backups, options, std::min(limit, FindLimit())));
}

// ZFS and btrfs report freed space late, so whatever has left the directory counts as free.
Result<disk::Space> Reclaimer::Measure() {
  Files& files = context_.env.files;
  WARDEN_ASSIGN_OR_RETURN(disk::Space space, disk::MeasureSpace(files, context_.directory));
  const std::uint64_t used = disk::MeasureTree(files, context_.directory);
  if (!our_share_) our_share_ = space.free_bytes + used;
  space.free_bytes = std::max(space.free_bytes, *our_share_ - std::min(*our_share_, used));
  return space;
}

Result<ReclaimOptions> Reclaimer::ListOptions() {
  Files& files = context_.env.files;
  const config::BackupConfig& config = context_.config;
  ReclaimOptions options{
      .keep_verified_min = config.retention.value_or(config::RetentionConfig()).keep_verified_min,
      .now = context_.now};
  // This comes first, because the archive may pin a backup when it looks for mass deletions.
  const auto archive = context_.sources.archive.lock();
  if (archive && config.disk.when_full == config::WhenFull::kThin) {
    options.cuts = archive->ListCuts()
                       .IgnoreError("a broken archive must not stop backups, and reports itself")
                       .value_or(std::vector<ArchiveCut>());
    std::erase_if(options.cuts, [&](const auto& cut) { return tried_cuts_.contains(cut.base); });
  }
  WARDEN_ASSIGN_OR_RETURN(summary_,
                          SummaryCache::Of(files, context_.directory)->Read(Freshness::kFiles));
  if (WasLastSnapshotBad(*summary_, context_.env.clock.Now())) follows_bad_snapshot_ = true;
  // Only the state of a member rules out a wipe since the last backup, so expiry needs one.
  std::optional<diagnosis::DataMark> mark;
  if (member_ != nullptr) {
    mark = {.cluster_id = member_->cluster_id,
            .revision = member_->revision,
            .at = context_.env.clock.Now()};
  }
  const auto loss = FindOpenLoss(files, context_.directory, mark);
  if (loss.ok() && *loss) {
    options.loss_after = (*loss)->before.at;
  } else if (mark && loss.ok() && CheckRetentionMayDelete(files, context_.directory).ok()) {
    WARDEN_ASSIGN_OR_RETURN(options.expired, FindExpired(context_, *summary_, options.cuts));
  }
  if (context_.sources.offloader && config.disk.when_full != config::WhenFull::kRefuse) {
    WARDEN_ASSIGN_OR_RETURN(options.offload, context_.sources.offloader->ListCandidates());
    for (const std::string& id : not_offloadable_) options.offload.ids.erase(id);
  }
  return options;
}

Reclaimer::Kind Reclaimer::FindLimit() const {
  if (context_.config.disk.when_full != config::WhenFull::kThin) return Kind::kOffload;
  if (IsStalled()) return Kind::kOffload;
  if (context_.expects_quarantine) return Kind::kDeleteQuarantined;
  return IsOverdue(context_, *summary_) ? Kind::kDeletePending : Kind::kDelete;
}

disk::Request Reclaimer::Goal(const ReclaimOptions& options) const {
  if (member_ == nullptr) return disk::Headroom(budget_);
  disk::Request goal = disk::NextSnapshot(budget_);
  // After a bad snapshot, the next one takes its place, and costs nothing more.
  if (follows_bad_snapshot_) return goal;
  // Without an archive, the margin is the room to compress this backup when the next is due.
  if (!context_.config.archive && !context_.config.disk.compress) return goal;
  // A busy archive needs about as much as since the last backup. It gets that only at the cost of
  // its own older part, or a write storm would trade backups for room that is never used.
  std::uint64_t older = 0;
  for (const ArchiveCut& cut : options.cuts) older += cut.bytes;
  const std::uint64_t all =
      disk::MeasureTree(context_.env.files, context_.directory / kArchiveName);
  const std::uint64_t recent = all - std::min(all, older);
  goal.bytes += std::max(budget_.database_bytes / 4, std::min(recent + recent / 2, older));
  return goal;
}

// No steps: the snapshot fits, and nothing more can be done for the archive.
Result<ReclaimSteps> Reclaimer::Plan(const ReclaimOptions& options) {
  WARDEN_ASSIGN_OR_RETURN(disk::Space space, Measure());
  const auto choose = [&](const ReclaimSteps& steps) {
    return ChooseSteps(steps, disk::Shortfall(disk::NextSnapshot(budget_), space),
                       disk::Shortfall(Goal(options), space));
  };
  ReclaimSteps steps = ListSteps(summary_->backups, options, Kind::kOffload);
  if (ReclaimSteps plan = choose(steps); !plan.empty() || member_ == nullptr) return plan;

  const std::uint64_t missing = disk::Shortfall(disk::NextSnapshot(budget_), space);
  if (!IsOverdue(context_, *summary_)) {
    space.free_bytes += MeasureTemporaryFiles(context_.env.files, context_.directory);
    space.reserved_bytes = 0;
  }
  steps = ListSteps(summary_->backups, options, FindLimit());
  if (ReclaimSteps plan = choose(steps); !plan.empty() || missing == 0) return plan;

  if (IsStalled()) return DeletingFreedNothing();
  const std::uint64_t possible = SumBytes(steps);
  if (disk::Shortfall(disk::NextSnapshot(budget_), space) <= possible) {
    return Status(Code::kFailedPrecondition, "running uploads, drills or commands use the space");
  }
  std::string why = fmt::format("only {} may be given up, so free at least {}",
                                FormatBytes(possible), FormatBytes(missing - possible));
  if (context_.expects_quarantine) why += "; a quarantined snapshot displaces no good backup";
  if (!options.offload.pending.empty()) why += "; some backups await their upload";
  if (!offload_failure_.ok()) why += "; it failed to " + offload_failure_.message();
  return Status(Code::kFailedPrecondition, why);
}

Status Reclaimer::Execute(const ReclaimStep& step) const {
  if (step.kind == Kind::kOffload) {
    WARDEN_RETURN_IF_ERROR(context_.sources.offloader->Offload(step.id, context_.env.stop));
  } else if (step.kind == Kind::kCutArchive) {
    const auto archive = context_.sources.archive.lock();
    if (!archive) return {Code::kAborted, "the archive has stopped"};
    WARDEN_RETURN_IF_ERROR(archive->CutBefore(step.id));
  } else {
    const auto is_still_planned = [&](const Manifest& backup) {
      const bool was_released = step.kind == Kind::kDeleteQuarantined && backup.verified();
      const bool was_pinned = step.kind == Kind::kExpire
                                  ? backup.pinned(context_.now)
                                  : HasBindingPin(backup.holds, context_.now);
      return !was_released && !was_pinned;
    };
    const Deletion deletion =
        DeleteBackups(context_.env.files, context_.directory, {step.id}, is_still_planned);
    WARDEN_RETURN_IF_ERROR(deletion.failure);
    if (deletion.deleted.empty()) return {Code::kAborted, "backup " + step.id + " just changed"};
  }
  constexpr std::array<std::string_view, 6> kMessages = {
      "deleted an expired backup to make room",
      "offloaded a backup to make room",
      "deleted a quarantined backup to make room",
      "shortened the archive window to make room",
      "deleted a backup to make room, although retention would keep it",
      "deleted a backup to make room, although it was not uploaded yet"};
  context_.env.log.Log(
      step.kind >= Kind::kCutArchive ? LogLevel::kWarn : LogLevel::kInfo,
      kMessages.at(static_cast<std::size_t>(step.kind)),
      {{"etcd_cluster", context_.cluster}, {"backup", step.id}, {"bytes", step.bytes}});
  return {};
}

Status Reclaimer::ExecuteAndRecord(const ReclaimStep& step, bool is_last) {
  // A small cut is made for the bases that it releases, so their removal shows whether it helped.
  if (step.is_lossless() && !free_before_) return Execute(step);
  Thinning record = LoadThinning();
  if (!step.is_lossless()) {
    (step.kind == Kind::kCutArchive ? record.archive_shortened : record.backup_deleted) =
        context_.env.clock.Now();
  }
  // Saved in advance, so that a crash cannot swallow the alert. A full disk must not stop the step.
  const Status saved = SaveThinning(record);
  if (!free_before_) {
    WARDEN_ASSIGN_OR_RETURN(free_before_, context_.env.files.FreeBytes(context_.directory));
  }
  WARDEN_RETURN_IF_ERROR(Execute(step));
  if (!saved.ok()) WARDEN_RETURN_IF_ERROR(SaveThinning(record));

  unconfirmed_bytes_ += step.bytes;
  if (!is_last && unconfirmed_bytes_ < budget_.database_bytes / 8) return {};
  const std::uint64_t freed = std::exchange(unconfirmed_bytes_, 0) / kCompressionRatioMax;
  return AwaitFreeBytes(std::exchange(free_before_, std::nullopt).value_or(0) + freed);
}

// On a file system with snapshots, every further deletion would be in vain too.
Status Reclaimer::AwaitFreeBytes(std::uint64_t bytes) const {
  for (int waited = 0; waited < kFreedSpacePolls; ++waited) {
    const Result<std::uint64_t> free = context_.env.files.FreeBytes(context_.directory);
    if (free.ok() && *free >= bytes) return {};
    if (HasRoomFor(context_, disk::NextSnapshot(budget_)) || context_.env.stop.stop_requested())
      return DeletingFreedNothing();
    Pause(context_.poll, context_.env.stop);
  }
  Thinning record = LoadThinning();
  record.awaited_free_bytes = bytes;
  WARDEN_RETURN_IF_ERROR(SaveThinning(record));
  return DeletingFreedNothing();
}

// Without a daily attempt, another program's writes could pass for file system snapshots forever.
bool Reclaimer::IsStalled() const {
  const Thinning record = LoadThinning();
  const Result<std::uint64_t> free = context_.env.files.FreeBytes(context_.directory);
  const Nanoseconds age = context_.env.clock.Now() - record.last().value_or(WallTime());
  return free.ok() && *free < record.awaited_free_bytes &&
         std::chrono::abs(age) < std::chrono::days(1);
}

Thinning Reclaimer::LoadThinning() const {
  return Thinning::Load(context_.env.files, context_.directory)
      .IgnoreError("a damaged record is replaced")
      .value_or(Thinning());
}

Status Reclaimer::SaveThinning(const Thinning& record) const {
  return SaveRecord(context_.env.files, context_.directory / kThinnedName, record);
}

}  // namespace warden::backup
