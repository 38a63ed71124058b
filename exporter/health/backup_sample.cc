#include "exporter/health/backup_sample.h"

#include <deque>
#include <string>

namespace warden::health {
namespace {

constexpr std::size_t kSampledOfEachKind = 50;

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
    kind.push_back({.key = std::string(record.key),
                    .value = std::string(record.value),
                    .create_revision = record.create_revision,
                    .mod_revision = record.revision.main,
                    .version = record.version,
                    .lease = record.lease});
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

}  // namespace warden::health
