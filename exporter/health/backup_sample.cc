#include "exporter/health/backup_sample.h"

#include <algorithm>
#include <deque>
#include <string>

#include "exporter/archive/bases.h"
#include "exporter/archive/history.h"
#include "exporter/etcd/membership.h"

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

// etcd's API does not report the position within a revision, so the caller assigns `position`.
void AddSample(mvcc::HistorySummary& summary, mvcc::Revision position,
               const etcd::KeyEntry& entry) {
  const mvcc::Record record{.revision = position,
                            .key = entry.key,
                            .value = entry.value,
                            .create_revision = entry.create_revision,
                            .version = entry.version,
                            .lease = entry.lease};
  summary.samples.Add({.records = {mvcc::RecordDigest::Of(record)}, .entries = {}});
}

}  // namespace

Result<Writes> ReadWritesAfter(std::int64_t revision, const mvcc::KeySpace& backup,
                               const std::stop_token& stop) {
  // An updated key is likely to be overwritten again, so new keys are sampled separately.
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
  WARDEN_RETURN_IF_ERROR(backup.ForEachFrom(revision + 1, sample, stop));
  created.insert(created.end(), changed.begin(), changed.end());
  return Writes(created.begin(), created.end());
}

Result<Writes> ReadLastArchivedWrites(Files& files, const Files::Path& directory,
                                      const diagnosis::DataMark& mark,
                                      const std::stop_token& stop) {
  const archive::ArchiveStore store(files, directory);
  const auto reader = archive::ArchiveReader::Open(&store, nullptr, {});
  if (!reader.ok()) return reader.error();
  const archive::Chain* last = nullptr;
  for (const archive::Chain& chain : reader->listing().chains) {
    if (chain.cluster_id == mark.cluster_id && chain.begun() <= mark.at) last = &chain;
  }
  if (last == nullptr) return Writes();
  const archive::History history(*reader, reader->eras().Of(*last));
  const std::vector<archive::History::Part> parts = history.Parts();
  if (parts.empty()) return Writes();
  Writes writes;
  const auto sample = [&](const archive::ArchivedRevision& each) {
    const auto take = [&](const archive::ArchivedRecord& record) {
      if (record.is_delete || writes.size() >= 2 * kSampledOfEachKind) return;
      writes.push_back(ToEntry(record.Parse(each.revision)));
    };
    return each.revision <= mark.revision && archive::ForEachRecord(each.content, take).ok();
  };
  const std::int64_t after =
      std::max(mark.revision - std::int64_t{kSampledOfEachKind}, parts.front().first - 1);
  WARDEN_RETURN_IF_ERROR(history.ForEachAfter({mark.cluster_id, after}, sample, stop).status());
  return writes;
}

mvcc::Answer HasWrites(const Writes& writes, etcd::Reads& reads, const config::Endpoint& endpoint,
                       const Deadline& deadline) {
  mvcc::HistorySummary stored;
  mvcc::HistorySummary live;
  for (const etcd::KeyEntry& written : writes) {
    auto read = reads.ReadKey(endpoint, written.key, {written.mod_revision}, deadline);
    if (!read.value) {
      // After a compaction, only a key that has not changed since can be compared.
      read = reads.ReadKey(endpoint, written.key, {}, deadline);
      if (!read.value) return mvcc::Answer::kUnknown;
      if (!*read.value || (*read.value)->mod_revision > written.mod_revision) continue;
    }
    const bool has_write = *read.value && (*read.value)->mod_revision == written.mod_revision;
    const mvcc::Revision position{written.mod_revision, std::ssize(stored.samples.records)};
    AddSample(stored, position, written);
    AddSample(live, position, has_write ? **read.value : etcd::KeyEntry());
  }
  return mvcc::HasSameRecords(stored, live);
}

Result<mvcc::Answer> HasWritesOfSnapshot(const Files::Path& path, std::int64_t revision,
                                         const etcd::ClusterView& view, etcd::Reads& reads,
                                         Milliseconds timeout, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const auto file, archive::OpenSnapshotFile(env.files, path));
  // The first writes of a rebuilt cluster can be the same as those of the old one.
  WARDEN_ASSIGN_OR_RETURN(const Writes writes, ReadWritesAfter(revision / 2, *file.keys, env.stop));
  for (const auto& [id, member] : etcd::StatusByMember(view)) {
    // On a member that was rolled back, the missing writes would be mistaken for deleted keys.
    if (member->status.value->revision < revision) continue;
    const mvcc::Answer result = HasWrites(writes, reads, member->endpoint, env.After(timeout));
    if (result != mvcc::Answer::kUnknown) return result;
  }
  return mvcc::Answer::kUnknown;
}

}  // namespace warden::health
