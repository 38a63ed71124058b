#include "exporter/history/usage.h"

#include <algorithm>

#include "exporter/kubernetes/resource.h"
#include "exporter/mvcc/census.h"
#include "exporter/mvcc/visible.h"

namespace warden::history {
namespace {

constexpr std::size_t kGroupsMax = 100'000;

std::string GroupOf(std::string_view key, GroupBy by) {
  if (by == GroupBy::kKey) return std::string(key);
  const auto object = kubernetes::ParseKey(key);
  if (by == GroupBy::kNamespace) return std::string(object ? object->Scope() : "");
  return object && kubernetes::HasUsualRoot(key) ? object->Resource()
                                                 : std::string(mvcc::PrefixOf(key));
}

void AddUsage(const Usage& part, Usage& sum) {
  sum.puts += part.puts;
  sum.deletions += part.deletions;
  sum.live_keys += part.live_keys;
  sum.live_bytes += part.live_bytes;
  sum.bytes += part.bytes;
}

}  // namespace

void UsageTable::Add(std::string_view key, const Usage& usage) {
  AddUsage(usage, groups_[GroupOf(key, by_)]);
  AddUsage(usage, total_);
  if (groups_.size() >= kGroupsMax) DropSmallGroups();
}

void UsageTable::DropSmallGroups() {
  const std::vector<Usage> largest = Top(kGroupsMax / 8, false);
  const std::vector<Usage> busiest = Top(kGroupsMax / 8, true);
  groups_.clear();
  for (const std::vector<Usage>* kept : {&largest, &busiest}) {
    for (const Usage& each : *kept) groups_.emplace(each.name, each);
  }
  is_approximate_ = true;
}

std::vector<Usage> UsageTable::Top(std::size_t limit, bool by_changes) const {
  using Group = decltype(groups_)::value_type;
  std::vector<const Group*> sorted;
  sorted.reserve(groups_.size());
  for (const Group& each : groups_) sorted.push_back(&each);
  const auto weight = [&](const Group* each) {
    return by_changes ? each->second.puts + each->second.deletions : each->second.bytes;
  };
  const auto end = sorted.begin() + static_cast<std::ptrdiff_t>(std::min(limit, sorted.size()));
  std::partial_sort(sorted.begin(), end, sorted.end(), [&](const Group* one, const Group* other) {
    return weight(one) != weight(other) ? weight(one) > weight(other) : one->first < other->first;
  });
  std::vector<Usage> top;
  for (auto each = sorted.begin(); each != end; ++each) {
    top.emplace_back((*each)->second).name = (*each)->first;
  }
  return top;
}

Status CountChanges(ChangeLog& log, UsageTable& table) {
  const KeyTest matches = [&](std::string_view key) { return table.selector().Matches(key); };
  const CountVisitor add = [&](std::string_view key, const archive::KeyChanges& changes) {
    table.Add(key, {.puts = changes.puts, .deletions = changes.deletions, .bytes = changes.bytes});
  };
  for (const Revisions& part : log.WantedParts()) {
    WARDEN_RETURN_IF_ERROR(log.Count(part, matches, add));
  }
  return {};
}

Status CountSpace(const mvcc::KeySpace& snapshot, std::int64_t revision,
                  const std::stop_token& stop, UsageTable& table) {
  WARDEN_ASSIGN_OR_RETURN(const mvcc::VisibleRecords visible,
                          mvcc::FindVisible(snapshot, revision, stop));
  return snapshot.ForEach(
      [&](const mvcc::Entry& entry) {
        const mvcc::Record& record = entry.record;
        if (record.revision.main > revision) return false;
        if (record.only_raises_revision() || !table.selector().Matches(record.key)) return true;
        const std::uint64_t bytes = record.key.size() + record.value.size();
        const std::uint64_t live = visible.Contains(entry.number) ? 1 : 0;
        const std::uint64_t deletions = record.is_tombstone ? 1 : 0;
        table.Add(record.key, {.puts = 1 - deletions,
                               .deletions = deletions,
                               .live_keys = live,
                               .live_bytes = live * bytes,
                               .bytes = bytes});
        return true;
      },
      stop);
}

}  // namespace warden::history
