#include "exporter/salvage/alignment.h"

#include <algorithm>
#include <deque>
#include <map>

#include "exporter/mvcc/leases.h"

namespace warden::salvage {
namespace {

// These limits bound time and memory. Reaching one only makes the check more lenient.
constexpr std::size_t kWindowEntries = 300;
constexpr std::size_t kWindowRequestBytes = 16 << 20;
constexpr std::size_t kWindowRanges = 8;
constexpr std::size_t kWindowKeys = 5'000;
constexpr std::size_t kChangesPerRevision = 256;

struct WindowEntry {
  std::uint64_t index = 0;
  std::string bytes;
  Proposal proposal = {};  // refers to `bytes`
};

using KeyTimeline = std::map<std::int64_t, KeyCounters>;  // by revision

KeyCounters CountersAt(const KeyTimeline& timeline, std::int64_t revision) {
  const auto next = timeline.upper_bound(revision);
  return next == timeline.begin() ? KeyCounters() : std::prev(next)->second;
}

struct KeyChange {
  std::string key;
  bool is_put = false;
  std::uint64_t digest = 0;

  bool ComesFrom(const Operation& operation) const {
    if (operation.is_put != is_put || !operation.Covers(key)) return false;
    return !is_put || operation.keeps_value || DigestPut(key, operation.value) == digest;
  }
};

class Aligner {
 public:
  Aligner(const mvcc::KeySpace& keys, std::int64_t revision, const Wal& wal)
      : keys_(keys),
        wal_(wal),
        revision_(revision),
        compacted_(keys.contents().compaction().revision) {}

  Result<std::uint64_t> Run(const std::stop_token& stop) {
    WARDEN_RETURN_IF_ERROR(ReadWindow());
    if (window_.empty()) return std::uint64_t{0};
    WARDEN_ASSIGN_OR_RETURN(live_since_, FindLeaseGrants(keys_, wal_, stop));
    const auto add = [this](const mvcc::Entry& entry) {
      AddRecord(entry.record);
      return true;
    };
    WARDEN_RETURN_IF_ERROR(keys_.ForEach(add, stop));
    WARDEN_ASSIGN_OR_RETURN(const auto compaction_index,
                            FindCompactionEntry(keys_.contents(), wal_));
    return WalkBack(compaction_index);
  }

 private:
  Status ReadWindow() {
    const WalEntries run = wal_.RunUpTo(keys_.contents().consistent_index.value_or(0));
    std::size_t bytes = 0;
    for (auto entry = run.rbegin(); entry != run.rend(); ++entry) {
      if (window_.size() == kWindowEntries || bytes > kWindowRequestBytes) break;
      if (entry->kind != EntryKind::kWrite) continue;
      WARDEN_ASSIGN_OR_RETURN(std::string request, wal_.ReadRequest(*entry));
      bytes += request.size();
      window_.push_back({entry->index, std::move(request)});
      window_.back().proposal = ParseProposal(window_.back().bytes);
      TrackKeysOf(window_.back().proposal);
    }
    return {};
  }

  void TrackKeysOf(const Proposal& proposal) {
    for (const Condition& condition : proposal.conditions)
      timelines_.try_emplace(std::string(condition.key));
    for (const Operation& operation : proposal.operations) {
      if (!operation.is_put) timelines_.try_emplace(std::string(operation.key));
      if (!operation.range_end.empty() && ranges_.size() < kWindowRanges)
        ranges_.push_back(operation);
    }
    if (proposal.revoked_lease != 0) revoked_.insert(proposal.revoked_lease);
  }

  void AddRecord(const mvcc::Record& record) {
    const std::int64_t revision = record.revision.main;
    if (record.only_raises_revision()) return;
    const bool is_recent = revision > revision_ - static_cast<std::int64_t>(window_.size());
    if (is_recent && changes_[revision].size() < kChangesPerRevision) {
      changes_[revision].push_back(
          {std::string(record.key), !record.is_tombstone, DigestPut(record.key, record.value)});
    }

    auto timeline = timelines_.find(record.key);
    if (timeline == timelines_.end()) {
      const auto covers = [&](const Operation& range) { return range.Covers(record.key); };
      if (timelines_.size() >= kWindowKeys) return;
      if (!revoked_.contains(record.lease) && std::ranges::none_of(ranges_, covers)) return;
      timeline = timelines_.try_emplace(std::string(record.key)).first;
    }
    if (!is_recent) timeline->second.clear();
    timeline->second[revision] = KeyCounters::Of(record);
  }

  // An entry may be consistent both with creating a revision and with changing nothing, so this
  // tracks every revision that etcd may have been at. Returns an entry that fits none, or 0.
  std::uint64_t WalkBack(std::uint64_t compaction_index) {
    std::set<std::int64_t> after = {revision_};
    for (const WindowEntry& entry : window_) {
      std::set<std::int64_t> before;
      for (const std::int64_t revision : after) {
        if (MayChangeNothing(entry, revision)) before.insert(revision);
        // A revision must exist before it can be compacted.
        if (revision <= compacted_ && entry.index > compaction_index) continue;
        if (!MayCreate(entry.proposal, revision)) continue;
        if (revision <= compacted_) return 0;  // older states are gone
        before.insert(revision - 1);
      }
      if (before.empty()) return entry.index;
      after = std::move(before);
    }
    return 0;
  }

  KeyCounters CountersOf(std::string_view key, std::int64_t revision) const {
    const auto timeline = timelines_.find(key);
    return timeline == timelines_.end() ? KeyCounters() : CountersAt(timeline->second, revision);
  }

