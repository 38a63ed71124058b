#include "exporter/salvage/remains.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "exporter/bbolt/leaf_scan.h"
#include "exporter/bbolt/tree.h"
#include "exporter/salvage/audit.h"

namespace warden::salvage {
namespace {

// A root page is recognized by its `meta` bucket.
std::optional<RootPage> ParseRootPage(const bbolt::Node& leaf, bbolt::PageId page) {
  for (std::uint32_t i = 0; i < leaf.count(); ++i) {
    const bbolt::Element entry = leaf[i];
    if (entry.flags != bbolt::Element::kBucket || entry.key != mvcc::kMetaBucket) continue;
    if (entry.value.size() < bbolt::kBucketHeaderBytes) continue;
    const auto meta = bbolt::Node::ParseInline(entry.value.substr(bbolt::kBucketHeaderBytes));
    mvcc::Contents contents;
    const bool is_read = meta.ok() && mvcc::ReadLeaf(mvcc::kMetaBucket, *meta, contents).ok();
    return RootPage{page, is_read ? contents.consistent_index : std::nullopt};
  }
  return std::nullopt;
}

class RemainsReader {
 public:
  RemainsReader(const bbolt::Database& database, const std::stop_token& stop)
      : seen_(database.meta().page_count),
        walker_({.database = database, .findings = findings_, .seen = seen_, .stop = stop}) {
    remains_.is_linked.resize(database.meta().page_count);
    remains_.root_page = database.meta().root;
  }

  Result<Remains> Read(bool reads_keys) {
    const std::vector<bbolt::Bucket> buckets = walker_.ReadBuckets();
    remains_.has_all_small_buckets = findings_.count() == 0;
    for (const bbolt::Bucket& bucket : buckets) {
      if (bucket.name != mvcc::kKeyBucket) ReadSmallBucket(bucket);
    }
    for (const std::string_view name : mvcc::RequiredBuckets()) {
      if (name != mvcc::kKeyBucket && !remains_.buckets.contains(name))
        remains_.has_all_small_buckets = false;
    }
    // The keys come last, because the walker gives up after too many damaged pages.
    const auto keys = std::ranges::find(buckets, mvcc::kKeyBucket, &bbolt::Bucket::name);
    if (keys != buckets.end()) remains_.key_root = keys->root;
    const std::size_t findings_before = findings_.count();
    if (keys != buckets.end() && reads_keys) MarkLinkedLeaves(*keys);
    if (findings_.count() > findings_before) remains_.has_damaged_keys = true;
    WARDEN_RETURN_IF_ERROR(findings_.read_failure());
    return std::move(remains_);
  }

 private:
  void ReadSmallBucket(const bbolt::Bucket& bucket) {
    const std::size_t findings_before = findings_.count();
    mvcc::Contents contents = remains_.contents;
    Remains::Entries entries;
    bool is_valid = false;
    walker_.Walk(bucket, [&](const bbolt::Node& leaf, bbolt::PageId /*page*/) {
      is_valid = mvcc::ReadLeaf(bucket.name, leaf, contents).ok();
      if (!is_valid) return false;
      for (std::uint32_t i = 0; i < leaf.count(); ++i) entries.emplace(leaf[i].key, leaf[i].value);
      return true;
    });
    // Leases are independent of each other, so some are better than none.
    const bool has_leases = bucket.name == mvcc::kLeaseBucket && !entries.empty();
    const bool is_complete = is_valid && findings_.count() == findings_before;
    if (!is_complete) remains_.has_all_small_buckets = false;
    if (!is_complete && !has_leases) return;
    remains_.buckets[bucket.name] = std::move(entries);
    remains_.contents = std::move(contents);
  }

  // A run never extends beyond its own records, not even at either end of the bucket. After a lost
  // write, the bucket's root can be any old subtree, which looks like a complete tree.
  void MarkLinkedLeaves(const bbolt::Bucket& bucket) {
    std::optional<mvcc::Revision> run_start;
    mvcc::Revision previous;
    std::size_t findings_before = findings_.count();
    walker_.Walk(bucket, [&](const bbolt::Node& leaf, bbolt::PageId page) {
      if (findings_.count() > findings_before) run_start.reset();
      findings_before = findings_.count();
      remains_.is_linked[page] = true;

      for (std::uint32_t i = 0; i < leaf.count(); ++i) {
        mvcc::Record record;
        if (!mvcc::ParseRecord(leaf[i].key, leaf[i].value, record).ok()) {
          remains_.has_damaged_keys = true;
          run_start.reset();
          continue;
        }
        if (!CanFollow(record.revision, previous, remains_.contents.compaction().revision)) {
          remains_.has_damaged_keys = true;
          run_start.reset();
        }
        previous = record.revision;
        if (!run_start) run_start = record.revision;
        remains_.intact_ranges[*run_start] = record.revision;
      }
      return true;
    });
  }

  bbolt::Findings findings_;
  bbolt::PageSet seen_;
  bbolt::TreeWalker walker_;
  Remains remains_;
};

}  // namespace

bool Remains::WasCompacted(const mvcc::Revision& revision) const {
  if (revision.main > contents.compaction().revision) return false;
  const auto next_range = intact_ranges.upper_bound(revision);
  return next_range != intact_ranges.begin() && revision <= std::prev(next_range)->second;
}

Result<std::vector<RootPage>> FindRootPages(const bbolt::Database& database, const Env& env) {
  std::vector<RootPage> roots;
  const auto visit = [&](const bbolt::Node& leaf, bbolt::PageId page) {
    if (const auto root = ParseRootPage(leaf, page)) roots.push_back(*root);
  };
  WARDEN_RETURN_IF_ERROR(
      bbolt::ScanLeaves(database, visit, env.stop, env.progress.Measure("scanning pages")));
  std::ranges::stable_sort(roots, std::greater<>(), &RootPage::index);
  return roots;
}

Result<Remains> ReadSmallBuckets(const bbolt::Database& database, const std::stop_token& stop) {
  Result<Remains> remains = RemainsReader(database, stop).Read(/*reads_keys=*/false);
  if (stop.stop_requested()) return Status(Code::kCancelled, "cancelled");
  return remains;
}

Result<Remains> ReadRemains(const ReadableFile& file, const bbolt::Database& database,
                            const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(Remains remains,
                          RemainsReader(database, env.stop).Read(/*reads_keys=*/true));
  WARDEN_ASSIGN_OR_RETURN(const auto roots, FindRootPages(database, env));
  if (!roots.empty() && roots.front().index > remains.contents.consistent_index) {
    const auto rerooted = bbolt::Database::AtRoot(file, database.size_bytes(),
                                                  database.meta().page_size, roots.front().page);
    WARDEN_ASSIGN_OR_RETURN(remains, RemainsReader(rerooted, env.stop).Read(/*reads_keys=*/true));
  }
  if (env.stop.stop_requested()) return Status(Code::kCancelled, "cancelled");
  return remains;
}

}  // namespace warden::salvage
