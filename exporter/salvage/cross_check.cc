#include "exporter/salvage/cross_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "exporter/bbolt/leaf_scan.h"
#include "exporter/mvcc/key_table.h"
#include "exporter/salvage/alignment.h"

namespace warden::salvage {
namespace {

Status ScanLeafRecords(const bbolt::Database& database,
                       const std::function<void(const std::vector<mvcc::Record>&)>& visit,
                       const Env& env) {
  const auto parse = [&](const bbolt::Node& leaf, bbolt::PageId /*page*/) {
    std::vector<mvcc::Record> records;
    for (std::uint32_t i = 0; i < leaf.count(); ++i) {
      mvcc::Record record;
      const bool is_valid = mvcc::ParseRecord(leaf[i].key, leaf[i].value, record).ok();
      if (is_valid && !record.only_raises_revision()) records.push_back(record);
    }
    visit(records);
  };
  return bbolt::ScanLeaves(database, parse, env.stop, env.progress.Measure("comparing pages"));
}

struct KeyEvidence {
  // From the key's newest record in the base.
  bool is_in_base = false;
  KeyCounters counters = {};
  std::uint64_t digest = 0;
  std::uint64_t put_index = 0;  // the last entry that can have written it; 0 if before the WAL

  std::int64_t earlier_revision = 0;  // of a put on a leaf before the base's first one
  std::uint64_t required_by = 0;      // an entry since which the key must exist
  bool may_be_deleted = false;
  bool may_expire = false;

  bool is_live() const { return counters.version > 0; }
  bool IsUnchangedSince(std::uint64_t index) const { return is_live() && put_index < index; }
};

class LiveKeyCheck {
 public:
  LiveKeyCheck(const mvcc::KeySpace& base, const Wal& wal)
      : base_(base), wal_(wal), index_(base.contents().consistent_index.value_or(0)) {}

  Status Run(const bbolt::Database& damaged, const Env& env) {
    WARDEN_ASSIGN_OR_RETURN(live_since_, FindLeaseGrants(base_, wal_, env.stop));
    const auto add_record = [this](const mvcc::Entry& entry) {
      AddBaseRecord(entry.record);
      return true;
    };
    WARDEN_RETURN_IF_ERROR(base_.ForEach(add_record, env.stop));
    const auto add_leaf = [this](const std::vector<mvcc::Record>& records) { AddLeaf(records); };
    WARDEN_RETURN_IF_ERROR(ScanLeafRecords(damaged, add_leaf, env));
    for (const WalEntry& entry : wal_.RunUpTo(index_)) {
      if (env.stop.stop_requested()) return {Code::kCancelled, "cancelled"};
      if (entry.kind != EntryKind::kWrite) continue;
      WARDEN_ASSIGN_OR_RETURN(const std::string request, wal_.ReadRequest(entry));
      AddWrite(ParseProposal(request), entry.index);
    }
    for (const auto& [name, key] : keys_) CheckKey(key);
    return verdict_;
  }

 private:
  void Fail(const std::string& clause) {
    if (verdict_.ok()) verdict_ = {Code::kDataLoss, clause};
  }

  // Whether there is no lease, or it existed from this entry up to the base.
  bool LeaseLasts(std::int64_t lease, std::uint64_t index) const {
    const auto grant = live_since_.find(lease);
    return lease == 0 || (grant != live_since_.end() && grant->second < index);
  }

  bool HasEnded(std::int64_t lease) const { return lease != 0 && !live_since_.contains(lease); }

  void AddBaseRecord(const mvcc::Record& record) {
    if (first_.main == 0) first_ = record.revision;
    if (record.only_raises_revision()) return;
    const std::uint64_t digest = DigestPut(record.key, record.value);
    const bool is_traceable = !wal_.keys_without_value.contains(mvcc::HashOf(record.key));
    keys_[std::string(record.key)] = {
        .is_in_base = true,
        .counters = KeyCounters::Of(record),
        .digest = digest,
        .put_index = is_traceable ? wal_.FindPut(digest, index_) : index_};
  }

  void AddLeaf(const std::vector<mvcc::Record>& records) {
    for (const mvcc::Record& record : records) {
      // A subtree looks like a whole tree, except that leaves with earlier revisions exist.
      if (records.back().revision < first_) {
        KeyEvidence& key = keys_[std::string(record.key)];
        key.earlier_revision = record.revision.main;
        if (record.is_tombstone || HasEnded(record.lease)) key.may_be_deleted = true;
      }
      const auto found = keys_.find(record.key);
      if (found == keys_.end() || record.is_tombstone) continue;
      const KeyEvidence& key = found->second;
      if (key.put_index == 0 && key.counters.mod_revision == record.revision.main &&
          key.digest != DigestPut(record.key, record.value)) {
        Fail(fmt::format("two pages have different values at revision {}", record.revision.main));
      }
    }
  }

