#include "exporter/salvage/partial.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <utility>

#include "exporter/bbolt/leaf_scan.h"
#include "exporter/bbolt/writer.h"
#include "exporter/datadir/edits.h"
#include "exporter/datadir/encode.h"
#include "exporter/kubernetes/resource.h"
#include "exporter/machine/preflight.h"
#include "exporter/salvage/output.h"
#include "exporter/salvage/surviving_keys.h"
#include "exporter/salvage/wal_merge.h"

namespace warden::salvage {
namespace {

constexpr std::size_t kSuspectKeysListed = 10;
constexpr std::uint32_t kPartialPageBytes = 4096;

// All empty if the database is missing or has no recognizable page.
struct ScannedPages {
  std::unique_ptr<ReadableFile> file;
  std::optional<bbolt::Database> database;
  Remains remains;
  SurvivingKeys keys;
};

Result<ScannedPages> ScanPages(const Files::Path& path, const Env& env) {
  ScannedPages pages;
  WARDEN_ASSIGN_OR_RETURN(auto file, IfPresent(env.files.Open(path)));
  if (!file) return pages;
  pages.file = *std::move(file);
  const Result<bbolt::Database> database = bbolt::OpenDamaged(*pages.file, env.stop);
  if (database.status().code() == Code::kDataLoss) return pages;
  WARDEN_RETURN_IF_ERROR(database.status());

  pages.database = *database;
  WARDEN_ASSIGN_OR_RETURN(pages.remains, ReadRemains(*pages.file, *database, env));
  WARDEN_ASSIGN_OR_RETURN(pages.keys, FindSurvivingKeys(*database, pages.remains, env));
  return pages;
}

class PartialWriter {
 public:
  PartialWriter(ScannedPages& pages, const Wal& wal, const WalMerge& merge, const Env& env)
      : database_(pages.database),
        remains_(pages.remains),
        keys_(pages.keys),
        wal_(wal),
        merge_(merge),
        env_(env) {
    // The WAL does not record revisions, so all its values share a new one.
    report_.revision = std::max<std::int64_t>(keys_.revision, 1);
    const bool can_raise = report_.revision < std::numeric_limits<std::int64_t>::max();
    if (!merge.puts.empty() && can_raise) ++report_.revision;
    report_.wal_keys = merge.puts.size();
    report_.wal_deletions = merge.deleted_keys;
    report_.skipped_writes = merge.skipped_writes;
    if (remains_.buckets.contains(mvcc::kMetaBucket)) {
      report_.missing_revisions = keys_.missing_revisions;
    }
    ReplaceLostBuckets();
    EditMetaBucket();
  }

  Status Write(WritableFile& file) {
    bbolt::Writer writer(file, kPartialPageBytes);
    writer.LabelAsPartial();
    // `key` sorts before `lease`, so the leases that the keys need are still written.
    for (const auto& [name, entries] : remains_.buckets) {
      WARDEN_RETURN_IF_ERROR(writer.BeginBucket(name, 0));
      if (name == mvcc::kKeyBucket) {
        WARDEN_RETURN_IF_ERROR(WritePageKeys(writer));
        WARDEN_RETURN_IF_ERROR(WriteWalKeys(writer));
      }
      for (const auto& [key, value] : entries) WARDEN_RETURN_IF_ERROR(writer.Add(key, value));
      WARDEN_RETURN_IF_ERROR(writer.EndBucket());
    }
    return writer.Finish().status();
  }

  PartialReport Summarize() const {
    PartialReport report = report_;
    for (const auto& [name, resource] : resources_) {
      report.keys += resource.keys;
      report.unlinked_keys += resource.unlinked_keys;
      report.resources.push_back(resource);
    }
    return report;
  }

 private:
  void ReplaceLostBuckets() {
    // Authentication without its users or roles would lock everyone out.
    constexpr std::array kAuthBuckets = {"auth", "authRoles", "authUsers"};
    const auto survives = [&](const char* name) { return remains_.buckets.contains(name); };
    if (!std::ranges::all_of(kAuthBuckets, survives)) {
      for (const char* name : kAuthBuckets) remains_.buckets.erase(name);
    }
    for (const std::string_view name : mvcc::RequiredBuckets()) {
      const bool is_new = remains_.buckets.try_emplace(std::string(name)).second;
      if (is_new && name != mvcc::kKeyBucket) report_.lost_buckets.emplace_back(name);
    }
  }

  void EditMetaBucket() {
    Remains::Entries& meta = remains_.buckets[std::string(mvcc::kMetaBucket)];
    // The history has holes, so only one version of each key is kept, as after a compaction.
    meta["scheduledCompactRev"] = datadir::RevisionKey(report_.revision);
    meta["finishedCompactRev"] = datadir::RevisionKey(report_.revision);
    // No raft index corresponds to this state. A restore sets a new one.
    meta["consistent_index"] = datadir::BigEndian64(0);
  }

