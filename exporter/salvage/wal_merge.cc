#include "exporter/salvage/wal_merge.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "exporter/salvage/alignment.h"

namespace warden::salvage {
namespace {

struct MergedKey {
  std::uint64_t page_index = 0;     // the last entry that the pages are known to reflect
  std::optional<bool> exists = {};  // unknown if nothing about the key has survived
  std::int64_t stale_revision = 0;  // its mod revision is known to be higher
  bool is_current = false;          // nothing can have replaced the version on a page so far
  bool may_be_deleted = false;      // a write with an unknown outcome may have deleted that version
  bool is_on_page = false;
  std::int64_t lease = 0;
  bool is_changed = false;  // since the version on a page
  std::optional<WalPut> put = {};
};

class WalMerger {
 public:
  // Keys without a version on a page are known to be absent at `absent_index`.
  explicit WalMerger(std::uint64_t absent_index) : absent_index_(absent_index) {}

  void AddPageVersion(const SurvivingRecord& record, std::uint64_t index, bool is_current) {
    MergedKey& key = keys_[record.key];
    key.page_index = index;
    Attach(key, record.lease);
    // Let the write that created a damaged value succeed again.
    if (record.is_suspect && index == 0) return;
    key.exists = true;
    key.is_on_page = true;
    key.is_current = is_current;
    key.stale_revision = record.revision.main - 1;
  }

  // Returns false if the entry may have changed a key, but its outcome is unknown.
  bool Apply(const WalEntry& entry, const Proposal& proposal) {
    revoked_.erase(proposal.granted_lease);
    if (proposal.revoked_lease != 0) Revoke(proposal.revoked_lease, entry.index);
    const std::optional<bool> succeeds = EstimateOutcome(proposal, entry.index);
    if (!succeeds) return !FallBackToPages(proposal, entry.index);

    const auto has_expired_lease = [&](const Operation& operation) {
      return operation.on_success == *succeeds && revoked_.contains(operation.lease);
    };
    if (std::ranges::any_of(proposal.operations, has_expired_lease)) return true;
    for (std::size_t i = 0; i < proposal.operations.size(); ++i) {
      if (proposal.operations[i].on_success == *succeeds) ApplyOperation(entry, proposal, i);
    }
    return true;
  }

  // The lost entries may have created or deleted any key.
  void SkipHole() {
    for (auto& [name, key] : keys_) {
      key.exists.reset();
      key.is_current = false;
    }
  }

  WalMerge Finish(std::vector<SurvivingRecord>& records) {
    WalMerge merge;
    for (const auto& [name, key] : keys_) {
      if (key.put) merge.puts.push_back(*key.put);
    }
    std::erase_if(records, [&](const SurvivingRecord& record) {
      const MergedKey& key = keys_[record.key];
      if (key.is_changed && !key.put) ++merge.deleted_keys;
      return key.is_changed;
    });
    return merge;
  }

 private:
  std::map<std::string, MergedKey>::iterator Track(std::string_view name) {
    return keys_.try_emplace(std::string(name), MergedKey{.page_index = absent_index_}).first;
  }

  // Covers the two tests that Kubernetes uses for objects: "is absent" and "is still at the
  // revision that I read". Of several updates that expect the same revision, only the first
  // succeeds.
  std::optional<bool> EstimateOutcome(const Proposal& proposal, std::uint64_t index) {
    if (!proposal.is_predictable) return std::nullopt;
    for (const Condition& condition : proposal.conditions) {
      const MergedKey& key = Track(condition.key)->second;
      if (index <= key.page_index) return std::nullopt;
      if (condition.value == 0) {
        if (key.may_be_deleted) return std::nullopt;
        if (key.exists.value_or(false)) return false;
        continue;
      }
      if (condition.counter != Condition::Counter::kModRevision) return std::nullopt;
      if (!key.exists.value_or(true) || condition.value <= key.stale_revision) return false;
      if (key.is_current && condition.value - 1 != key.stale_revision) return false;
    }
    return true;
  }

  // Leaves out the keys whose version on a page already reflects the entry.
  std::vector<MergedKey*> FindAffected(const Operation& operation, std::uint64_t index) {
    std::vector<MergedKey*> affected;
    auto key = Track(operation.key);
    for (; key != keys_.end() && operation.Covers(key->first); ++key) {
      if (index > key->second.page_index) affected.push_back(&key->second);
    }
    return affected;
  }

  void ApplyOperation(const WalEntry& entry, const Proposal& proposal, std::size_t number) {
    const Operation& operation = proposal.operations[number];
    if (operation.key.empty()) return;  // etcd rejects it
    for (MergedKey* key : FindAffected(operation, entry.index)) {
      for (const Condition& condition : proposal.conditions) {
        if (operation.on_success && operation.range_end.empty() && condition.key == operation.key) {
          key->stale_revision = std::max(key->stale_revision, condition.value);
        }
      }
      Delete(*key);
      if (!operation.is_put) continue;
      key->exists = true;
      key->put = WalPut{entry, number, operation.key.size() + operation.value.size()};
      Attach(*key, operation.lease);
    }
  }

