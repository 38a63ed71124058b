// What is left of a damaged database's tree: the small buckets, and the parts of the `key` bucket
// that can still be reached.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/bbolt/database.h"
#include "exporter/mvcc/contents.h"

namespace warden::salvage {

struct Remains {
  using Entries = std::map<std::string, std::string>;

  // The buckets that could be read completely, except for `key`. Only `lease` can be incomplete.
  std::map<std::string, Entries, std::less<>> buckets;
  mvcc::Contents contents;
  bool has_all_small_buckets = false;  // and they are complete
  bbolt::PageId root_page = 0;
  bbolt::PageId key_root = 0;  // 0 if the `key` bucket is inline or lost

  bool has_damaged_keys = false;
  // By page ID: whether it is a reachable leaf of the `key` bucket.
  std::vector<bool> is_linked;
  // The first and last revision of each run of such leaves that has no damage in it.
  std::map<mvcc::Revision, mvcc::Revision> intact_ranges;

  // Whether a record from an unlinked page is known to have been removed by a compaction.
  bool WasCompacted(const mvcc::Revision& revision) const;
};

struct RootPage {
  bbolt::PageId page = 0;
  std::optional<std::uint64_t> index;  // known if the `meta` bucket is inline, as etcd writes it
};

// Every transaction writes a new root page, so free pages usually hold a few recent ones. Returns
// the newest first.
Result<std::vector<RootPage>> FindRootPages(const bbolt::Database& database, const Env& env);

// Reads all buckets but `key` under the root of `database`.
Result<Remains> ReadSmallBuckets(const bbolt::Database& database, const std::stop_token& stop);

// Follows the newest root page that survives. Without one, the result is empty. `database` is
// `file` as opened by bbolt::OpenDamaged. Fails as ReadableFile, or with kCancelled.
Result<Remains> ReadRemains(const ReadableFile& file, const bbolt::Database& database,
                            const Env& env);

}  // namespace warden::salvage