  // Whether the conditions held, assuming that the base is correct. A false positive is safe,
  // because it can only reject the base.
  bool HasSucceeded(const Proposal& proposal, std::uint64_t index) const {
    const bool only_deletes = std::ranges::none_of(proposal.operations, &Operation::is_put);
    return std::ranges::all_of(proposal.conditions, [&](const Condition& condition) {
      const auto key = keys_.find(condition.key);
      if (key == keys_.end()) return only_deletes && condition.value == 0;
      return key->second.IsUnchangedSince(index) && key->second.counters.Meets(condition);
    });
  }

  void AddWrite(const Proposal& proposal, std::uint64_t index) {
    const auto is_valid = [&](const Operation& each) { return LeaseLasts(each.lease, index); };
    const bool is_accepted = proposal.is_predictable &&
                             !MayBeRejected(index, base_.contents(), wal_) &&
                             std::ranges::all_of(proposal.operations, is_valid);
    const bool has_succeeded = is_accepted && HasSucceeded(proposal, index);
    for (const Operation& operation : proposal.operations) {
      const bool has_run = has_succeeded && operation.on_success;
      if (operation.is_put) {
        KeyEvidence& key = keys_[std::string(operation.key)];
        // After "create if absent", the key exists whatever the outcome was.
        const bool creates = is_accepted && operation.on_success &&
                             std::ranges::all_of(proposal.conditions, [&](const Condition& each) {
                               return each.key == operation.key && each.value == 0;
                             });
        if (has_run || creates) key.required_by = index;
        if (!is_valid(operation)) key.may_expire = true;
      }
      auto key = keys_.lower_bound(operation.key);
      for (; key != keys_.end() && operation.Covers(key->first); ++key) {
        if (has_run && key->second.IsUnchangedSince(index))
          Fail(fmt::format("it lacks the change in WAL entry {}", index));
        if (operation.is_put) continue;
        key->second.may_be_deleted = true;
        key->second.required_by = 0;
      }
    }
  }

  void CheckKey(const KeyEvidence& key) {
    if (HasEnded(key.counters.lease))
      Fail(fmt::format("the lease of revision {} is missing", key.counters.mod_revision));
    if (key.is_live() || key.may_expire) return;
    if (key.required_by != 0)
      Fail(fmt::format("it lacks the key in WAL entry {}", key.required_by));
    if (key.earlier_revision != 0 && !key.is_in_base && !key.may_be_deleted)
      Fail(fmt::format("it lacks the key at revision {}", key.earlier_revision));
  }

  const mvcc::KeySpace& base_;
  const Wal& wal_;
  const std::uint64_t index_;
  std::map<std::int64_t, std::uint64_t> live_since_;
  std::map<std::string, KeyEvidence, std::less<>> keys_;
  mvcc::Revision first_;
  Status verdict_;
};

}  // namespace

Status CheckLiveKeys(const mvcc::KeySpace& base, const bbolt::Database& damaged, const Wal& wal,
                     const Env& env) {
  return LiveKeyCheck(base, wal).Run(damaged, env);
}

Status CheckReplayedRecords(const mvcc::KeySpace& result, std::int64_t base_revision,
                            std::int64_t required_revision, const bbolt::Database& damaged,
                            const Env& env) {
  // Values are left out, because they may be what is damaged.
  const auto identify = [](const mvcc::Record& record) {
    return mvcc::HashOf(record.key) + static_cast<std::uint64_t>(record.version);
  };
  const std::int64_t start = std::max(base_revision, result.contents().compaction().revision);
  std::int64_t reached = start;
  std::map<mvcc::Revision, std::uint64_t> replayed;
  const auto add = [&](const mvcc::Entry& entry) {
    reached = entry.record.revision.main;
    replayed.emplace(entry.record.revision, identify(entry.record));
    return true;
  };
  WARDEN_RETURN_IF_ERROR(result.ForEachFrom(start, add, env.stop));
  if (reached < required_revision) {
    return {Code::kDataLoss,
            fmt::format("the WAL only leads to revision {}, but the database had reached {}",
                        reached, required_revision)};
  }

  std::int64_t different = 0;
  const auto compare = [&](const std::vector<mvcc::Record>& records) {
    for (const mvcc::Record& record : records) {
      if (record.revision.main <= start || record.revision.main > reached) continue;
      if (replayed[record.revision] != identify(record)) different = record.revision.main;
    }
  };
  WARDEN_RETURN_IF_ERROR(ScanLeafRecords(damaged, compare, env));
  if (different == 0) return {};
  return {Code::kDataLoss,
          fmt::format("the replay differs from the database at revision {}", different)};
}

}  // namespace warden::salvage
