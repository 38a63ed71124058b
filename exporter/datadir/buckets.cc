#include "exporter/datadir/buckets.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <tuple>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/datadir/encode.h"
#include "exporter/datadir/wal.h"
#include "exporter/mvcc/contents.h"

namespace warden::datadir {
namespace {

constexpr std::string_view kMembersBucket = "members";
constexpr std::string_view kRemovedMembersBucket = "members_removed";
constexpr std::string_view kAlarmBucket = "alarm";
constexpr std::string_view kAuthBucket = "auth";

void Put(std::string_view bucket, std::string key, std::string value, BucketEdits& edits) {
  edits.puts.push_back({std::string(bucket), std::move(key), std::move(value)});
}

// Where the data stands in the log, and who votes; `term` and `confState` came with 3.5,
// `storageVersion` with 3.6. What a version does not know it would not keep up to date either, and
// a later upgrade would believe it.
void EditMeta(const NewCluster& cluster, Target target, BucketEdits& edits) {
  Put(mvcc::kMetaBucket, "consistent_index", BigEndian64(LastIndex(cluster)), edits);
  if (target >= Target::k35) {
    Put(mvcc::kMetaBucket, "term", BigEndian64(kFirstTerm), edits);
    Put(mvcc::kMetaBucket, "confState", ConfStateJson(cluster), edits);
  } else {
    edits.dropped_of_meta = {"term", "confState"};
  }
  if (target < Target::k36) edits.dropped_of_meta.push_back("storageVersion");
}

// A tool tells where the data stands, keeps who voted, and drops nothing.
void EditMetaAsTool(const NewCluster& cluster, Target tool, BucketEdits& edits) {
  Put(mvcc::kMetaBucket, "consistent_index", BigEndian64(LastIndex(cluster)), edits);
  if (tool < Target::k35) return;
  Put(mvcc::kMetaBucket, "term", BigEndian64(kFirstTerm), edits);
}

void EditMembers(const NewCluster& cluster, BucketEdits& edits) {
  edits.emptied = {kMembersBucket, kRemovedMembersBucket};
  for (const NewMember& member : cluster.members) {
    Put(kMembersBucket, FormatId(member.id), MemberJson(member), edits);
  }
}

// An empty record takes the revision, and a compaction that etcd finishes at its start removes the
// history before it.
Status Bump(const RevisionBump& bump, BucketEdits& edits) {
  if (bump.by < 1) return {Code::kInvalidArgument, "the revision must be raised by 1 or more"};
  if (bump.from < 1 || bump.by > std::numeric_limits<std::int64_t>::max() - bump.from) {
    return {Code::kInvalidArgument, "revision " + std::to_string(bump.from) +
                                        " cannot be raised by " + std::to_string(bump.by)};
  }
  const std::string revision = RevisionKey(bump.from + bump.by);
  Put(mvcc::kKeyBucket, revision, "", edits);
  Put(mvcc::kMetaBucket, "scheduledCompactRev", revision, edits);
  return {};
}

// A tombstone has a mark after its revision, and a record with only the key.
Status AddTombstones(const BucketOptions& options, BucketEdits& edits) {
  std::int64_t sub = 0;
  for (const std::string& key : options.deletion.keys) {
    Put(mvcc::kKeyBucket, RevisionKey(options.deletion.revision, sub++) + "t",
        MessageWriter().Bytes(1, key).bytes(), edits);
  }
  if (sub == 0 || !options.bump || options.bump->by > 1) return {};
  return {Code::kInvalidArgument,
          "the revision must be raised by 2 or more, because keys are left out"};
}

}  // namespace

const BucketEntry* BucketEdits::FindPut(std::string_view bucket, std::string_view key) const {
  using Place = std::pair<std::string_view, std::string_view>;
  const auto put = std::ranges::lower_bound(
      puts, Place(bucket, key), {},
      [](const BucketEntry& each) { return Place(each.bucket, each.key); });
  const bool is_found = put != puts.end() && put->bucket == bucket && put->key == key;
  return is_found ? &*put : nullptr;
}

void BucketEdits::Add(std::vector<BucketEntry> more_puts) {
  std::ranges::move(more_puts, std::back_inserter(puts));
  std::ranges::sort(puts, {}, [](const BucketEntry& put) { return std::tie(put.bucket, put.key); });
}

Fate BucketEdits::FateOf(std::string_view bucket, std::string_view key) const {
  // A dropped record can have the revision of a new tombstone, and does not count as kept.
  if (!first_dropped_record.empty() && bucket == mvcc::kKeyBucket && key >= first_dropped_record) {
    return Fate::kDrop;
  }
  if (FindPut(bucket, key) != nullptr) return Fate::kReplace;
  if (std::ranges::find(emptied, bucket) != emptied.end()) return Fate::kDrop;
  const bool is_dropped = bucket == mvcc::kMetaBucket &&
                          std::ranges::find(dropped_of_meta, key) != dropped_of_meta.end();
  return is_dropped ? Fate::kDrop : Fate::kKeep;
}

Result<BucketEdits> EditBuckets(const NewCluster& cluster, const BucketOptions& options) {
  BucketEdits edits;
  if (!options.tool || *options.tool >= Target::k35) EditMembers(cluster, edits);
  if (options.tool) {
    EditMetaAsTool(cluster, *options.tool, edits);
  } else {
    if (!options.keep_alarms) edits.emptied.push_back(kAlarmBucket);
    EditMeta(cluster, options.target, edits);
    if (!options.restore_record.empty()) {
      Put(mvcc::kClusterBucket, std::string(mvcc::kRestoreRecordPrefix) + FormatId(cluster.id),
          options.restore_record, edits);
    }
  }
  if (options.disable_auth) Put(kAuthBucket, "authEnabled", std::string(1, '\0'), edits);
  if (options.bump) WARDEN_RETURN_IF_ERROR(Bump(*options.bump, edits));
  WARDEN_RETURN_IF_ERROR(AddTombstones(options, edits));
  if (options.at_revision) edits.first_dropped_record = RevisionKey(*options.at_revision + 1);
  edits.Add({});
  return edits;
}

}  // namespace warden::datadir
