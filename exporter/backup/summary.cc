#include "exporter/backup/summary.h"

#include <algorithm>
#include <numeric>
#include <tuple>

namespace warden::backup {

void Summary::SortAndIndex() {
  const auto is_newer = [](const Brief& a, const Brief& b) {
    return std::tie(a.created, a.id) > std::tie(b.created, b.id);
  };
  if (!std::ranges::is_sorted(backups, is_newer)) std::ranges::sort(backups, is_newer);
  stored_bytes = 0;
  for (const Brief& each : backups) {
    stored_bytes += each.stored_bytes.value_or(each.local.BytesOnDisk(each.size_bytes));
  }
  by_id.resize(backups.size());
  std::iota(by_id.rbegin(), by_id.rend(), 0);
  const auto id_of = [&](std::uint32_t index) { return std::string_view(backups[index].id); };
  if (!std::ranges::is_sorted(by_id, {}, id_of)) std::ranges::sort(by_id, {}, id_of);
}

const Brief* Summary::Find(std::string_view id) const {
  const auto found = std::ranges::lower_bound(
      by_id, id, {}, [&](std::uint32_t index) { return std::string_view(backups[index].id); });
  return found != by_id.end() && backups[*found].id == id ? &backups[*found] : nullptr;
}

const Brief* Summary::OriginalOf(const Brief& backup) const {
  const auto oldest = std::find_if(backups.rbegin(), backups.rend(), [&](const Brief& each) {
    return each.cluster_id == backup.cluster_id && each.revision == backup.revision &&
           each.database_digest == backup.database_digest;
  });
  return oldest == backups.rend() || oldest->id == backup.id ? nullptr : &*oldest;
}

std::vector<Manifest> Summary::Expand(const std::function<bool(const Brief&)>& is_wanted) const {
  std::vector<Manifest> manifests;
  if (!is_wanted) manifests.reserve(backups.size());
  for (const Brief& each : backups) {
    if (is_wanted && !is_wanted(each)) continue;
    manifests.push_back(newest_good && newest_good->id == each.id ? *newest_good : each.Expand());
  }
  return manifests;
}

SummaryPtr Summarize(const Listing& listing) {
  auto summary = std::make_shared<Summary>();
  for (const Manifest& each : listing.backups) summary->backups.push_back(Brief::Of(each));
  summary->strangers = listing.strangers;
  summary->SortAndIndex();
  if (const Manifest* newest = listing.NewestGood()) summary->newest_good = *newest;
  return summary;
}

}  // namespace warden::backup
