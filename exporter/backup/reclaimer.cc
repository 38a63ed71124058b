#include "exporter/backup/reclaimer.h"

#include <algorithm>
#include <array>
#include <utility>

#include "exporter/backup/inconsistent_members.h"
#include "exporter/backup/loss_record.h"
#include "exporter/backup/prune.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/backup/trouble.h"
#include "exporter/disk/reservation.h"

namespace warden::backup {
namespace {

// How long a snapshot waits for an upload to end.
constexpr int kBusyDestinationPolls = 120;
// btrfs reports freed space after its next commit, which is due within 30 seconds.
constexpr int kFreedSpacePolls = 40;
// Ordinary writes by others can hide the effect of a smaller cut.
constexpr std::uint64_t kMeasurableCutBytes = std::uint64_t{1} << 20;
// A file system that compresses frees only a fraction of a file's size.
constexpr std::uint64_t kCompressionRatioMax = 20;

using StepKind = ReclaimStep::Kind;

Status KeepsHistoryBecause(const std::string& reason) {
  return {Code::kFailedPrecondition, "no history is given up for space because " + reason,
          "free some space on the backup disk"};
}

Result<SummaryPtr> ReadCurrentSummary(const Housekeeper::Context& context) {
  return SummaryCache::Of(context.env.files, context.directory)->Read(Freshness::kFiles);
}

Result<std::set<std::string>> FindExpired(const Housekeeper::Context& context,
                                          const Summary& summary) {
  std::set<std::string> expired;
  if (!context.config.retention) return expired;
  WARDEN_ASSIGN_OR_RETURN(const auto decisions,
                          PlanPruning(context.env.files, context.directory, summary,
                                      *context.config.retention, context.now));
  for (const RetentionDecision& decision : decisions) {
    if (!decision.keep) expired.insert(decision.id);
  }
  return expired;
}

Result<std::set<std::string>> FindKeptOnlyAsBases(const Housekeeper::Context& context,
                                                  Summary summary) {
  const auto is_base_pin = [&](const Hold& pin) {
    return pin.kind == PinKind::kArchiveBase && pin.IsActive(context.now);
  };
  std::set<std::string> bases;
  for (Brief& backup : summary.backups) {
    if (std::erase_if(backup.holds, is_base_pin) > 0) bases.insert(backup.id);
  }
  WARDEN_ASSIGN_OR_RETURN(const auto expired, FindExpired(context, summary));
  std::erase_if(bases, [&](const std::string& id) { return !expired.contains(id); });
  return bases;
}

}  // namespace

Status Reclaimer::Run() {
  // Measured once: ZFS and btrfs report freed space late, which would look like a need for more.
  WARDEN_ASSIGN_OR_RETURN(disk::Space space, Measure());
  if (Thinning record = LoadThinning();
      record.awaited_free_bytes && space.free_bytes >= *record.awaited_free_bytes) {
    record.awaited_free_bytes.reset();
    SaveThinning(record).IgnoreError("thinning then stays paused");
  }
  if (disk::Shortfall(disk::Headroom(budget_), space) == 0) return {};
  WARDEN_RETURN_IF_ERROR(CheckRetentionMayDelete(context_.env.files, context_.directory));

  // A refused offload or a cut invalidates the rest of a plan. Each counts once, so this ends.
  std::set<std::string> cuts_made;
  for (bool needs_plan = true; std::exchange(needs_plan, false);) {
    WARDEN_ASSIGN_OR_RETURN(const std::vector<ReclaimStep> plan, Plan(space));
    if (plan.empty()) {
      return disk::Shortfall(disk::NextSnapshot(budget_), space) > 0 ? refusal_ : Status();
    }
    WARDEN_RETURN_IF_ERROR(CheckLossBeforeFirstStep());
    for (auto step = plan.begin(); step != plan.end() && !needs_plan; ++step) {
      WARDEN_RETURN_IF_ERROR(CheckMayTake(*step));
      Status done = ExecuteAndRecord(*step);
      if (done.ok()) {
        space.free_bytes += step->bytes;
        // The bases that a cut releases may have expired, and then they go next.
        needs_plan = step->kind == StepKind::kCutArchive && cuts_made.insert(step->id).second;
        continue;
      }
      const Code code = done.code();
      const bool can_wait = code == Code::kAborted && occasion_ != Occasion::kBeforeSnapshot;
      if (step->kind != StepKind::kOffload || can_wait || context_.env.stop.stop_requested()) {
        return done;
      }
      // Other backups may still be offloaded, unless the destination itself has failed.
      not_offloadable_.insert(step->id);
      is_destination_down_ = code != Code::kDataLoss && code != Code::kNotFound &&
                             code != Code::kFailedPrecondition && code != Code::kResourceExhausted;
      if (refusal_.ok()) refusal_ = KeepsHistoryBecause("it failed to " + done.message());
      needs_plan = true;
    }
  }
  return {};
}

Result<bool> Reclaimer::Preview() {
  WARDEN_ASSIGN_OR_RETURN(const disk::Space space, Measure());
  WARDEN_ASSIGN_OR_RETURN(const std::vector<ReclaimStep> plan, Plan(space));
  for (const ReclaimStep& step : plan) WARDEN_RETURN_IF_ERROR(CheckMayTake(step));
  return !plan.empty();
}

Result<disk::Space> Reclaimer::Measure() const {
  Files& files = context_.env.files;
  WARDEN_ASSIGN_OR_RETURN(disk::Space space, disk::MeasureSpace(files, context_.directory));
  if (occasion_ == Occasion::kBeforeSnapshot) return space;
  // Uploads and drills are what the headroom is for, and they give their space back.
  space.reserved_bytes = 0;
  for (const std::string_view name : {kSpoolName, kScratchName}) {
    space.free_bytes += disk::MeasureTree(files, context_.directory / name);
  }
  // A restore may be assembling or fetching its source, and pins it only when it is complete.
  WARDEN_ASSIGN_OR_RETURN(const auto entries, files.ListNames(context_.directory));
  for (const DirectoryEntry& entry : entries) {
    if (!entry.name.ends_with(kPartialSuffix)) continue;
    const auto partial = files.Stat(context_.directory / entry.name).IgnoreError("it has gone");
    if (partial) space.free_bytes += partial->size_bytes;
  }
  return space;
}

Result<ReclaimOptions> Reclaimer::ListOptions(const Summary& summary) {
  const config::BackupConfig& config = context_.config;
  const bool may_thin = config.disk.when_full == config::WhenFull::kThin;
  ReclaimOptions options{
      .may_delete_quarantined = may_thin,
      .may_delete = may_thin && occasion_ != Occasion::kPeriodic,
      .keep_verified_min = config.retention.value_or(config::RetentionConfig()).keep_verified_min,
      .now = context_.now};
  WARDEN_ASSIGN_OR_RETURN(options.expired, FindExpired(context_, summary));
  const bool may_offload = config.disk.when_full != config::WhenFull::kRefuse;
  if (context_.sources.offloader && may_offload && !is_destination_down_) {
    WARDEN_ASSIGN_OR_RETURN(options.offload, context_.sources.offloader->ListCandidates());
    for (const std::string& id : not_offloadable_) options.offload.ids.erase(id);
  }
  return options;
}

Result<std::vector<ReclaimStep>> Reclaimer::Plan(const disk::Space& space) {
  // This comes first, because the archive may pin a backup when it looks for mass deletions.
  std::vector<ArchiveCut> cuts;
  const auto archive = context_.sources.archive.lock();
  if (archive && context_.config.disk.when_full == config::WhenFull::kThin) {
    Result<std::vector<ArchiveCut>> listed = archive->ListCuts();
    if (!listed.ok() && refusal_.ok()) refusal_ = KeepsHistoryBecause(listed.error().cause());
    if (listed.ok()) cuts = *std::move(listed);
  }
  WARDEN_ASSIGN_OR_RETURN(const SummaryPtr summary, ReadCurrentSummary(context_));
  WARDEN_ASSIGN_OR_RETURN(ReclaimOptions options, ListOptions(*summary));
  options.cuts = std::move(cuts);
  if (!options.cuts.empty()) {
    WARDEN_ASSIGN_OR_RETURN(options.kept_only_as_bases, FindKeptOnlyAsBases(context_, *summary));
  }
  if (occasion_ != Occasion::kBeforeSnapshot) {
    std::erase_if(options.cuts, std::mem_fn(&ArchiveCut::drops_unsaved_changes));
    const std::uint64_t missing = disk::Shortfall(disk::Headroom(budget_), space);
    std::vector<ReclaimStep> plan = PlanReclaim(summary->backups, options, missing);
    if (!plan.empty()) return plan;
  }
  const std::uint64_t missing = disk::Shortfall(disk::NextSnapshot(budget_), space);
  return PlanReclaim(summary->backups, options, missing);
}

// Only a fresh backup is certain to be the last one. Judged by the date, a clock step would look
// like a loss, and without room no further backup could disprove it.
Status Reclaimer::CheckLossBeforeFirstStep() const {
  if (occasion_ == Occasion::kBeforeSnapshot) return {};  // the caller has queried the member
  if (occasion_ == Occasion::kAfterBackup) {
    return UpdateLossRecord(context_.env.files, context_.directory, context_.env.clock.Now(),
                            context_.config.manifest_key_file);
  }
  WARDEN_ASSIGN_OR_RETURN(const SummaryPtr summary, ReadCurrentSummary(context_));
  const std::optional<Manifest>& newest = summary->newest_good;
  if (!newest) return {};
  return CheckNoLoss(context_, newest->cluster_id, newest->revision.value_or(0));
}

// Called before each step, because an offload can take minutes.
Status Reclaimer::CheckMayTake(const ReclaimStep& step) const {
  Files& files = context_.env.files;
  WARDEN_RETURN_IF_ERROR(CheckRetentionMayDelete(files, context_.directory));
  if (step.kind == StepKind::kExpire || step.kind == StepKind::kOffload) return {};
  if (LoadThinning().awaited_free_bytes) {
    return KeepsHistoryBecause("the last deletion freed nothing")
        .WithRemedy("delete snapshots of the file system, or free space in another way");
  }
  if (!step.gives_up_history()) return {};

  WARDEN_RETURN_IF_ERROR(refusal_);
  WARDEN_ASSIGN_OR_RETURN(const SummaryPtr summary, ReadCurrentSummary(context_));
  WARDEN_ASSIGN_OR_RETURN(const Lineage lineage, Lineage::Load(files, context_.directory));
  std::string trouble = FindRecordedTrouble(summary->backups, lineage, context_.now);
  // `now` ignores a recent jump of the clock, but what was recorded since then has the new time.
  if (trouble.empty()) {
    trouble = FindRecordedTrouble(summary->backups, lineage, context_.env.clock.Now());
  }
  // A backup that leaves out the inconsistent member does not show that it was repaired.
  const std::optional<Manifest>& newest = summary->newest_good;
  if (trouble.empty() && newest &&
      !FindInconsistentMembers(*summary, newest->members, context_.now).empty()) {
    trouble = "a member has inconsistent data";
  }
  if (trouble.empty()) trouble = context_.find_live_trouble();
  return trouble.empty() ? Status() : KeepsHistoryBecause(trouble);
}

Status Reclaimer::Offload(const std::string& id) const {
  const std::stop_token& stop = context_.env.stop;
  for (int waited = 0;; ++waited) {
    Status offloaded = context_.sources.offloader->Offload(id, stop);
    const bool may_wait = occasion_ == Occasion::kBeforeSnapshot &&
                          waited < kBusyDestinationPolls && !stop.stop_requested();
    if (offloaded.code() != Code::kAborted || !may_wait) return offloaded;
    Pause(context_.poll, stop);
  }
}

Status Reclaimer::Execute(const ReclaimStep& step) const {
  if (step.kind == StepKind::kOffload) {
    WARDEN_RETURN_IF_ERROR(Offload(step.id));
  } else if (step.kind == StepKind::kCutArchive) {
    const auto archive = context_.sources.archive.lock();
    if (!archive) return {Code::kAborted, "the archive has stopped"};
    WARDEN_RETURN_IF_ERROR(archive->CutBefore(step.id));
  } else {
    const auto is_still_planned = [&](const Manifest& backup) {
      const bool was_released = step.kind == StepKind::kDeleteQuarantined && backup.verified();
      const bool was_pinned = step.kind == StepKind::kExpire
                                  ? backup.pinned(context_.now)
                                  : HasBindingPin(backup.holds, context_.now);
      return !was_released && !was_pinned;
    };
    const Deletion deletion =
        DeleteBackups(context_.env.files, context_.directory, {step.id}, is_still_planned);
    WARDEN_RETURN_IF_ERROR(deletion.failure);
    if (deletion.deleted.empty()) return {Code::kAborted, "backup " + step.id + " just changed"};
  }
  constexpr std::array<std::string_view, 5> kMessages = {
      "deleted an expired backup to make room", "offloaded a backup to make room",
      "deleted a quarantined backup to make room", "shortened the archive window to make room",
      "deleted a backup to make room, although retention would keep it"};
  context_.env.log.Log(
      step.gives_up_history() ? LogLevel::kWarn : LogLevel::kInfo,
      kMessages.at(static_cast<std::size_t>(step.kind)),
      {{"etcd_cluster", context_.cluster}, {"backup", step.id}, {"bytes", step.bytes}});
  return {};
}

Status Reclaimer::ExecuteAndRecord(const ReclaimStep& step) {
  const bool is_safe = step.kind == StepKind::kExpire || step.kind == StepKind::kOffload;
  // A small cut is made for the bases that it releases, so their removal shows whether it helped.
  if (is_safe && !has_unmeasured_cut_) return Execute(step);
  const bool is_cut = step.kind == StepKind::kCutArchive;
  const Thinning before = LoadThinning();
  Thinning record = before;
  if (!is_safe) {
    (is_cut ? record.archive_shortened : record.backup_deleted) = context_.env.clock.Now();
  }
  // Saved in advance, so that a crash cannot swallow the alert. A full disk must not stop the step.
  const Status saved = SaveThinning(record);
  WARDEN_ASSIGN_OR_RETURN(const disk::Space space,
                          disk::MeasureSpace(context_.env.files, context_.directory));
  Status done = Execute(step);
  if (done.code() == Code::kAborted) SaveThinning(before).IgnoreError("the alert is then spurious");
  if (!done.ok()) return done;

  const std::uint64_t expected = space.free_bytes + step.bytes / kCompressionRatioMax;
  has_unmeasured_cut_ = is_cut && step.bytes < kMeasurableCutBytes;
  if (!has_unmeasured_cut_ && !AwaitFreeBytes(expected)) record.awaited_free_bytes = expected;
  if (saved.ok() && !record.awaited_free_bytes) return {};
  // Without the record, nobody would be notified, and the next step would not be stopped.
  return SaveThinning(record);
}

bool Reclaimer::AwaitFreeBytes(std::uint64_t bytes) const {
  for (int waited = 0;; ++waited) {
    const auto space = disk::MeasureSpace(context_.env.files, context_.directory);
    if (space.ok() && space->free_bytes >= bytes) return true;
    if (waited == kFreedSpacePolls || context_.env.stop.stop_requested()) return false;
    Pause(context_.poll, context_.env.stop);
  }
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
