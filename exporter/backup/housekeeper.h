// Keeps a backup directory within its disk budget: compresses backups, and then makes room with
// reclaimer.h. Only MakeRoomForSnapshot gives up history.
#pragma once

#include <functional>
#include <optional>
#include <set>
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
    bool expects_quarantine = false;                          // the cluster is known to be corrupt
    Milliseconds poll{1'000};
  };
  explicit Housekeeper(Context context) : context_(std::move(context)) {}

  // Makes room for a snapshot of a member in this state, and for the archive until the next one.
  // Success does not mean that the snapshot fits; its reservation decides that.
  Status MakeRoomForSnapshot(const etcd::MemberStatus& member);

  // Fails if the snapshot would be refused even after the planned steps. Changes nothing, so it
  // cannot count what compression or a shorter archive would save. kUnknown: those might suffice.
  Status PreviewSnapshot(const etcd::MemberStatus& member, const Order& order) const;

  // Whether there is less room than disk::Headroom.
  bool IsShortOfSpace() const;
  // Offloads backups in advance, so that the next one does not have to wait for that.
  // kAborted: a destination is busy, so try again later.
  Status OffloadForHeadroom();
  // Lets the archive use as much of the next snapshot's room as that snapshot can win back.
  void LendRoomToArchive();

  // Compresses the backups that are not in `tried`, and adds them to it. Spares the newest and
  // those about to be read, and returns kAborted if it yields to other jobs. With `to_fit`, it does
  // neither, because history would go instead, and stops once that request fits.
  Status CompressBackups(std::set<std::string>& tried,
                         const std::optional<disk::Request>& to_fit = {});

  // Removes the pins of the incidents before the newest `retention.keep_incidents`.
  Status ReleaseAlertPins(const std::vector<Job>& history);

 private:
  Result<SummaryPtr> ReadSummary() const;
  disk::Budget BudgetOfNewestBackup() const;

  const Context context_;
  mutable std::optional<disk::Budget> budget_;  // of the newest backup
};

bool HasRoomFor(const Housekeeper::Context& context, const disk::Request& request);

// The last good snapshot, or nullptr. After a clock step, that is not the one with the latest date.
const Brief* FindCurrentBackup(const Summary& summary, WallTime now);

// Appends to an out-of-space error the reason why no room was made, unless `refusal` is ok.
Status ExplainLackOfSpace(const Status& failure, const Status& refusal);

}  // namespace warden::backup
