// Writes a state of the archive as a snapshot.
#pragma once

#include <cstdint>
#include <optional>
#include <stop_token>

#include "exporter/archive/moment.h"
#include "exporter/mvcc/inspect.h"

namespace warden::archive {

// The history of the keys in a written state. etcd does not need it after a restore.
enum class PastOfKeys {
  kAll,      // every revision since the compaction of the backup
  kDropped,  // only the state at the moment
};

// The cluster has compacted its history, but the archive has all of it. So the history is dropped
// unless the file certainly fits into the quota. Without `quota_bytes`, the archive's record of the
// quota counts; without that record, the smallest quota.
PastOfKeys ChoosePast(const ArchiveReader& archive, const FoundMoment& moment,
                      std::optional<std::uint64_t> quota_bytes);

struct MomentOutput {
  Files& files;
  WritableFile& file;  // new and empty; it is not synced or closed
  Files::Path path;    // where the file can be read
  PastOfKeys past = PastOfKeys::kAll;
  std::stop_token stop = {};
  mvcc::Progress progress = {};
};

// The file gets the trailer of `etcdctl snapshot save`.
Status WriteMoment(const ArchiveReader& archive, const FoundMoment& moment,
                   const MomentOutput& output);

}  // namespace warden::archive
