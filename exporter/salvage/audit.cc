#include "exporter/salvage/audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <deque>
#include <map>

#include "exporter/bbolt/leaf_scan.h"
#include "exporter/mvcc/key_table.h"
#include "exporter/mvcc/leases.h"
#include "exporter/salvage/alignment.h"

namespace warden::salvage {
namespace {

// Bounds each list of records in memory.
constexpr std::size_t kListedRecordsMax = 1 << 20;

// If the write of an overflow page is lost, the value contains whatever page was there before.
bool HasStalePage(const mvcc::Entry& entry, std::size_t page_size) {
  const auto bytes = std::as_bytes(std::span(entry.raw));
  std::size_t at = page_size - entry.offset % page_size;
  for (; at + bbolt::kPageHeaderBytes <= bytes.size(); at += page_size) {
    const bbolt::PageId page = entry.leaf + (entry.offset + at) / page_size;
    if (bbolt::IsHeaderOf(page, bbolt::LoadPageHeader(&bytes[at]))) return true;
  }
  return false;
}

class Auditor {
 public:
  Auditor(const mvcc::KeySpace& keys, const Wal& wal)
      : keys_(keys),
        wal_(wal),
        index_(keys.contents().consistent_index.value_or(0)),
        run_(wal.RunUpTo(index_)),
        compaction_(keys.contents().compaction()),
        finished_(keys.contents().finished_compaction.value_or(mvcc::Revision()).main) {}

  Result<Audit> Run(const std::stop_token& stop) {
    const auto add = [this](const mvcc::Entry& entry) {
      CheckSequence(entry.record);
      if (!entry.record.is_tombstone && !entry.record.only_raises_revision()) AddPut(entry);
      return true;
    };
    WARDEN_RETURN_IF_ERROR(keys_.ForEach(add, stop));
    WARDEN_RETURN_IF_ERROR(CheckLastRecord());
    CheckCompaction();
    if (run_.empty()) return audit_;
    audit_.altered_revision = FindAlteredPut();
    WARDEN_RETURN_IF_ERROR(CheckLeases(stop));
    return audit_;
  }

 private:
  struct StoredPut {
    std::int64_t revision = 0;
    std::uint64_t digest = 0;
  };

  void Suspect(std::string clause) {
    if (audit_.suspicion.empty()) audit_.suspicion = std::move(clause);
  }

  void CheckSequence(const mvcc::Record& record) {
    const mvcc::Revision now = record.revision;
    if (!CanFollow(now, last_, compaction_.revision)) {
      Suspect(fmt::format("records are missing before revision {}", now.main));
    }
    if (now.main <= finished_ && !record.only_raises_revision() &&
        compacted_keys_.size() < kListedRecordsMax) {
      compacted_keys_.push_back(mvcc::HashOf(record.key));
    }
    last_ = now;
  }

  void AddPut(const mvcc::Entry& entry) {
    const mvcc::Record& record = entry.record;
    const std::uint64_t digest = DigestPut(record.key, record.value);
    const bool is_logged = wal_.FindPut(digest, index_) != 0;
    if (!is_logged && wal_.keys_without_value.contains(mvcc::HashOf(record.key))) return;

    ++(is_logged ? audit_.logged_puts : audit_.unlogged_puts);
    audit_.is_newest_put_logged = is_logged;
    if (audit_.logged_puts == 0 && audit_.unlogged_puts >= kConvincingPuts)
      audit_.predates_wal = true;
    if (!is_logged && HasZeroedSector(entry)) {
      Suspect(fmt::format("the value at revision {} contains a zeroed disk sector",
                          record.revision.main));
    }
    if (!is_logged && HasStalePage(entry, keys_.database().meta().page_size)) {
      Suspect(fmt::format("the value at revision {} contains a stale page", record.revision.main));
    }
    if (audit_.logged_puts > 0) puts_.push_back({record.revision.main, digest});
    if (puts_.size() > kListedRecordsMax) puts_.pop_front();
  }

  // The root of a tree has no parent page to be checked against, so a stale page there yields a
  // small, well-formed tree that ends early. An intact tree only ends before its compaction if that
  // removed the last tombstones and nothing was written since.
  Status CheckLastRecord() {
    if (last_.main >= compaction_.revision) return {};
    WARDEN_ASSIGN_OR_RETURN(const auto compacted_at, FindCompactionEntry(keys_.contents(), wal_));
    const bool is_logged = !run_.empty() && compacted_at >= run_.front().index;
    // FindContradiction checks the later puts, unless etcd may have rejected them.
    const bool is_unchecked = MayBeRejected(compacted_at, keys_.contents(), wal_) &&
                              std::ranges::any_of(wal_.puts, [&](const LoggedPut& put) {
                                return put.index > compacted_at && put.index <= index_;
                              });
    if (!compaction_.is_finished || !is_logged || is_unchecked) {
      Suspect(fmt::format("records are missing after revision {}", last_.main));
    }
    return {};
  }

  void CheckCompaction() {
    // A compaction keeps one record for each key.
    std::sort(compacted_keys_.begin(), compacted_keys_.end());
    if (std::ranges::adjacent_find(compacted_keys_) != compacted_keys_.end()) {
      Suspect("it contains records that a compaction had removed");
    }
  }

  // The revision at which the WAL starts is unknown, so this matches the puts from the newest one.
  std::int64_t FindAlteredPut() const {
    std::uint64_t matched_index = index_ + 1;
    std::int64_t matched_revision = 0;
    std::int64_t unmatched_revision = 0;
    std::uint64_t streak = 0;
    for (auto put = puts_.rbegin(); put != puts_.rend(); ++put) {
      const std::uint64_t limit = matched_index - (put->revision == matched_revision ? 0 : 1);
      const std::uint64_t index = wal_.FindPut(put->digest, limit);
      if (index >= run_.front().index) {
        matched_index = index;
        matched_revision = put->revision;
        if (++streak == kConvincingPuts && unmatched_revision != 0) return unmatched_revision;
      } else if (wal_.FindPut(put->digest, index_) == 0) {
        unmatched_revision = put->revision;
        streak = 0;
      }
    }
    return 0;
  }

