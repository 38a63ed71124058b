#include "exporter/health/data_watch.h"

#include <algorithm>
#include <utility>

#include "exporter/archive/bases.h"
#include "exporter/backup/last_writes.h"
#include "exporter/backup/locations.h"
#include "exporter/backup/restore_record.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/backup/transitions.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/health/backup_sample.h"
#include "exporter/snapshot/attest.h"

namespace warden::health {
namespace {

using diagnosis::DataLoss;
using diagnosis::DataMark;

constexpr Seconds kLossPollInterval{5};
constexpr Seconds kRecordPollInterval{30};
constexpr Seconds kMarkQueryTimeout{5};
// A member's writes wait while it computes a hash.
constexpr std::chrono::minutes kComparisonInterval{30};
constexpr std::chrono::hours kLossTtlWithoutBackups{1};

// Returns the cluster ID of the newest good backup, or 0 if it is unknown.
std::uint64_t FindClusterOfNewestBackup(Files& files, const Files::Path& directory) {
  const auto summary = backup::SummaryCache::Of(files, directory)
                           ->Read(backup::Freshness::kRecent)
                           .IgnoreError("the next round retries");
  return summary && (*summary)->newest_good ? (*summary)->newest_good->cluster_id : 0;
}

bool HasSameBaseline(const backup::LossRecord& one, const backup::LossRecord& other) {
  return one.baseline.value_or(DataMark()).at == other.baseline.value_or(DataMark()).at;
}

bool HasSameStart(const backup::LossRecord& one, const backup::LossRecord& other) {
  return one.settled == other.settled && HasSameBaseline(one, other);
}

// Returns a local backup with writes that the cluster was found to lack, since only those can show
// that the data is back. If such a backup is off-site, the newest local one is used instead,
// provided that it has the same last writes. Returns nullptr if there is none.
Result<const backup::Brief*> FindReferenceBackup(Files& files, const Files::Path& directory,
                                                 const backup::Summary& summary,
                                                 const DataLoss& loss,
                                                 const Files::Path& manifest_key_file) {
  std::string offsite;
  for (const backup::Brief& each : backup::ListOwnBackups(files, directory, summary)) {
    const bool has_lost_writes = each.verified() && each.cluster_id == loss.before.cluster_id &&
                                 each.created < loss.found.at &&
                                 each.revision > loss.found.revision;
    if (!has_lost_writes) continue;
    if (each.local.form != backup::LocalForm::kOffloaded) return summary.Find(each.id);
    if (offsite.empty()) offsite = each.id;
  }
  const backup::Brief* none = nullptr;
  if (offsite.empty() || !summary.newest_good) return none;
  const backup::Manifest& newest = *summary.newest_good;
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys, DigestKeys::Read(manifest_key_file));
  WARDEN_ASSIGN_OR_RETURN(const auto file,
                          archive::OpenSnapshotFile(files, directory / newest.file));
  WARDEN_ASSIGN_OR_RETURN(const mvcc::Answer continues,
                          backup::ContinuesCopy(*file.keys, files, directory, offsite, keys));
  return continues == mvcc::Answer::kYes ? summary.Find(newest.id) : none;
}

}  // namespace

DataWatch::DataWatch(const config::ClusterConfig& config, std::shared_ptr<etcd::Cluster> cluster,
                     Files& files, const Clock& clock, Logger& log)
    : name_(config.name),
      directory_(config.backup ? config.backup->directory : Files::Path()),
      manifest_key_file_(config.backup ? config.backup->manifest_key_file : Files::Path()),
      options_(etcd::OptionsOf(config)),
      cluster_(std::move(cluster)),
      files_(files),
      clock_(clock),
      log_(log) {}

void DataWatch::Inherit(const DataWatch& predecessor) {
  if (directory_ != predecessor.directory_) return;
  State inherited;
  {
    const MutexLock lock(predecessor.mutex_);
    inherited = predecessor.state_;
  }
  const MutexLock lock(mutex_);
  state_ = std::move(inherited);
}

