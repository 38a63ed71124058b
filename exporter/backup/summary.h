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
  // The manifests of the backups for which `is_wanted` is true, or of all backups. They are
  // abridged, except `newest_good`.
  std::vector<Manifest> Expand(const std::function<bool(const Brief&)>& is_wanted = {}) const;
};
using SummaryPtr = std::shared_ptr<const Summary>;

SummaryPtr Summarize(const Listing& listing);

}  // namespace warden::backup
