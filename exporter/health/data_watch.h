// The daemon's data loss detector. It records a loss in the backup directory, which pauses
// retention, and clears the record when the data is back or the operator accepts the loss.
//
// For example, a scrape sees revision 5 after revision 1000. Scrapes only compare numbers in memory
// (diagnosis/data_loss.h), so this is just a suspicion. A background task queries the cluster
// again, and confirms the loss unless a recorded restore or undo explains it.
//
// The detector is in one of three states:
// - Normal: `mark` follows the cluster. A scrape or the archive can raise a suspicion. A loss that
//   a backup has recorded is taken over directly.
// - Suspected: `suspicion` is set. The background task confirms the loss, or returns to normal.
// - Lost: `record.loss` is set. It is cleared by a recorded restore, by the return of the old data,
//   or by `backup adopt`.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "exporter/backup/loss_record.h"
#include "exporter/base/background.h"
#include "exporter/base/log.h"
#include "exporter/config/config.h"
#include "exporter/etcd/cluster.h"

namespace warden::health {

// Thread-safe, except for Start(). Without a backup directory, a loss is reported for an hour.
class DataWatch {
 public:
  // `files`, `clock` and `log` must outlive the object.
  DataWatch(const config::ClusterConfig& config, std::shared_ptr<etcd::Cluster> cluster,
            Files& files, const Clock& clock, Logger& log);

  // Loads the stored state and starts the background task. Call it before any backup can be taken.
  void Start(const std::stop_token& stop) WARDEN_EXCLUDES(mutex_);
  // Takes over the state after a configuration reload, unless the backup directory has changed.
  void Inherit(const DataWatch& predecessor) WARDEN_EXCLUDES(mutex_);

  // Compares a scrape with the last known position. This and the next three methods do no I/O.
  void Note(const diagnosis::Verdict& verdict, const etcd::ClusterView& view)
      WARDEN_EXCLUDES(mutex_);
  // Called when the archive finds that the cluster has diverged from its history up to `before`.
  void NoteOtherHistory(const diagnosis::DataMark& before, const std::string& reason)
      WARDEN_EXCLUDES(mutex_);
  // Returns the confirmed loss, if any. A damaged loss record also counts as a loss.
  std::optional<diagnosis::DataLoss> loss() const WARDEN_EXCLUDES(mutex_);
  // Returns an error while the stored state is unreadable, so that an earlier loss could be missed.
  Status unchecked() const WARDEN_EXCLUDES(mutex_);

  // Runs the background task once, and returns the delay until its next run.
  Nanoseconds RunOnce(const std::stop_token& stop) WARDEN_EXCLUDES(mutex_);

 private:
  struct State {
    std::optional<diagnosis::DataMark> mark;  // the latest position on the current timeline
    SteadyTime marked_at{};
    std::optional<diagnosis::DataLoss> suspicion;
    bool is_from_archive = false;  // the archive raised the suspicion by comparing content
    backup::LossRecord record;
    bool is_unsaved = false;
    Status record_status;
    Status marks_status;
  };

  std::optional<diagnosis::DataMark> QueryMark(const std::stop_token& stop) const;
  void FindRestoreRecord(const State& state, const diagnosis::DataMark& now,
                         const std::stop_token& stop);
  // Returns whether the current data has been accepted since the last read.
  bool ReadRecord(State& state) const;
  bool HasRecordChanges(const State& state) const;
  std::optional<diagnosis::DataMark> ApplyRecords(State& state,
                                                  std::optional<diagnosis::DataMark> now,
                                                  const std::stop_token& stop) const;
  void StoreRecord(State& state) const;
  void Confirm(State& state, const diagnosis::DataMark& now) const;
  void CheckLossEnded(State& state, const diagnosis::DataMark& now, const std::stop_token& stop);
  Result<bool> IsDataBack(const diagnosis::DataLoss& loss, const std::stop_token& stop) const;
  bool IsExpected(const diagnosis::DataMark& before, const diagnosis::DataMark& now) const;

  const std::string name_;
  const Files::Path directory_;  // empty: the cluster has no backups
  const Files::Path manifest_key_file_;
  const etcd::ClusterOptions options_;
  const std::shared_ptr<etcd::Cluster> cluster_;
  Files& files_;
  const Clock& clock_;
  Logger& log_;
  // Used only by the background task.
  SteadyTime next_comparison_{};
  struct {
    std::uint64_t cluster_id = 0;  // whose database was last searched for a restore record
    SteadyTime retry_at{};
    int failures = 0;
  } search_;

  mutable Mutex mutex_;
  State state_ WARDEN_GUARDED_BY(mutex_);
  Background background_;
};

// The one-time check for CLI commands. Returns the loss that is recorded in the backup directory,
// or that comparing its backups with the verdict reveals. `began` is when the members were queried.
// Fails if the directory cannot be read.
Result<std::optional<diagnosis::DataLoss>> FindLostData(Files& files, const Files::Path& directory,
                                                        const diagnosis::Verdict& verdict,
                                                        WallTime began);

}  // namespace warden::health
