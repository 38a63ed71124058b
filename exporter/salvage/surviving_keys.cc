#include "exporter/salvage/surviving_keys.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "exporter/bbolt/leaf_scan.h"
#include "exporter/mvcc/key_table.h"
#include "exporter/salvage/proposal.h"

namespace warden::salvage {
namespace {

bool HasRunOfZeros(std::string_view bytes) {
  static const std::string zeroed_sector(512, '\0');
  return bytes.find(zeroed_sector) != std::string_view::npos;
}

// bbolt copies a leaf whenever it changes, so one record can survive on several pages.
void KeepBetterRecord(const SurvivingRecord& found, SurvivingRecord& kept) {
  if (found.revision != kept.revision) {
    if (found.revision > kept.revision) kept = found;
    return;
  }
  const bool is_linked = found.is_linked || kept.is_linked;
  const bool is_better = found.is_suspect == kept.is_suspect ? found.is_linked : kept.is_suspect;
  if (is_better) kept = found;
  kept.is_linked = is_linked;
}

class KeyCollector {
 public:
  explicit KeyCollector(const Remains& remains)
      : remains_(remains),
        compacted_(std::max<std::int64_t>(remains.contents.compaction().revision, 1)) {}

  void AddLeaf(const bbolt::Node& leaf, bbolt::PageId page) {
    for (std::uint32_t i = 0; i < leaf.count(); ++i) {
      const bbolt::Element entry = leaf[i];
      mvcc::Record record;
      // This skips the leaves of other buckets too.
      if (entry.flags != 0 || !mvcc::ParseRecord(entry.key, entry.value, record).ok()) continue;
      if (record.revision.main > compacted_) revisions_.push_back(record.revision.main);
      if (record.only_raises_revision()) continue;

      const std::size_t size = bbolt::kElementBytes + entry.key.size() + entry.value.size();
      const SurvivingRecord found{.revision = record.revision,
                                  .key = std::string(record.key),
                                  .digest = DigestPut(record.key, record.value),
                                  .lease = record.lease,
                                  .page = page,
                                  .element = i,
                                  .size_bytes = static_cast<std::uint32_t>(size),
                                  .is_tombstone = record.is_tombstone,
                                  .is_linked = remains_.is_linked[page],
                                  .is_suspect = HasRunOfZeros(entry.value)};
      const mvcc::Fingerprint key = mvcc::FingerprintOf(record.key);
      KeepBetterRecord(found, newest_[{key.place, key.check}]);
    }
  }

  SurvivingKeys Finish() {
    std::ranges::sort(revisions_);
    revisions_.erase(std::unique(revisions_.begin(), revisions_.end()), revisions_.end());

    SurvivingKeys keys{.records = LiveRecords()};
    for (const SurvivingRecord& record : keys.records) keys.size_bytes += record.size_bytes;
    keys.revision = revisions_.empty() ? compacted_ : revisions_.back();
    const auto expected = static_cast<std::uint64_t>(keys.revision - compacted_);
    keys.missing_revisions = expected - revisions_.size();
    return keys;
  }

 private:
  std::vector<SurvivingRecord> LiveRecords() const {
    std::vector<SurvivingRecord> records;
    for (const auto& [key, record] : newest_) {
      // A compaction removes a deleted key's tombstone as well, so its last value on a free page
      // would otherwise bring the key back.
      const bool is_compacted = !record.is_linked && remains_.WasCompacted(record.revision);
      if (!record.is_tombstone && !is_compacted) records.push_back(record);
    }

    // A damaged key name can give one revision two keys. Keep the more trustworthy record.
    std::ranges::sort(records, {}, [](const SurvivingRecord& record) {
      return std::tuple(record.revision, record.is_suspect, !record.is_linked, record.page);
    });
    const auto same_revision = [](const SurvivingRecord& left, const SurvivingRecord& right) {
      return left.revision == right.revision;
    };
    records.erase(std::unique(records.begin(), records.end(), same_revision), records.end());
    return records;
  }

  const Remains& remains_;
  const std::int64_t compacted_;
  std::vector<std::int64_t> revisions_;                                        // after `compacted_`
  std::map<std::pair<std::uint64_t, std::uint64_t>, SurvivingRecord> newest_;  // by fingerprint
};

}  // namespace

bbolt::Node FindKeyLeaf(const bbolt::Node& leaf) {
  for (std::uint32_t i = 0; i < leaf.count(); ++i) {
    const bbolt::Element entry = leaf[i];
    if (entry.flags != bbolt::Element::kBucket || entry.key != mvcc::kKeyBucket) continue;
    if (entry.value.size() <= bbolt::kBucketHeaderBytes) break;  // it has pages of its own
    const auto keys = bbolt::Node::ParseInline(entry.value.substr(bbolt::kBucketHeaderBytes));
    if (keys.ok()) return *keys;
  }
  return leaf;
}

Result<SurvivingKeys> FindSurvivingKeys(const bbolt::Database& database, const Remains& remains,
                                        const Env& env) {
  KeyCollector collector(remains);
  const auto visit = [&](const bbolt::Node& leaf, bbolt::PageId page) {
    collector.AddLeaf(FindKeyLeaf(leaf), page);
  };
  WARDEN_RETURN_IF_ERROR(
      bbolt::ScanLeaves(database, visit, env.stop, env.progress.Measure("collecting keys")));
  return collector.Finish();
}

}  // namespace warden::salvage