void DataWatch::Start(const std::stop_token& stop) {
  if (!directory_.empty()) {
    State stored;
    ReadRecord(stored);
    const backup::LastMark last =
        backup::FindLastMark(files_, directory_, stored.record, clock_.Now());
    const MutexLock lock(mutex_);
    if (!state_.is_unsaved) state_.record = stored.record;
    if (!state_.mark && last.unread.code() == Code::kDataLoss && stored.record_status.ok()) {
      // The worker will overwrite the damaged revision marks, so record that a loss may be missed.
      state_.record.uncertainty = last.unread.cause();
      StoreRecord(state_);
    }
    if (!state_.mark) state_.mark = last.mark;
    state_.record_status = stored.record_status;
    state_.marks_status = last.unread;
  }
  if (const Status unread = unchecked(); !unread.ok()) {
    log_.Log(LogLevel::kWarn, "cannot check for data loss",
             {{"etcd_cluster", name_}, {"error", unread}});
  }
  background_.Start(stop, {.round = [this](const std::stop_token& own) { return RunOnce(own); }});
}

void DataWatch::Note(const diagnosis::Verdict& verdict, const etcd::ClusterView& view) {
  const std::optional<DataMark> now = diagnosis::MarkOf(verdict, view.started);
  {
    const MutexLock lock(mutex_);
    // A view that began before the previous one ended can have a lower revision without any loss.
    if (!now || state_.suspicion || state_.record.loss || view.began < state_.marked_at) return;
    // Only a backup directory knows which cluster has replaced which.
    const bool is_comparable =
        state_.mark && (!directory_.empty() || state_.mark->cluster_id == now->cluster_id);
    if (is_comparable) state_.suspicion = diagnosis::FindLoss(*state_.mark, *now);
    if (!state_.suspicion) {
      state_.mark = now;
      state_.marked_at = view.began + view.duration;
      return;
    }
  }
  background_.Wake();
}

void DataWatch::NoteOtherHistory(const DataMark& before, const std::string& reason) {
  {
    const MutexLock lock(mutex_);
    if (state_.record.loss) return;
    state_.suspicion = {.before = before,
                        .found = {},
                        .evidence =
                            "the cluster has lost data, or a member has served corrupt data: the "
                            "history no longer matches the archive (" +
                            reason + ")"};
    state_.is_from_archive = true;
  }
  background_.Wake();
}

std::optional<DataLoss> DataWatch::loss() const {
  const MutexLock lock(mutex_);
  if (state_.record.loss && state_.is_unsaved) {
    DataLoss unsaved = *state_.record.loss;
    unsaved.evidence +=
        ". This could not be recorded in the backup directory, so make it writable before you "
        "restart etcd-warden";
    return unsaved;
  }
  if (state_.record.loss || state_.record_status.code() != Code::kDataLoss)
    return state_.record.loss;
  return DataLoss{.evidence =
                      "the cluster may have lost data, but the record is empty or damaged: " +
                      state_.record_status.cause()};
}

Status DataWatch::unchecked() const {
  const MutexLock lock(mutex_);
  return state_.record_status.ok() ? state_.marks_status : state_.record_status;
}

std::optional<DataMark> DataWatch::QueryMark(const std::stop_token& stop) const {
  const auto observation =
      cluster_->Observe({.at = clock_.Steady() + kMarkQueryTimeout, .stop = stop});
  const etcd::ClusterView& view = observation->Wait();
  return diagnosis::MarkOf(diagnosis::Diagnose({.view = view}), view.started);
}

