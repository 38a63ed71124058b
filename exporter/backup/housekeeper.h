// Keeps a backup directory within its disk budget: compresses older backups, and carries out
// reclaim_plan.h. It changes no backup while data loss is on record or cannot be ruled out.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/backup/jobs.h"
#include "exporter/backup/reclaim_plan.h"
#include "exporter/backup/summary.h"
#include "exporter/base/env.h"
#include "exporter/config/backup_config.h"
#include "exporter/disk/policy.h"

namespace warden::backup {

// Made for one pass by the thread that runs the jobs. The references must outlive it.
class Housekeeper {
 public:
  struct Context {
    Env env;
    const std::string& cluster;
    const Files::Path& directory;
    const config::BackupConfig& config;
    const ReclaimSources& sources;
    WallTime now{};  // against which pins and retention are judged
    std::function<bool()> is_awaited = [] { return false; };  // whether an urgent job is waiting
  };
  explicit Housekeeper(Context context) : context_(std::move(context)) {}

  // Makes room if a snapshot of a member in this state does not fit. Success does not mean that it
  // fits now; the snapshot's reservation decides that.
  Status MakeRoomForSnapshot(const etcd::MemberStatus& member);

  // Fails if the snapshot would be refused even after the planned steps. Changes nothing, so it
  // cannot count what compression would save.
  Status PreviewSnapshot(const etcd::MemberStatus& member, const Order& order) const;

  // Restores disk::Headroom, so that uploads and the archive continue. Only the pass after a backup
  // may delete backups; otherwise a write storm would trade them all for archive segments.
  // kAborted: a destination is busy, so try again later.
  Status KeepHeadroom(bool is_after_backup);

  // Compresses the backups other than the newest. kAborted: it has made way for other jobs.
  Status CompressOlderBackups();

  // Removes the pins of the incidents before the newest `retention.keep_incidents`.
  Status ReleaseAlertPins(const std::vector<Job>& history);

 private:
  enum class Occasion { kPeriodic, kAfterBackup, kBeforeSnapshot };

  Status CheckNoLoss(const etcd::MemberStatus& member) const;
  Result<SummaryPtr> ReadSummary() const;
  Result<disk::Space> Measure(Occasion occasion) const;
  Result<ReclaimOptions> ListOptions(const Summary& summary, Occasion occasion) const;
  Status Reclaim(const disk::Budget& budget, Occasion occasion);
  Status Offload(const std::string& id, Occasion occasion) const;
  Status Execute(const ReclaimStep& step, Occasion occasion) const;
  void Report(const ReclaimStep& step) const;

  const Context context_;
  std::set<std::string> not_offloadable_;
};

}  // namespace warden::backup
