// A point-in-time listing of a directory of backups or copies, without the full manifests.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "exporter/backup/brief.h"
#include "exporter/backup/catalogue.h"

namespace warden::backup {

// A backup that cannot be restored as it is.
struct Unusable {
  std::string id;
  std::string fault;        // "damaged (REASON)", "in quarantine (REASON)"; one line
  bool is_damaged = false;  // else it is in quarantine
  // Whether a copy at a destination may be good.
  bool may_have_good_copy = false;
};

struct Summary {
  std::vector<Brief> backups;  // in the order of Listing
  std::vector<Stranger> strangers;
  std::uint64_t stored_bytes = 0;       // of the snapshots, or of the files of the copies
  std::optional<Manifest> newest_good;  // as Listing::NewestGood
  std::vector<std::uint32_t> by_id;     // the indexes of `backups`, in the order of the ids

  // Sorts `backups`, and sets `stored_bytes` and `by_id`.
  void SortAndIndex();
  // Returns nullptr if there is no such backup.
  const Brief* Find(std::string_view id) const;
  // As Listing::OriginalOf.
  const Brief* OriginalOf(const Brief& backup) const;
  // The newest damaged backup and the newest backup in quarantine, if they are newer than `chosen`.
  std::vector<Unusable> UnusableAfter(const Brief& chosen) const;
  std::vector<Brief> Select(const std::function<bool(const Brief&)>& is_wanted) const;
};
using SummaryPtr = std::shared_ptr<const Summary>;

// The backup that "latest" means: the newest that is neither in quarantine nor dated in the future.
// If there are only dates in the future, the clock of this host may be wrong, and the newest
// counts. `backups` begin with the newest. Backups that were not verified to `level_min` are
// passed over. nullptr if no backup is left.
const Brief* FindLatest(const std::vector<Brief>& backups, WallTime now, int level_min = 0);

SummaryPtr Summarize(const Listing& listing);

}  // namespace warden::backup