// The search streams a snapshot from etcd, so it runs once per unknown cluster, and backs off after
// a failure.
void DataWatch::FindRestoreRecord(const State& state, const DataMark& now,
                                  const std::stop_token& stop) {
  const std::optional<DataLoss>& loss = state.record.loss ? state.record.loss : state.suspicion;
  if (directory_.empty()) return;
  // Without a suspicion, only a backup may have seen the old cluster.
  const std::uint64_t known =
      loss ? loss->before.cluster_id : FindClusterOfNewestBackup(files_, directory_);
  if (known == 0 || known == now.cluster_id) return;
  if (search_.cluster_id != now.cluster_id) search_ = {.cluster_id = now.cluster_id};
  if (clock_.Steady() < search_.retry_at) return;

  const auto search = [&]() -> Status {
    WARDEN_ASSIGN_OR_RETURN(const auto lineage, backup::Lineage::Load(files_, directory_));
    if (lineage.AreRelated(known, now.cluster_id)) return {};
    WARDEN_ASSIGN_OR_RETURN(
        const backup::RestoreChain chain,
        backup::FetchRestoreChain(*cluster_, now.cluster_id, {.clock = clock_, .stop = stop}));
    if (!backup::ExtendLineage(lineage, chain).AreRelated(known, now.cluster_id)) return {};
    log_.Log(LogLevel::kInfo, "found the record of a restore",
             {{"etcd_cluster", name_}, {"plan", chain.front().plan_id}});
    return backup::ImportRestoreChain(files_, directory_, chain, now);
  };
  const Status searched = search();
  search_.retry_at = SteadyTime::max();
  if (searched.ok()) return;
  search_.retry_at = clock_.Steady() + kLossPollInterval * (1 << std::min(search_.failures++, 10));
  log_.Log(LogLevel::kWarn, "cannot look for the record of a restore",
           {{"etcd_cluster", name_}, {"error", searched}});
}

// `backup adopt` changes the file, and so does a backup that sees a restore or an undo first. Each
// change is applied to the mark once, so its date cannot excuse a later loss.
bool DataWatch::ReadRecord(State& state) const {
  if (directory_.empty()) return false;
  const Result<backup::LossRecord> record = backup::LoadLossRecord(files_, directory_);
  state.record_status = record.status();
  if (!record.ok()) return false;
  const bool is_same = HasSameStart(*record, state.record);
  if (is_same && state.record.loss) return false;
  const bool is_accepted = !is_same && !record->loss;
  if (is_accepted) {
    if (state.record.loss)
      log_.Log(LogLevel::kInfo, "the current data was accepted", {{"etcd_cluster", name_}});
    const bool is_restored = record->baseline && !HasSameBaseline(*record, state.record);
    if (state.record.loss || is_restored || (state.mark && state.mark->at <= record->settled)) {
      state.mark = record->baseline;
      if (!state.is_from_archive) state.suspicion.reset();
    }
  }
  state.record = *record;
  return is_accepted;
}

// Whether the records in the backup directory need attention, which scrapes cannot detect.
bool DataWatch::HasRecordChanges(const State& state) const {
  constexpr const char* kIfUnread = "the next round retries";
  const auto stored = backup::LoadLossRecord(files_, directory_).IgnoreError(kIfUnread);
  if (!stored) return false;
  if (stored->loss) {
    log_.Log(LogLevel::kError, "data loss detected",
             {{"etcd_cluster", name_}, {"reason", stored->loss->evidence}});
    return true;
  }
  if (!HasSameStart(*stored, state.record) || stored->IsDatedAfter(clock_.Now())) return true;
  const auto lineage = backup::Lineage::Load(files_, directory_).IgnoreError(kIfUnread);
  return lineage && state.mark && backup::AwaitsCluster(*lineage, state.mark->cluster_id);
}

// Applies the records of adoptions, restores and undos. Returns the cluster's position after them.
std::optional<DataMark> DataWatch::ApplyRecords(State& state, std::optional<DataMark> now,
                                                const std::stop_token& stop) const {
  if (directory_.empty()) return now;
  const auto compare = [&] {
    if (!now || state.suspicion || state.record.loss) return;
    if (state.mark) state.suspicion = diagnosis::FindLoss(*state.mark, *now);
    if (!state.suspicion) state.mark = now;
  };
  if (ReadRecord(state)) {
    now = QueryMark(stop);  // the earlier response may predate the record
    compare();
  }
  if (!now) return now;
  std::optional<DataMark> before = state.mark;
  if (state.suspicion && !state.is_from_archive) before = state.suspicion->before;
  if (state.record.loss) before = state.record.loss->before;
  if (!before) return now;
  backup::NoteRunning(files_, directory_, before, *now).IgnoreError("the next round retries");
  if (ReadRecord(state) && state.mark && state.mark->cluster_id == now->cluster_id)
    state.mark = now;
  return now;
}

