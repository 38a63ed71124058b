#include "exporter/health/backup_sample.h"
#include "exporter/archive/history.h"

#include <algorithm>
#include <deque>
#include <string>

namespace warden::health {
namespace {

constexpr std::size_t kSampledOfEachKind = 50;

etcd::KeyEntry ToEntry(const mvcc::Record& record) {
  return {.key = std::string(record.key),
          .value = std::string(record.value),
          .create_revision = record.create_revision,
          .mod_revision = record.revision.main,
          .version = record.version,
          .lease = record.lease};
}

}  // namespace

bool HasWritesAfter(std::int64_t revision, const mvcc::KeySpace& backup, etcd::Reads& reads,
                    const config::Endpoint& endpoint, const Deadline& deadline) {
  // Keys that were written again are often written once more, so new keys have their own sample.
  std::deque<etcd::KeyEntry> created;
  std::deque<etcd::KeyEntry> changed;
  const auto sample = [&](const mvcc::Entry& entry) {
    const mvcc::Record& record = entry.record;
    if (record.is_tombstone || record.only_raises_revision()) return true;
    std::deque<etcd::KeyEntry>& kind = record.version == 1 ? created : changed;
    if (kind.size() == kSampledOfEachKind) kind.pop_front();
    kind.push_back(ToEntry(record));
    return true;
  };
  if (!backup.ForEachFrom(revision + 1, sample, deadline.stop).ok()) return false;
  created.insert(created.end(), changed.begin(), changed.end());
  bool has_one = false;
  for (const etcd::KeyEntry& written : created) {
    const auto read = reads.ReadKey(endpoint, written.key, {}, deadline);
    if (!read.value) return false;
    if (!*read.value) continue;  // it may have been deleted later
    const etcd::KeyEntry& present = **read.value;
    if (present.mod_revision <= written.mod_revision && present != written) return false;
    has_one = has_one || present == written;
  }
  return has_one;
}

std::vector<etcd::KeyEntry> ReadLastArchivedWrites(Files& files, const Files::Path& directory,
                                                   const diagnosis::DataMark& mark,
                                                   const std::stop_token& stop) {
  const archive::ArchiveStore store(files, directory);
  const auto reader = archive::ArchiveReader::Open(&store, nullptr, {});
  if (!reader.ok()) return {};
  const archive::Chain* last = nullptr;
  for (const archive::Chain& chain : reader->listing().chains) {
    if (chain.cluster_id == mark.cluster_id && chain.begun() <= mark.at) last = &chain;
  }
  if (last == nullptr) return {};
  const archive::History history(*reader, reader->eras().Of(*last));
  const std::vector<archive::History::Part> parts = history.Parts();
  if (parts.empty()) return {};
  std::vector<etcd::KeyEntry> writes;
  const auto sample = [&](const archive::ArchivedRevision& each) {
    const auto take = [&](const archive::ArchivedRecord& record) {
      if (record.is_delete || writes.size() >= 2 * kSampledOfEachKind) return;
      writes.push_back(ToEntry(record.Parse(each.revision)));
    };
    return each.revision <= mark.revision && archive::ForEachRecord(each.content, take).ok();
  };
  const std::int64_t after =
      std::max(mark.revision - std::int64_t{kSampledOfEachKind}, parts.front().first - 1);
  if (!history.ForEachAfter({mark.cluster_id, after}, sample, stop).ok()) return {};
  return writes;
}

bool HasLastWrites(const std::vector<etcd::KeyEntry>& writes, etcd::Reads& reads,
                   const config::Endpoint& endpoint, const Deadline& deadline) {
  for (auto written = writes.rbegin(); written != writes.rend(); ++written) {
    const auto then = reads.ReadKey(endpoint, written->key, {written->mod_revision}, deadline);
    if (then.value) return *then.value == *written;
    // After a compaction, only a key that has not changed since can tell.
    const auto now = reads.ReadKey(endpoint, written->key, {}, deadline);
    if (!now.value) return false;
    if (*now.value && (*now.value)->mod_revision <= written->mod_revision) {
      return *now.value == *written;
    }
  }
  return false;
}

}  // namespace warden::health