  Status WritePageKeys(bbolt::Writer& writer) {
    if (!database_) return {};
    const ByteProgress progress = env_.progress.Measure("writing keys");
    std::uint64_t bytes_done = 0;
    bbolt::NodeReader reader(*database_);
    for (const SurvivingRecord& place : keys_.records) {
      if (env_.stop.stop_requested()) return {Code::kCancelled, "cancelled"};
      WARDEN_ASSIGN_OR_RETURN(const auto run, reader.Read(place.page, {}));
      WARDEN_ASSIGN_OR_RETURN(const auto page, bbolt::Node::Parse(run.bytes, place.page));
      const bbolt::Node leaf = FindKeyLeaf(page);
      if (place.element >= leaf.count()) {
        return {Code::kAborted, "the database changed while it was read", "stop etcd"};
      }
      const bbolt::Element entry = leaf[place.element];
      mvcc::Record record;
      WARDEN_RETURN_IF_ERROR(mvcc::ParseRecord(entry.key, entry.value, record));
      WARDEN_RETURN_IF_ERROR(writer.Add(entry.key, entry.value));

      CountPageKey(record.key, place);
      if (record.lease != 0) EnsureLease(static_cast<std::uint64_t>(record.lease));
      bytes_done += place.size_bytes;
      if (progress) progress(bytes_done, keys_.size_bytes);
    }
    return {};
  }

  Status WriteWalKeys(bbolt::Writer& writer) {
    const auto revision = static_cast<std::uint64_t>(report_.revision);
    std::int64_t sub = 0;
    for (const WalPut& place : merge_.puts) {
      if (env_.stop.stop_requested()) return {Code::kCancelled, "cancelled"};
      WARDEN_ASSIGN_OR_RETURN(const std::string request, wal_.ReadRequest(place.entry));
      const Operation put = ParseProposal(request).operations[place.operation];
      const auto lease = static_cast<std::uint64_t>(put.lease);

      // An mvccpb.KeyValue for the first version of a key.
      datadir::MessageWriter record;
      record.Bytes(1, put.key).Varint(2, revision).Varint(3, revision).Varint(4, 1);
      if (!put.value.empty()) record.Bytes(5, put.value);
      if (lease != 0) {
        record.Varint(6, lease);
        EnsureLease(lease);
      }
      WARDEN_RETURN_IF_ERROR(
          writer.Add(datadir::RevisionKey(report_.revision, sub), record.bytes()));
      ++sub;
      ++CountKey(put.key).wal_keys;
    }
    return {};
  }

  PartialResource& CountKey(std::string_view key) {
    const std::string name = kubernetes::PublicNameOf(key, {});
    PartialResource& resource = resources_[name];
    resource.name = mvcc::PrintableKey(name);
    ++resource.keys;
    return resource;
  }

  void CountPageKey(std::string_view key, const SurvivingRecord& place) {
    PartialResource& resource = CountKey(key);
    if (!place.is_linked) ++resource.unlinked_keys;

    if (!place.is_suspect) return;
    ++report_.suspect_values;
    if (report_.suspect_keys.size() < kSuspectKeysListed) {
      report_.suspect_keys.push_back(mvcc::PrintableKey(key));
    }
  }

  // etcd can crash on a key whose lease does not exist; see datadir/edits.h.
  void EnsureLease(std::uint64_t id) {
    const datadir::BucketEntry lease = datadir::LeaseRecord(id);
    const bool is_new = remains_.buckets[lease.bucket].try_emplace(lease.key, lease.value).second;
    if (is_new) ++report_.missing_leases;
  }

  const std::optional<bbolt::Database>& database_;
  Remains& remains_;
  const SurvivingKeys& keys_;
  const Wal& wal_;
  const WalMerge& merge_;
  const Env& env_;
  PartialReport report_;
  std::map<std::string, PartialResource> resources_;
};

Status NoReadableKeys(const Files::Path& database) {
  return {Code::kDataLoss, fmt::format("{} and the WAL have no readable keys", database.string()),
          "restore a backup, or salvage another member's data directory", kNoReadableKeys};
}

}  // namespace

Result<PartialReport> RebuildPartial(const Files::Path& database, const Files::Path& wal_dir,
                                     const Files::Path& output, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(ScannedPages pages, ScanPages(database, env));
  WARDEN_ASSIGN_OR_RETURN(const Wal wal, ReadWal(wal_dir, env));
  WARDEN_ASSIGN_OR_RETURN(const WalMerge merge,
                          MergeWal(wal, pages.remains, pages.keys.records, env.stop));
  if (pages.keys.records.empty() && merge.puts.empty()) return NoReadableKeys(database);

  constexpr std::uint64_t kRecordOverheadBytes = 64;
  std::uint64_t bytes = pages.keys.size_bytes;
  for (const WalPut& put : merge.puts) bytes += put.size_bytes + kRecordOverheadBytes;
  // Pages are at least half full. The rest is for the small buckets.
  const std::uint64_t needed = 2 * bytes + (1ULL << 20);
  WARDEN_RETURN_IF_ERROR(machine::CheckRoom(env.files, output.parent_path(), needed).status());

  PartialWriter writer(pages, wal, merge, env);
  const auto fill = [&](WritableFile& snapshot) { return writer.Write(snapshot); };
  WARDEN_RETURN_IF_ERROR(WriteSnapshot(output, fill, env).status());
  return writer.Summarize();
}

}  // namespace warden::salvage