  // With the wrong leases, etcd would accept or reject different puts than the member did.
  Status CheckLeases(const std::stop_token& stop) {
    const mvcc::Contents& contents = keys_.contents();
    std::map<std::int64_t, bool> should_exist;
    for (const LeaseEvent& event : wal_.lease_events) {
      if (event.index < run_.front().index || MayBeRejected(event.index, contents, wal_)) continue;
      if (event.index <= index_) should_exist[event.lease] = event.is_grant;
      // etcd 3.4, which stores no term, does not advance the index when only leases change.
      if (event.index > index_ && !contents.term) should_exist.erase(event.lease);
    }
    WARDEN_ASSIGN_OR_RETURN(const auto leases, mvcc::ReadLeases(keys_, stop));
    for (const auto& [lease, is_expected] : should_exist) {
      const auto id = static_cast<std::uint64_t>(lease);
      if (std::ranges::binary_search(leases, id, {}, &mvcc::Lease::id) != is_expected) {
        Suspect(fmt::format("it disagrees with the WAL about lease {:x}", id));
      }
    }
    return {};
  }

  const mvcc::KeySpace& keys_;
  const Wal& wal_;
  const std::uint64_t index_;
  const WalEntries run_;
  const mvcc::Compaction compaction_;
  const std::int64_t finished_;  // the revision of the last finished compaction
  Audit audit_;
  mvcc::Revision last_;
  std::deque<StoredPut> puts_;
  std::vector<std::uint64_t> compacted_keys_;
};

// Whether `keys` must have a record that survived the compactions of `holder`. Versions of etcd
// differ on a tombstone at the compacted revision itself.
bool MustKeep(const mvcc::KeySpace& keys, const mvcc::Revision& revision,
              const mvcc::KeySpace& holder) {
  const std::int64_t compacted = keys.contents().compaction().revision;
  const auto finished = holder.contents().finished_compaction.value_or(mvcc::Revision());
  return revision.main < compacted && compacted <= finished.main;
}

struct ReferenceRecord {
  mvcc::Revision revision;
  std::uint64_t digest = 0;
};

// Returns a bounded number of whole revisions that follow `after`.
Result<std::vector<ReferenceRecord>> ReadReferenceBatch(const mvcc::KeySpace& reference,
                                                        std::int64_t after,
                                                        const std::stop_token& stop) {
  std::vector<ReferenceRecord> batch;
  const auto add = [&](const mvcc::Entry& entry) {
    const mvcc::Revision revision = entry.record.revision;
    if (batch.size() >= kListedRecordsMax && revision.main != batch.back().revision.main)
      return false;
    if (revision.main > after) batch.push_back({revision, mvcc::HashOf(entry.raw)});
    return true;
  };
  WARDEN_RETURN_IF_ERROR(reference.ForEachFrom(after, add, stop));
  return batch;
}

}  // namespace

bool HasZeroedSector(const mvcc::Entry& entry) {
  static constexpr std::array<char, 512> kSector = {};
  constexpr std::size_t kIntegerBytes = 8;  // a value may well end in that many zeros
  const std::string_view zeros(kSector.data(), kSector.size());
  std::size_t at = zeros.size() - entry.offset % zeros.size();
  for (; at + kIntegerBytes < entry.raw.size(); at += zeros.size()) {
    if (entry.raw[at] == 0 && zeros.starts_with(entry.raw.substr(at, zeros.size()))) return true;
  }
  return false;
}

bool CanFollow(const mvcc::Revision& next, const mvcc::Revision& previous,
               std::int64_t compaction) {
  if (next.main <= compaction) return next > previous;
  if (next.main == previous.main) return next.sub - 1 == previous.sub;
  return next.main - 1 == std::max({previous.main, compaction, std::int64_t{1}}) && next.sub == 0;
}

Result<Audit> AuditRecords(const mvcc::KeySpace& keys, const Wal& wal,
                           const std::stop_token& stop) {
  return Auditor(keys, wal).Run(stop);
}

Result<std::int64_t> FindDisagreement(const mvcc::KeySpace& keys, const mvcc::KeySpace& reference,
                                      const std::stop_token& stop) {
  std::uint64_t equal = 0;
  std::uint64_t different = 0;
  std::int64_t disagreement = 0;
  for (std::int64_t done = 0;;) {
    WARDEN_ASSIGN_OR_RETURN(const auto batch, ReadReferenceBatch(reference, done, stop));
    if (batch.empty()) break;
    auto other = batch.begin();
    const auto compare = [&](const mvcc::Entry& entry) {
      const mvcc::Revision revision = entry.record.revision;
      for (; other != batch.end() && other->revision < revision; ++other) {
        if (MustKeep(keys, other->revision, reference)) disagreement = other->revision.main;
      }
      if (other == batch.end()) return false;
      if (other->revision != revision) {
        if (MustKeep(reference, revision, keys)) disagreement = revision.main;
        return true;
      }
      if (other->digest == mvcc::HashOf(entry.raw)) {
        ++equal;
      } else {
        ++different;
        disagreement = revision.main;
      }
      ++other;
      return true;
    };
    WARDEN_RETURN_IF_ERROR(keys.ForEachFrom(done + 1, compare, stop));
    done = batch.back().revision.main;
  }
  // Missing records say nothing about whether the copies are related.
  return equal > different ? disagreement : 0;
}

}  // namespace warden::salvage
