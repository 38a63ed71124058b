#include "exporter/backup/spread.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace warden::backup {
namespace {

using History = std::vector<const Brief*>;  // newest first

std::set<std::string> FindIndispensable(const std::vector<Brief>& backups, int keep_verified_min,
                                        WallTime now) {
  std::set<std::string> ids;
  // After a clock step it is unknown which dates are right, so each side keeps its newest.
  int future = 0;
  int past = 0;
  const Brief* next = nullptr;  // the closest newer snapshot
  bool is_next_adjacent = true;
  for (const Brief& backup : backups) {
    if (!backup.verified() && backup.quarantined.empty()) ids.insert(backup.id);
    if (!backup.verified()) continue;
    const bool ends_history = next != nullptr && (next->cluster_id != backup.cluster_id ||
                                                  next->revision < backup.revision);
    if (backup.is_assembled) {
      // If it has the last state of a history, retention keeps it instead of the snapshot before.
      if (std::exchange(is_next_adjacent, false) && (next == nullptr || ends_history)) {
        ids.insert(backup.id);
      }
      continue;
    }
    const int rank = backup.IsFromFuture(now) ? ++future : ++past;
    if (rank <= keep_verified_min || ends_history) ids.insert(backup.id);
    next = &backup;
    is_next_adjacent = true;
  }
  return ids;
}

void AddAnchor(const History& history, Seconds age, WallTime now, Spread& spread) {
  const auto is_old_enough = [&](const Brief* backup) { return now - backup->created >= age; };
  const auto first_old = std::ranges::find_if(history, is_old_enough);
  // Retention can drop an alert's backup at any age, and an assembled one depends on the archive.
  const auto is_routine = [](auto* each) { return !each->came_over_http && !each->is_assembled; };
  const auto choose = [&](auto begin, auto end, std::set<std::string>& ids) {
    const auto routine = std::find_if(begin, end, is_routine);
    if (begin != end) ids.insert((routine != end ? *routine : *begin)->id);
  };
  choose(first_old, history.end(), spread.anchors);
  choose(std::make_reverse_iterator(first_old), history.rend(), spread.successors);
}

}  // namespace

Spread FindSpread(const std::vector<Brief>& backups, const std::set<std::string>& leaving,
                  int keep_verified_min, WallTime now) {
  History history;
  for (const Brief& backup : backups) {
    if (backup.local.form == LocalForm::kOffloaded || leaving.contains(backup.id)) continue;
    if (backup.verified() && !backup.IsFromFuture(now)) history.push_back(&backup);
  }
  Spread spread;
  spread.indispensable = FindIndispensable(backups, keep_verified_min, now);
  AddAnchor(history, std::chrono::days(1), now, spread);
  AddAnchor(history, std::chrono::weeks(1), now, spread);
  return spread;
}

}  // namespace warden::backup