  std::vector<Operation> BranchAt(const Proposal& proposal, std::int64_t revision) const {
    const bool succeeds = std::ranges::all_of(proposal.conditions, [&](const Condition& condition) {
      return CountersOf(condition.key, revision).Meets(condition);
    });
    std::vector<Operation> branch = proposal.operations;
    std::erase_if(branch, [&](const Operation& each) { return each.on_success != succeeds; });
    return branch;
  }

  bool DeletesKey(const Operation& deletion, std::int64_t revision) const {
    auto timeline = timelines_.lower_bound(deletion.key);
    for (; timeline != timelines_.end() && deletion.Covers(timeline->first); ++timeline) {
      if (CountersAt(timeline->second, revision).version > 0) return true;
    }
    return false;
  }

  bool MayChangeNothing(const WindowEntry& entry, std::int64_t revision) const {
    const Proposal& proposal = entry.proposal;
    if (!proposal.is_predictable || MayBeRejected(entry.index, keys_.contents(), wal_)) return true;
    if (proposal.revoked_lease != 0) {
      return std::ranges::none_of(timelines_, [&](const auto& timeline) {
        return CountersAt(timeline.second, revision).lease == proposal.revoked_lease;
      });
    }
    bool changes_key = false;
    for (const Operation& operation : BranchAt(proposal, revision)) {
      // A put with an expired lease fails the whole request.
      const auto lease = live_since_.find(operation.lease);
      const bool is_live = lease != live_since_.end() && lease->second < entry.index;
      if (operation.lease != 0 && !is_live) return true;
      changes_key = changes_key || operation.is_put || DeletesKey(operation, revision);
    }
    return !changes_key;
  }

  bool MayCreate(const Proposal& proposal, std::int64_t revision) {
    const std::vector<KeyChange>& changes = changes_[revision];
    const bool knows_previous = revision > compacted_;
    if (changes.empty()) {
      // A compaction can remove the tombstones of its own revision.
      const bool may_delete = proposal.revoked_lease != 0 ||
                              !std::ranges::all_of(proposal.operations, &Operation::is_put);
      return may_delete && !knows_previous;
    }
    if (proposal.revoked_lease != 0) {
      const bool knows_leases = knows_previous && timelines_.size() < kWindowKeys;
      return std::ranges::all_of(changes, [&](const KeyChange& change) {
        const std::int64_t lease = CountersOf(change.key, revision - 1).lease;
        return !change.is_put && (!knows_leases || lease == proposal.revoked_lease);
      });
    }

    const bool knows_branch = knows_previous && proposal.is_predictable;
    const auto operations = knows_branch ? BranchAt(proposal, revision - 1) : proposal.operations;
    const bool lacks_put = std::ranges::count_if(changes, &KeyChange::is_put) <
                           std::ranges::count_if(operations, &Operation::is_put);
    if (knows_branch && lacks_put && changes.size() < kChangesPerRevision) return false;
    return std::ranges::all_of(changes, [&](const KeyChange& change) {
      return std::ranges::any_of(operations,
                                 [&](const Operation& each) { return change.ComesFrom(each); });
    });
  }

  const mvcc::KeySpace& keys_;
  const Wal& wal_;
  const std::int64_t revision_;
  const std::int64_t compacted_;
  std::deque<WindowEntry> window_;  // the newest first; a deque never moves its elements
  std::vector<Operation> ranges_;
  std::set<std::int64_t> revoked_;
  std::map<std::int64_t, std::uint64_t> live_since_;           // the index of each lease's grant
  std::map<std::string, KeyTimeline, std::less<>> timelines_;  // of the keys that the window tests
  std::map<std::int64_t, std::vector<KeyChange>> changes_;     // of the newest revisions
};

}  // namespace

Result<std::map<std::int64_t, std::uint64_t>> FindLeaseGrants(const mvcc::KeySpace& keys,
                                                              const Wal& wal,
                                                              const std::stop_token& stop) {
  std::map<std::int64_t, std::uint64_t> grants;
  WARDEN_ASSIGN_OR_RETURN(const auto leases, mvcc::ReadLeases(keys, stop));
  for (const mvcc::Lease& lease : leases) grants[static_cast<std::int64_t>(lease.id)] = 0;
  for (const LeaseEvent& event : wal.lease_events) {
    const auto lease = grants.find(event.lease);
    if (event.is_grant && lease != grants.end()) lease->second = event.index;
  }
  return grants;
}

bool MayBeRejected(std::uint64_t index, const mvcc::Contents& contents, const Wal& wal) {
  return contents.auth_enabled || !contents.alarms.empty() || index < wal.last_admission_change;
}

Result<std::uint64_t> FindCompactionEntry(const mvcc::Contents& contents, const Wal& wal) {
  const std::int64_t revision = contents.compaction().revision;
  for (auto entry = wal.entries.rbegin(); revision > 0 && entry != wal.entries.rend(); ++entry) {
    if (entry->kind != EntryKind::kState) continue;
    WARDEN_ASSIGN_OR_RETURN(const std::string request, wal.ReadRequest(*entry));
    if (ParseProposal(request).compaction == revision) return entry->index;
  }
  return std::uint64_t{0};
}

Result<std::uint64_t> FindContradiction(const mvcc::KeySpace& keys, std::int64_t revision,
                                        const Wal& wal, const std::stop_token& stop) {
  return Aligner(keys, revision, wal).Run(stop);
}

}  // namespace warden::salvage
