#include "exporter/backup/reclaimer.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "exporter/backup/loss_record.h"
#include "exporter/backup/projection.h"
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

// Includes the backups that only their pins as bases keep.
Result<std::set<std::string>> FindExpired(const Housekeeper::Context& context, Summary summary) {
  std::set<std::string> expired;
  if (!context.config.retention) return expired;
  std::set<std::string> bases;
  for (const bool without_base_pins : {false, true}) {
    WARDEN_ASSIGN_OR_RETURN(const auto decisions,
                            PlanPruning(context.env.files, context.directory, summary,
                                        *context.config.retention, context.now));
    for (const RetentionDecision& decision : decisions) {
      if (decision.keep || (without_base_pins && !bases.contains(decision.id))) continue;
      expired.insert(decision.id);
    }
    const auto is_base_pin = [](const Hold& pin) { return pin.kind == PinKind::kArchiveBase; };
    for (Brief& backup : summary.backups) {
      if (backup.pinned(context.now) && std::erase_if(backup.holds, is_base_pin) > 0) {
        bases.insert(backup.id);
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

// What compressing the newest backup would take and free, if it shrinks like the one before.
struct Compression {
  std::uint64_t needs = 0;
  std::uint64_t frees = 0;  // on the low side
};
Compression EstimateCompression(const Housekeeper::Context& context, const Summary& summary) {
  const Brief* current = FindCurrentBackup(summary, context.env.clock.Now());
  const double ratio = context.config.disk.compress ? MeasureCompression(summary).value_or(1) : 1;
  if (current == nullptr || current->local.form != LocalForm::kPlain || ratio <= 2) return {};
  const auto size = static_cast<std::uint64_t>(static_cast<double>(current->size_bytes) / ratio);
  return {.needs = size + size / 2, .frees = current->size_bytes - 2 * size};
}

bool WasLastSnapshotBad(const Summary& summary, WallTime now) {
  const auto last = std::ranges::find_if(summary.backups, [&](const Brief& each) {
    return !each.is_assembled && !each.IsFromFuture(now);
  });
  return last != summary.backups.end() && !last->quarantined.empty() && !last->failed_drill();
}

}  // namespace

Status Reclaimer::Run(const Compress& compress) {
  WARDEN_ASSIGN_OR_RETURN(const disk::Space space, Measure());
  // Without a daily attempt, another program's writes could pass for file system snapshots forever.
  if (Thinning record = LoadThinning(); record.awaited_free_bytes) {
    const Nanoseconds age = context_.env.clock.Now() - record.last().value_or(WallTime());
    if (space.free_bytes >= record.awaited_free_bytes ||
        std::chrono::abs(age) >= std::chrono::days(1)) {
      record.awaited_free_bytes.reset();
      WARDEN_RETURN_IF_ERROR(SaveThinning(record));
    }
  }
  // Each step changes what the next can be. None is repeated, so this ends.
  while (true) {
    WARDEN_ASSIGN_OR_RETURN(const ReclaimOptions options, ListOptions(cluster_.has_value()));
    if (compress && compress(*summary_, Goal(options))) continue;
    WARDEN_ASSIGN_OR_RETURN(const ReclaimSteps plan, Plan(options));
    if (plan.empty()) return refusal_;
    const ReclaimStep& step = plan.front();
    if (step.kind == Kind::kOffload) tried_offloads_.insert(step.id);
    if (step.kind == Kind::kCutArchive) tried_cuts_.insert(step.id);
    Status done = ExecuteAndRecord(step, plan.size() == 1);
    if (done.ok()) continue;
    // Our own upload is no reason to delete a backup that can be offloaded after it.
    const Code code = done.code();
    const bool can_wait = code == Code::kAborted && (!cluster_ || !IsOverdue(context_, *summary_));
    if (step.kind != Kind::kOffload || can_wait || context_.env.stop.stop_requested()) return done;
    // Other backups may still be offloaded, unless the destination itself has failed.
    is_destination_down_ = code != Code::kDataLoss && code != Code::kNotFound &&
                           code != Code::kFailedPrecondition && code != Code::kResourceExhausted;
    offload_failure_ = std::move(done);
  }
}

Result<bool> Reclaimer::Preview() {
  WARDEN_ASSIGN_OR_RETURN(const ReclaimOptions options, ListOptions(true));
  WARDEN_ASSIGN_OR_RETURN(const ReclaimSteps plan, Plan(options));
  WARDEN_RETURN_IF_ERROR(refusal_);
  return !plan.empty();
}

Result<std::uint64_t> Reclaimer::CountReclaimableBytes() {
  WARDEN_ASSIGN_OR_RETURN(const ReclaimOptions options, ListOptions(true));
  if (LoadThinning().awaited_free_bytes) return 0;
  return EstimateCompression(context_, *summary_).frees +
         SumBytes(ListSteps(summary_->backups, options,
                            follows_bad_snapshot_ ? Kind::kDeleteQuarantined : Kind::kDelete));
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

Result<ReclaimOptions> Reclaimer::ListOptions(bool with_cuts) {
  Files& files = context_.env.files;
  const config::BackupConfig& config = context_.config;
  ReclaimOptions options{
      .keep_verified_min = config.retention.value_or(config::RetentionConfig()).keep_verified_min,
      .now = context_.now};
  // This comes first, because the archive may pin a backup when it looks for mass deletions.
  const auto archive = context_.sources.archive.lock();
  if (with_cuts && archive && config.disk.when_full == config::WhenFull::kThin) {
    options.cuts = archive->ListCuts()
                       .IgnoreError("a broken archive must not stop backups, and reports itself")
                       .value_or(std::vector<ArchiveCut>());
    std::erase_if(options.cuts, [&](const auto& cut) { return tried_cuts_.contains(cut.base); });
  }
  WARDEN_ASSIGN_OR_RETURN(summary_,
                          SummaryCache::Of(files, context_.directory)->Read(Freshness::kFiles));
  if (WasLastSnapshotBad(*summary_, context_.env.clock.Now())) follows_bad_snapshot_ = true;
  // The cluster may have been wiped since the last backup, with nothing on record yet.
  const auto loss = FindOpenLoss(files, context_.directory, cluster_);
  if (loss.ok() && *loss) {
    options.loss_after = (*loss)->before.at;
  } else if (loss.ok() && CheckRetentionMayDelete(files, context_.directory).ok()) {
    WARDEN_ASSIGN_OR_RETURN(options.expired, FindExpired(context_, *summary_));
  }
  if (context_.sources.offloader && config.disk.when_full != config::WhenFull::kRefuse) {
    WARDEN_ASSIGN_OR_RETURN(options.offload, context_.sources.offloader->ListCandidates());
    std::erase_if(options.offload.ids, [&](const std::string& id) {
      return is_destination_down_ || tried_offloads_.contains(id);
    });
  }
  return options;
}

Reclaimer::Kind Reclaimer::FindLimit() const {
  if (!cluster_ || context_.config.disk.when_full != config::WhenFull::kThin) return Kind::kOffload;
  if (LoadThinning().awaited_free_bytes) return Kind::kOffload;
  if (context_.expects_quarantine) return Kind::kDeleteQuarantined;
  return IsOverdue(context_, *summary_) ? Kind::kDeletePending : Kind::kDelete;
}

disk::Request Reclaimer::Goal(const ReclaimOptions& options) const {
  if (!cluster_) return disk::Headroom(budget_);
  disk::Request goal = disk::NextSnapshot(budget_);
  // After a bad snapshot, the next one takes its place, and costs nothing more.
  if (!context_.config.archive || follows_bad_snapshot_) return goal;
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

Result<ReclaimSteps> Reclaimer::Plan(const ReclaimOptions& options) {
  WARDEN_ASSIGN_OR_RETURN(disk::Space space, Measure());
  const auto choose = [&](const ReclaimSteps& steps) {
    return ChooseSteps(steps, disk::Shortfall(disk::NextSnapshot(budget_), space),
                       disk::Shortfall(Goal(options), space));
  };
  refusal_ = {};
  ReclaimSteps lossless = ListSteps(summary_->backups, options, Kind::kOffload);
  // Only a member's current state can rule out data loss, so nothing expires between backups.
  if (!cluster_) std::erase_if(lossless, [](const auto& s) { return s.kind == Kind::kExpire; });
  if (ReclaimSteps plan = choose(lossless); !plan.empty()) return plan;

  const std::uint64_t missing = disk::Shortfall(disk::NextSnapshot(budget_), space);
  const Kind limit = FindLimit();
  if (limit == Kind::kOffload) {
    if (missing == 0) return ReclaimSteps();
    if (cluster_ && !options.offload.pending.empty()) {
      refusal_ = {Code::kFailedPrecondition, "backups that await their upload cannot be offloaded"};
    }
    if (!offload_failure_.ok()) {
      refusal_ = {Code::kFailedPrecondition, "it failed to " + offload_failure_.message()};
    }
    if (cluster_ && LoadThinning().awaited_free_bytes) refusal_ = DeletingFreedNothing();
    return ReclaimSteps();
  }
  if (!IsOverdue(context_, *summary_)) {
    space.free_bytes += MeasureTemporaryFiles(context_.env.files, context_.directory);
    space.reserved_bytes = 0;
  }
  const ReclaimSteps steps = ListSteps(summary_->backups, options, limit);
  if (ReclaimSteps plan = choose(steps); !plan.empty() || missing == 0) return plan;
  // The newest backup may lack only the room to be compressed.
  const Compression compression = EstimateCompression(context_, *summary_);
  if (SumBytes(steps) + compression.frees >= missing) {
    const std::uint64_t lacking =
        disk::Shortfall({disk::Purpose::kUpkeep, compression.needs, budget_}, space);
    if (ReclaimSteps plan = ChooseSteps(steps, lacking, lacking); !plan.empty()) return plan;
  }

  std::string why = "running uploads, drills or commands use the space";
  if (disk::Shortfall(disk::NextSnapshot(budget_), space) > 0) {
    why = fmt::format("only {} may be given up, so free at least {}", FormatBytes(SumBytes(steps)),
                      FormatBytes(missing - SumBytes(steps)));
    if (context_.expects_quarantine) {
      why += "; a snapshot that will be quarantined displaces no good backup";
    } else if (limit != Kind::kDeletePending && !options.offload.pending.empty()) {
      why += "; backups that await their upload stay until the newest backup is too old";
    }
  }
  refusal_ = {Code::kFailedPrecondition, why};
  return ReclaimSteps();
}

Status Reclaimer::Execute(const ReclaimStep& step) const {
  const std::stop_token& stop = context_.env.stop;
  if (step.kind == Kind::kOffload) {
    Status offloaded = context_.sources.offloader->Offload(step.id, stop);
    for (int waited = 0; offloaded.code() == Code::kAborted && waited < kBusyDestinationPolls &&
                         cluster_ && !Fits() && !stop.stop_requested();
         ++waited) {
      Pause(context_.poll, stop);
      offloaded = context_.sources.offloader->Offload(step.id, stop);
    }
    WARDEN_RETURN_IF_ERROR(offloaded);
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
  const Thinning before = LoadThinning();
  Thinning record = before;
  if (!step.is_lossless()) {
    (step.kind == Kind::kCutArchive ? record.archive_shortened : record.backup_deleted) =
        context_.env.clock.Now();
  }
  // Saved in advance, so that a crash cannot swallow the alert. A full disk must not stop the step.
  const Status saved = SaveThinning(record);
  if (!free_before_) {
    WARDEN_ASSIGN_OR_RETURN(free_before_, context_.env.files.FreeBytes(context_.directory));
  }
  Status done = Execute(step);
  if (done.code() == Code::kAborted) SaveThinning(before).IgnoreError("the alert is then spurious");
  WARDEN_RETURN_IF_ERROR(done);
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
    if (Fits() || context_.env.stop.stop_requested()) return DeletingFreedNothing();
    Pause(context_.poll, context_.env.stop);
  }
  Thinning record = LoadThinning();
  record.awaited_free_bytes = bytes;
  WARDEN_RETURN_IF_ERROR(SaveThinning(record));
  return DeletingFreedNothing();
}

bool Reclaimer::Fits() const {
  return disk::CheckSpace(context_.env.files, context_.directory, disk::NextSnapshot(budget_)).ok();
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
