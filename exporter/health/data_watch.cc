#include "exporter/health/data_watch.h"

#include <algorithm>
#include <utility>

#include "exporter/backup/summary_cache.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/health/backup_sample.h"
#include "exporter/snapshot/attest.h"
#include "exporter/snapshot/verify.h"

namespace warden::health {
namespace {

using diagnosis::DataLoss;
using diagnosis::DataMark;

constexpr Seconds kLossPoll{5};
constexpr Seconds kAnswerTime{5};
// A member's writes wait while it computes a hash.
constexpr std::chrono::minutes kComparisonInterval{30};
constexpr std::chrono::hours kRememberedWithoutBackups{1};

}  // namespace

DataWatch::DataWatch(const config::ClusterConfig& config, std::shared_ptr<etcd::Cluster> cluster,
                     Files& files, const Clock& clock, Logger& log)
    : name_(config.name),
      directory_(config.backup ? config.backup->directory : Files::Path()),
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
  State stored;
  ReadRecord(stored);
  if (!directory_.empty()) {
    const auto last = backup::FindLastMark(files_, directory_, stored.record, clock_.Now());
    if (last.ok()) stored.mark = *last;
  }
  {
    const MutexLock lock(mutex_);
    if (!directory_.empty()) state_.record = stored.record;
    if (!state_.mark) state_.mark = stored.mark;
  }
  rounds_.Start(stop, {.round = [this](const std::stop_token& own) { return Look(own); }});
}

void DataWatch::Note(const diagnosis::Verdict& verdict, const etcd::ClusterView& view) {
  const std::optional<DataMark> now = diagnosis::MarkOf(verdict, view.started);
  {
    const MutexLock lock(mutex_);
    // A view that began before the end of another one can have lower numbers.
    if (!now || state_.suspicion || state_.record.loss || view.began < state_.marked) return;
    // Only a backup directory knows which cluster has replaced which.
    const bool is_comparable =
        state_.mark && (!directory_.empty() || state_.mark->cluster_id == now->cluster_id);
    if (is_comparable) state_.suspicion = diagnosis::FindLoss(*state_.mark, *now);
    if (!state_.suspicion) {
      state_.mark = now;
      state_.marked = view.began + view.duration;
      return;
    }
  }
  rounds_.Wake();
}

void DataWatch::NoteOtherHistory(const DataMark& before, const std::string& reason) {
  {
    const MutexLock lock(mutex_);
    if (state_.record.loss) return;
    state_.suspicion = {.before = before,
                        .found = {},
                        .evidence =
                            "the cluster has lost data: it does not continue the history "
                            "in the archive (" +
                            reason + ")"};
    state_.is_proven = true;
  }
  rounds_.Wake();
}

Findings DataWatch::findings() const {
  const MutexLock lock(mutex_);
  if (!state_.record.loss) return {};
  return {diagnosis::DescribeLoss(*state_.record.loss, !directory_.empty())};
}

std::optional<DataMark> DataWatch::Ask(const std::stop_token& stop) const {
  const auto observation = cluster_->Observe({.at = clock_.Steady() + kAnswerTime, .stop = stop});
  const etcd::ClusterView& view = observation->Wait();
  return diagnosis::MarkOf(diagnosis::Diagnose({.view = view}), view.started);
}

// `backup adopt` changes the file.
void DataWatch::ReadRecord(State& state) const {
  if (directory_.empty()) return;
  const Result<backup::LossRecord> record = backup::LoadLossRecord(files_, directory_);
  if (!record.ok() || (record->settled == state.record.settled && state.record.loss)) return;
  if (record->settled != state.record.settled && !record->loss) {
    if (state.record.loss)
      log_.Log(LogLevel::kInfo, "the present data was accepted", {{"etcd_cluster", name_}});
    if (state.record.loss || (state.mark && !record->Counts(*state.mark))) state.mark.reset();
  }
  state.record = *record;
}

void DataWatch::Confirm(State& state, const DataMark& now) const {
  const DataLoss suspicion = std::exchange(state.suspicion, std::nullopt).value();
  std::optional<DataLoss> loss = diagnosis::FindLoss(suspicion.before, now);
  if (std::exchange(state.is_proven, false) && !loss)
    loss = {.before = suspicion.before, .found = now, .evidence = suspicion.evidence};
  const bool is_explained =
      !state.record.Counts(suspicion.before) ||
      (!directory_.empty() && backup::IsRestoreOf(files_, directory_, suspicion.before, now));
  state.mark = now;
  if (!loss || is_explained) return;
  log_.Log(LogLevel::kError, "the cluster lacks data that it has had",
           {{"etcd_cluster", name_}, {"reason", loss->evidence}});
  state.record.loss = std::move(loss);
}

// Only a backup with writes that the cluster was found to lack can prove that they are back.
bool DataWatch::HasDataOfBackup(const DataLoss& loss, const std::stop_token& stop) const {
  const Result<backup::SummaryPtr> summary =
      backup::SummaryCache::Of(files_, directory_)->Read(backup::Freshness::kNames);
  if (!summary.ok()) return false;
  const auto witness = std::ranges::find_if((*summary)->backups, [&](const backup::Brief& each) {
    return each.verified() && each.cluster_id == loss.before.cluster_id &&
           each.created < loss.found.at && each.revision > loss.found.revision;
  });
  if (witness == (*summary)->backups.end()) return false;
  const auto file = files_.Open(directory_ / backup::SnapshotName(witness->id));
  const Result<snapshot::Extent> extent = snapshot::ExtentOf(witness->size_bytes);
  if (!file.ok() || !extent.ok()) return false;
  const Result<mvcc::KeySpace> keys = mvcc::KeySpace::Open(**file, extent->database_bytes);
  if (!keys.ok()) return false;
  const snapshot::AttestContext context{
      {.clock = clock_}, *cluster_, config::AttestPolicy::kAll, loss.before.cluster_id};
  const std::int64_t revision = witness->revision.value_or(0);
  const Deadline deadline{.at = clock_.Steady() + 3 * snapshot::kAttestTimeout, .stop = stop};
  const snapshot::Verdict by_hash = snapshot::Attest(context, *keys, revision, deadline).verdict;
  if (by_hash != snapshot::Verdict::kUnattested) return by_hash == snapshot::Verdict::kAttested;
  // The first writes of a new cluster can be the same as those of the old one.
  const std::int64_t halfway = (loss.found.revision + revision) / 2;
  const std::unique_ptr<etcd::Reads> reads = etcd::MakeReads(options_, clock_);
  return std::ranges::any_of(options_.endpoints, [&](const config::Endpoint& endpoint) {
    return HasWritesAfter(halfway, *keys, *reads, endpoint, deadline);
  });
}