void DataWatch::StoreRecord(State& state) const {
  const Status saved =
      directory_.empty() ? Status() : backup::SaveLossRecord(files_, directory_, state.record);
  state.is_unsaved = !saved.ok();
  if (saved.ok() || !state.record.loss) return;
  // An empty file fits on a full disk. It pauses retention, and keeps the alert across a restart.
  if (backup::CheckRetentionMayDelete(files_, directory_).ok()) {
    WriteAtomically(files_, directory_ / backup::kLossName, "")
        .IgnoreError("the next round retries");
  }
}

// Needed only if ApplyRecords could not write to the backup directory.
bool DataWatch::IsExpected(const DataMark& before, const DataMark& now) const {
  if (directory_.empty()) return false;
  return backup::IsExpected(files_, directory_, before, now)
      .IgnoreError("the loss is then reported")
      .value_or(false);
}

void DataWatch::Confirm(State& state, const DataMark& now) const {
  const DataLoss suspicion = std::exchange(state.suspicion, std::nullopt).value();
  std::optional<DataLoss> loss = diagnosis::FindLoss(suspicion.before, now);
  const bool is_from_archive = std::exchange(state.is_from_archive, false);
  if (is_from_archive && !loss)
    loss = {.before = suspicion.before, .found = now, .evidence = suspicion.evidence};
  // The archive can still report a divergence from a timeline that was deliberately abandoned.
  const bool is_explained = (is_from_archive && !state.record.Counts(suspicion.before)) ||
                            IsExpected(suspicion.before, now);
  state.mark = now;
  if (!loss || is_explained) return;
  log_.Log(LogLevel::kError, "data loss detected",
           {{"etcd_cluster", name_}, {"reason", loss->evidence}});
  state.record.loss = std::move(loss);
  state.is_unsaved = true;
}

Result<bool> DataWatch::IsDataBack(const DataLoss& loss, const std::stop_token& stop) const {
  const Deadline deadline{.at = clock_.Steady() + 3 * snapshot::kAttestTimeout, .stop = stop};
  const auto cluster_has = [&](const Writes& writes) {
    const std::unique_ptr<etcd::Reads> reads = etcd::MakeReads(options_, clock_);
    return std::ranges::any_of(options_.endpoints, [&](const config::Endpoint& endpoint) {
      return HasWrites(writes, *reads, endpoint, deadline) == mvcc::Answer::kYes;
    });
  };
  // The archive is the better reference, because it has the last writes before the loss.
  const auto archived = ReadLastArchivedWrites(files_, directory_, loss.before, stop)
                            .IgnoreError("a backup is compared instead");
  if (archived && !archived->empty()) return cluster_has(*archived);

  WARDEN_ASSIGN_OR_RETURN(
      const backup::SummaryPtr summary,
      backup::SummaryCache::Of(files_, directory_)->Read(backup::Freshness::kNames));
  WARDEN_ASSIGN_OR_RETURN(
      const backup::Brief* reference,
      FindReferenceBackup(files_, directory_, *summary, loss, manifest_key_file_));
  if (reference == nullptr) return false;
  const Files::Path path = directory_ / backup::SnapshotName(reference->id);
  WARDEN_ASSIGN_OR_RETURN(const auto file, archive::OpenSnapshotFile(files_, path));
  const snapshot::AttestContext context{
      {.clock = clock_}, *cluster_, config::AttestPolicy::kAll, loss.before.cluster_id};
  const std::int64_t revision = reference->revision.value_or(0);
  const auto by_hash = snapshot::Attest(context, *file.keys, revision, deadline).verdict;
  if (by_hash != snapshot::Verdict::kUnattested) return by_hash == snapshot::Verdict::kAttested;
  // The first writes of a new cluster can be the same as those of the old one.
  const std::int64_t halfway = (loss.found.revision + revision) / 2;
  WARDEN_ASSIGN_OR_RETURN(const Writes writes, ReadWritesAfter(halfway, *file.keys, stop));
  return cluster_has(writes);
}

