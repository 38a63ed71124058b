// Checks whether a live cluster contains the writes of a backup or the archive, by reading a sample
// of keys. Unlike a hash comparison, this also works after a compaction.
#pragma once

#include <cstdint>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/files.h"
#include "exporter/diagnosis/data_loss.h"
#include "exporter/etcd/reads.h"
#include "exporter/mvcc/compare.h"

namespace warden::health {

using Writes = std::vector<etcd::KeyEntry>;

// Returns a sample of the backup's last puts after `revision`: up to 50 creations and 50 updates.
Result<Writes> ReadWritesAfter(std::int64_t revision, const mvcc::KeySpace& backup,
                               const std::stop_token& stop);

// Returns a sample of the archived puts just before `mark`, on the same timeline. The result is
// empty if the archive in this backup directory has none.
Result<Writes> ReadLastArchivedWrites(Files& files, const Files::Path& directory,
                                      const diagnosis::DataMark& mark, const std::stop_token& stop);

// Reads each key from the member at the revision of its write, and compares it. If that revision is
// compacted, only keys that have not changed since can be compared. Returns kUnknown if none can,
// or if the member does not respond.
mvcc::Answer HasWrites(const Writes& writes, etcd::Reads& reads, const config::Endpoint& endpoint,
                       const Deadline& deadline);

// Whether the cluster has the last writes of this snapshot, which was taken at `revision`. The
// first conclusive member decides. Each member gets `timeout`.
Result<mvcc::Answer> HasWritesOfSnapshot(const Files::Path& path, std::int64_t revision,
                                         const etcd::ClusterView& view, etcd::Reads& reads,
                                         Milliseconds timeout, const Env& env);

}  // namespace warden::health
