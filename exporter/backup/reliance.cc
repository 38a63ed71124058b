#include "exporter/backup/reliance.h"

#include <fmt/core.h>

#include <tuple>

#include "exporter/backup/loss_record.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/wording.h"

namespace warden::backup {
namespace {

// Backups continue during a loss, often under the same cluster ID and eventually at higher
// revisions.
bool PrecedesLoss(const Brief& backup, const diagnosis::DataLoss& loss, WallTime now) {
  if (backup.cluster_id != loss.before.cluster_id) return false;
  if (backup.cluster_id != loss.found.cluster_id || backup.created <= loss.before.at) return true;
  const bool may_be_earlier = backup.created < loss.found.at || backup.created > now;
  return may_be_earlier && backup.revision > loss.found.revision;
}

}  // namespace

Hold MakePlanPin(const std::string& plan_id, WallTime now) {
  return Hold::Of(PinKind::kRestorePlan, now, now + std::chrono::days(7),
                  "source of restore plan " + plan_id);
}

Hold MakeOldHistoryPin(WallTime now) {
  return Hold::Of(PinKind::kOldHistory, now, now + std::chrono::days(30),
                  "last backup of the old history");
}

std::string DescribePin(const std::string& backup_id, const Hold& pin) {
  return fmt::format("backup {} is pinned until {}", backup_id, Absolute(pin.until.value()));
}

Result<std::string> FindLastOfOldHistory(Files& files, const Files::Path& directory, WallTime now) {
  WARDEN_ASSIGN_OR_RETURN(const auto summary,
                          IfPresent(SummaryCache::Of(files, directory)->Read(Freshness::kNames)));
  if (!summary) return std::string();
  const Result<LossRecord> loaded = LoadLossRecord(files, directory);
  if (!loaded.ok() && loaded.error().code() != Code::kDataLoss) return loaded.error();
  const LossRecord record = loaded.ok() ? *loaded : LossRecord();

  // Revisions order the backups of one history even if the clock was wrong. Histories that were
  // given up earlier may have higher revisions, so they come last.
  const auto rank = [&](const Brief& backup) {
    const bool counts = record.Counts({.at = backup.created});
    return std::tuple(counts, counts ? backup.revision.value_or(0) : 0, backup.created);
  };
  const Brief* last = nullptr;
  for (const Brief& backup : (*summary)->backups) {
    if (!backup.verified() || backup.is_assembled) continue;
    // Without a recorded loss, the cluster of the newest backup is the one that is given up.
    const bool is_old = record.loss ? PrecedesLoss(backup, *record.loss, now)
                                    : last == nullptr || backup.cluster_id == last->cluster_id;
    if (is_old && (last == nullptr || rank(backup) > rank(*last))) last = &backup;
  }
  return last == nullptr ? std::string() : last->id;
}

}  // namespace warden::backup