// The archive is the better witness, because it has the last writes before the loss.
bool DataWatch::HasDataBack(const DataLoss& loss, const std::stop_token& stop) const {
  const std::vector<etcd::KeyEntry> writes =
      ReadLastArchivedWrites(files_, directory_, loss.before, stop);
  if (writes.empty()) return HasDataOfBackup(loss, stop);
  const std::unique_ptr<etcd::Reads> reads = etcd::MakeReads(options_, clock_);
  const Deadline deadline{.at = clock_.Steady() + 3 * snapshot::kAttestTimeout, .stop = stop};
  return std::ranges::any_of(options_.endpoints, [&](const config::Endpoint& endpoint) {
    return HasLastWrites(writes, *reads, endpoint, deadline);
  });
}

void DataWatch::LookForEnd(State& state, const DataMark& now, const std::stop_token& stop) {
  DataLoss& loss = state.record.loss.value();
  const std::optional<DataLoss> by_numbers = diagnosis::FindLoss(loss.before, now);
  bool has_ended = false;
  if (directory_.empty()) {
    has_ended = std::chrono::abs(now.at - loss.found.at) > kRememberedWithoutBackups;
  } else if (now.cluster_id == loss.before.cluster_id && now.cluster_id != loss.found.cluster_id) {
    has_ended = !by_numbers;  // the endpoints lead to the right cluster again
  } else if (backup::IsRestoreOf(files_, directory_, loss.found, now)) {
    has_ended = true;
  } else if (now.cluster_id != loss.found.cluster_id) {
    has_ended = backup::IsRestoreOf(files_, directory_, loss.before, now);
  } else if (by_numbers) {
    next_comparison_ = {};
    // An old copy of the data can have come back. A backup of that time then proves nothing.
    if (now.revision < loss.before.revision) {
      loss.found.revision = std::max(loss.found.revision, now.revision);
    }
  } else if (clock_.Steady() >= next_comparison_) {
    next_comparison_ = clock_.Steady() + kComparisonInterval;
    has_ended = HasDataBack(loss, stop);
  }
  if (has_ended) {
    log_.Log(LogLevel::kInfo, "the loss of data is no longer reported", {{"etcd_cluster", name_}});
    state.record = {.settled = clock_.Now()};
    state.mark = now;
  } else if (by_numbers && now.cluster_id != loss.found.cluster_id) {
    loss = *by_numbers;
  } else {
    return;
  }
  is_unsaved_ = true;
}

Nanoseconds DataWatch::Look(const std::stop_token& stop) {
  State state;
  {
    const MutexLock lock(mutex_);
    state = state_;
  }
  if (!state.suspicion && !state.record.loss && !is_unsaved_) return kUntilWoken;
  const bool was_proven = state.is_proven;
  const std::optional<DataMark> now = Ask(stop);
  ReadRecord(state);
  if (now && state.record.loss) {
    state.suspicion.reset();
    LookForEnd(state, *now, stop);
  } else if (now && state.suspicion) {
    Confirm(state, *now);
    is_unsaved_ = is_unsaved_ || state.record.loss.has_value();
  }
  if (is_unsaved_) {
    const Status saved =
        directory_.empty() ? Status() : backup::SaveLossRecord(files_, directory_, state.record);
    is_unsaved_ = !saved.ok();
  }
  state.marked = clock_.Steady();
  const MutexLock lock(mutex_);
  // The archive may have reported meanwhile.
  if (state_.is_proven && !was_proven && !state.record.loss) state.suspicion = state_.suspicion;
  state.is_proven = state.suspicion && state_.is_proven;
  state_ = std::move(state);
  return kLossPoll;
}

Result<Findings> FindLostData(Files& files, const Files::Path& directory,
                              const diagnosis::Verdict& verdict, WallTime began) {
  WARDEN_ASSIGN_OR_RETURN(const backup::LossRecord record,
                          backup::LoadLossRecord(files, directory));
  const std::optional<DataMark> now = diagnosis::MarkOf(verdict, began);
  std::optional<DataLoss> loss = record.loss;
  if (!loss && now) {
    WARDEN_ASSIGN_OR_RETURN(const std::optional<DataMark> last,
                            backup::FindLastMark(files, directory, record, began));
    if (last) loss = diagnosis::FindLoss(*last, *now);
  }
  if (!loss) return Findings();
  // The daemon may not have seen the restore yet.
  const bool is_as_found = record.loss && now && now->cluster_id == loss->found.cluster_id;
  if (now && backup::IsRestoreOf(files, directory, is_as_found ? loss->found : loss->before, *now))
    return Findings();
  Finding finding = diagnosis::DescribeLoss(*loss, true);
  if (!record.loss) finding.since.reset();
  return Findings{std::move(finding)};
}

}  // namespace warden::health
