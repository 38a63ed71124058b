// Keeps a backup directory within its disk budget: compresses older backups, and then makes room
// with reclaimer.h. It removes no backup while data loss is on record or cannot be ruled out.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "exporter/backup/jobs.h"
#include "exporter/backup/reclaim_sources.h"
#include "exporter/backup/summary.h"
#include "exporter/base/env.h"
#include "exporter/config/backup_config.h"
#include "exporter/disk/policy.h"

namespace warden::backup {

// The job thread creates one for each pass. The references must outlive it.
class Housekeeper {
 public:
  struct Context {
    Env env;
    const std::string& cluster;
    const Files::Path& directory;
    const config::BackupConfig& config;
    const ReclaimSources& sources;
    WallTime now{};  // the time at which pins and retention are evaluated
    std::function<bool()> is_awaited = [] { return false; };  // whether an urgent job is waiting
    // Queries the cluster, as in trouble.h. Called only when history is about to be given up.
    std::function<std::string()> find_live_trouble = [] { return std::string(); };
    Milliseconds poll{1'000};
  };
  explicit Housekeeper(Context context) : context_(std::move(context)) {}

  // Makes room if a snapshot of a member in this state does not fit. Success does not mean that it
  // fits now; the snapshot's reservation decides that.
  Status MakeRoomForSnapshot(const etcd::MemberStatus& member);

  // Fails if the snapshot would be refused even after the planned steps. Changes nothing, so it
  // cannot count what compression or a shorter archive would save. kUnknown: those might suffice.
  Status PreviewSnapshot(const etcd::MemberStatus& member, const Order& order) const;

  // Restores disk::Headroom, so that uploads and the archive continue. Only the pass after a backup
  // may delete backups; otherwise a write storm would trade them all for archive segments.
  // kAborted: a destination is busy, so try again later.
  Status KeepHeadroom(bool is_after_backup);

  // Compresses the backups other than the newest. Returns kAborted if it yielded to other jobs.
  Status CompressOlderBackups();

  // Removes the pins of the incidents before the newest `retention.keep_incidents`.
  Status ReleaseAlertPins(const std::vector<Job>& history);

 private:
  Result<SummaryPtr> ReadSummary() const;

  const Context context_;
};

// Fails if data loss is on record, or if a cluster in this state has lost data.
Status CheckNoLoss(const Housekeeper::Context& context, std::uint64_t cluster_id,
                   std::int64_t revision);

// Appends to an out-of-space error the reason why no room was made, unless `refusal` is ok.
Status ExplainLackOfSpace(const Status& failure, const Status& refusal);

}  // namespace warden::backup
