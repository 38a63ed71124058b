#include "exporter/backup/summary.h"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <tuple>

#include "exporter/base/text.h"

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

std::vector<Brief> Summary::Select(const std::function<bool(const Brief&)>& is_wanted) const {
  std::vector<Brief> selected;
  std::ranges::copy_if(backups, std::back_inserter(selected), is_wanted);
  return selected;
}

std::vector<Unusable> Summary::UnusableAfter(const Brief& chosen) const {
  const std::string_view prefix = "damaged: ";
  // The newest so far.
  Unusable damaged{.id = chosen.id, .fault = {}, .is_damaged = true, .may_have_good_copy = true};
  for (const Stranger& stranger : strangers) {
    const std::string id = stranger.name.substr(0, stranger.name.find('.'));
    if (!stranger.damaged || id <= damaged.id) continue;
    const bool has_prefix = stranger.reason.starts_with(prefix);
    const std::string reason = stranger.reason.substr(has_prefix ? prefix.size() : 0);
    damaged.id = id;
    damaged.fault = "damaged (" + ToSingleLine(reason) + ")";
  }
  std::vector<Unusable> found;
  if (!damaged.fault.empty()) found.push_back(std::move(damaged));
  const auto quarantined = std::ranges::find_if(
      backups, [](const Brief& backup) { return !backup.quarantined.empty(); });
  if (quarantined != backups.end() && quarantined->created > chosen.created) {
    found.push_back({.id = quarantined->id,
                     .fault = "in quarantine (" + ToSingleLine(quarantined->quarantined) + ")",
                     .may_have_good_copy = quarantined->failed_drill()});
  }
  return found;
}

const Brief* FindLatest(const std::vector<Brief>& backups, WallTime now, int level_min) {
  const Brief* newest = nullptr;
  for (const Brief& backup : backups) {
    if (!backup.quarantined.empty()) continue;
    if (level_min > 0 && backup.verification_level < level_min) continue;
    if (!backup.IsFromFuture(now)) return &backup;
    if (newest == nullptr) newest = &backup;
  }
  return newest;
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
