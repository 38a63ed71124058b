// Proves by single keys that a cluster has the writes of a backup or of the archive. Unlike a hash,
// this also works after the cluster has compacted its history.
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

// The backup's last writes after this revision.
Result<Writes> ReadWritesAfter(std::int64_t revision, const mvcc::KeySpace& backup,
                               const std::stop_token& stop);

// The last writes that the archive in this backup directory has of the history that led to the
// mark. Empty: it has none shortly before the mark.
Result<Writes> ReadLastArchivedWrites(Files& files, const Files::Path& directory,
                                      const diagnosis::DataMark& mark, const std::stop_token& stop);

// Compares the writes with what a member has at their revisions.
mvcc::Answer HasWrites(const Writes& writes, etcd::Reads& reads, const config::Endpoint& endpoint,
                       const Deadline& deadline);

// Whether the cluster has the last writes of this snapshot, which was taken at `revision`. The
// first member that can tell decides. Each member gets `timeout`.
Result<mvcc::Answer> HasWritesOfSnapshot(const Files::Path& path, std::int64_t revision,
                                         const etcd::ClusterView& view, etcd::Reads& reads,
                                         Milliseconds timeout, const Env& env);

}  // namespace warden::health