// Clears the loss if a recorded restore has repaired it, or if the old data is back. Catching up is
// not enough: after a wipe at revision 1000, reaching 1000 again only triggers a comparison with
// the archive or a backup. It succeeds if, for example, the original disk was mounted again.
void DataWatch::CheckLossEnded(State& state, const DataMark& now, const std::stop_token& stop) {
  DataLoss& loss = state.record.loss.value();
  const std::optional<DataLoss> loss_by_position = diagnosis::FindLoss(loss.before, now);
  bool has_ended = false;
  if (directory_.empty()) {
    has_ended = std::chrono::abs(now.at - loss.found.at) > kLossTtlWithoutBackups;
  } else if (IsExpected(loss.before, now)) {
    has_ended = true;
  } else if (now.cluster_id != loss.found.cluster_id) {
    has_ended = !loss_by_position;  // the endpoints lead to the right cluster again
  } else if (loss_by_position) {
    next_comparison_ = {};
    // An old copy of the data may be back. Matching a backup that old would not end the loss.
    if (now.revision < loss.before.revision) {
      loss.found.revision = std::max(loss.found.revision, now.revision);
    }
  } else if (clock_.Steady() >= next_comparison_) {
    next_comparison_ = clock_.Steady() + kComparisonInterval;
    has_ended = IsDataBack(loss, stop).IgnoreError("the loss stays open").value_or(false);
  }
  if (has_ended) {
    log_.Log(LogLevel::kInfo, "data loss is no longer reported", {{"etcd_cluster", name_}});
    state.record = {};
    if (!directory_.empty()) state.record = backup::Settle(files_, directory_, clock_.Now());
    state.record.SetBaseline(now);
    state.mark = now;
  } else if (loss_by_position && now.cluster_id != loss.found.cluster_id) {
    loss = *loss_by_position;
  } else {
    return;
  }
  state.is_unsaved = true;
}

Nanoseconds DataWatch::RunOnce(const std::stop_token& stop) {
  State state;
  {
    const MutexLock lock(mutex_);
    state = state_;
  }
  const bool was_normal = !state.suspicion && !state.record.loss;
  if (was_normal && !state.is_unsaved && unchecked().ok()) {
    if (directory_.empty()) return kUntilWoken;
    if (state.mark) FindRestoreRecord(state, *state.mark, stop);
    if (!HasRecordChanges(state)) return kRecordPollInterval;
  }
  const bool was_from_archive = state.is_from_archive;
  const backup::LossRecord known = state.record;
  std::optional<DataMark> now = QueryMark(stop);
  if (now) FindRestoreRecord(state, *now, stop);
  // An interrupted search must not leave a loss on record.
  if (stop.stop_requested() && !state.is_unsaved) return kLossPollInterval;
  now = ApplyRecords(state, now, stop);
  const bool has_new_start = !HasSameStart(known, state.record);
  if (now && !state.marks_status.ok()) {
    const backup::LastMark last = backup::FindLastMark(files_, directory_, state.record, now->at);
    state.marks_status = last.unread;
    if (last.mark && !state.suspicion) state.suspicion = diagnosis::FindLoss(*last.mark, *now);
  }
  if (now && state.record.loss) {
    state.suspicion.reset();
    CheckLossEnded(state, *now, stop);
  } else if (now && state.suspicion) {
    Confirm(state, *now);
  }
  if (state.record.IsDatedAfter(clock_.Now()) && state.record_status.ok() && !directory_.empty()) {
    state.record = backup::Redate(files_, directory_, state.record, clock_.Now());
    state.is_unsaved = true;
  }
  if (state.is_unsaved) StoreRecord(state);
  state.marked_at = clock_.Steady();
  const MutexLock lock(mutex_);
  // Scrapes continue during a round that only retries the disk.
  if (was_normal && !state.record.loss && !has_new_start) {
    state.suspicion = state_.suspicion;
    state.mark = state_.mark;
  }
  // The archive may have reported meanwhile.
  if (state_.is_from_archive && !was_from_archive && !state.record.loss)
    state.suspicion = state_.suspicion;
  state.is_from_archive = state.suspicion && state_.is_from_archive;
  state_ = std::move(state);
  return kLossPollInterval;
}

Result<std::optional<DataLoss>> FindLostData(Files& files, const Files::Path& directory,
                                             const diagnosis::Verdict& verdict, WallTime began) {
  WARDEN_ASSIGN_OR_RETURN(
      std::optional<DataLoss> loss,
      backup::FindOpenLoss(files, directory, diagnosis::MarkOf(verdict, began)));
  if (loss && loss->found.at == began) loss->found.at = {};  // not recorded, so no start is known
  return loss;
}

}  // namespace warden::health