  // An earlier put must not bring back a key that this entry may have deleted. Returns whether any
  // key is affected.
  bool FallBackToPages(const Proposal& proposal, std::uint64_t index) {
    bool is_any_affected = false;
    for (const Operation& operation : proposal.operations) {
      for (MergedKey* key : FindAffected(operation, index)) {
        is_any_affected = true;
        key->is_current = false;
        if (operation.is_put && key->exists.value_or(false)) continue;
        *key = {.page_index = key->page_index,
                .stale_revision = key->stale_revision,
                .may_be_deleted = key->is_on_page && (key->may_be_deleted || !key->is_changed),
                .is_on_page = key->is_on_page};
      }
    }
    return is_any_affected;
  }

  static void Delete(MergedKey& key) {
    key.exists = false;
    key.is_changed = true;
    key.is_current = false;
    key.may_be_deleted = false;
    key.put.reset();
  }

  void Attach(MergedKey& key, std::int64_t lease) {
    key.lease = lease;
    if (lease != 0) attached_[lease].insert(&key);
  }

  void Revoke(std::int64_t lease, std::uint64_t index) {
    revoked_.insert(lease);
    for (MergedKey* key : attached_[lease]) {
      if (key->lease == lease && index > key->page_index) Delete(*key);
    }
  }

  const std::uint64_t absent_index_;
  std::map<std::string, MergedKey> keys_;
  std::map<std::int64_t, std::set<MergedKey*>> attached_;  // by lease; includes former keys
  std::set<std::int64_t> revoked_;
};

// The index up to which the pages may reflect the WAL.
std::uint64_t IndexOfPages(const Wal& wal, const mvcc::Contents& contents) {
  if (contents.consistent_index.value_or(0) > 0) return *contents.consistent_index;
  return wal.is_torn || wal.is_truncated ? wal.known_index + 1 : wal.known_index;
}

// The last intact run of the tree shows the outcome of every write up to its newest put, so these
// writes need no estimate.
WalMerger StartFromPages(const Wal& wal, const Remains& remains,
                         const std::vector<SurvivingRecord>& records, std::uint64_t page_index) {
  const auto is_in_last_run = [&](const SurvivingRecord& record) {
    return record.is_linked && !remains.intact_ranges.empty() &&
           record.revision >= remains.intact_ranges.rbegin()->first;
  };
  const bool has_newest = !records.empty() && is_in_last_run(records.back());
  std::uint64_t settled = has_newest ? wal.FindPut(records.back().digest, page_index) : 0;
  const bool is_whole = !remains.has_damaged_keys && std::ranges::all_of(records, is_in_last_run);
  // If the put was repeated, its last occurrence may have been on a lost page.
  if (!is_whole && settled != 0 && wal.FindPut(records.back().digest, settled - 1) != 0)
    settled = 0;
  // A skipped entry could have changed any key.
  const bool sees_later_writes = settled > page_index - wal.RunUpTo(page_index).size() &&
                                 !MayBeRejected(settled, remains.contents, wal);

  WalMerger merger(is_whole ? settled : 0);
  bool is_within_wal = false;
  for (const SurvivingRecord& record : records) {
    std::uint64_t index = wal.FindPut(record.digest, page_index);
    // A torn transaction leaves pages that are newer than the root.
    if (index == 0) index = wal.FindPut(record.digest, wal.known_index);
    is_within_wal = is_within_wal || index != 0;
    const bool may_be_corrupt = index == 0 && (is_within_wal || record.is_suspect);
    const bool is_certain = is_in_last_run(record) && !may_be_corrupt;
    merger.AddPageVersion(record, is_certain ? std::max(index, settled) : index,
                          is_certain && sees_later_writes && index <= settled);
  }
  return merger;
}

}  // namespace

Result<WalMerge> MergeWal(const Wal& wal, const Remains& remains,
                          std::vector<SurvivingRecord>& records, const std::stop_token& stop) {
  const mvcc::Contents& contents = remains.contents;
  const std::uint64_t page_index = records.empty() ? 0 : IndexOfPages(wal, contents);
  WalMerger merger = StartFromPages(wal, remains, records, page_index);

  // A page can hold a write from a hole in the WAL, which earlier entries must not overwrite.
  const std::uint64_t last_hole = page_index - wal.RunUpTo(page_index).size();
  std::uint64_t skipped = 0;
  std::uint64_t reached = page_index;
  for (const WalEntry& entry : wal.entries) {
    if (stop.stop_requested()) return Status(Code::kCancelled, "cancelled");
    if (entry.index > reached + 1) merger.SkipHole();
    reached = std::max(reached, entry.index);
    if (!entry.needs_etcd()) continue;
    bool is_applied = false;
    if (entry.index > last_hole && !MayBeRejected(entry.index, contents, wal)) {
      WARDEN_ASSIGN_OR_RETURN(const std::string request, wal.ReadRequest(entry));
      is_applied = merger.Apply(entry, ParseProposal(request));
    }
    if (!is_applied && entry.kind == EntryKind::kWrite) ++skipped;
  }
  WalMerge merge = merger.Finish(records);
  merge.skipped_writes = skipped;
  return merge;
}

}  // namespace warden::salvage
