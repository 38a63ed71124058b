// Proves by single keys that a cluster has the writes of a backup or of the archive. Unlike a hash,
// this also works after the cluster has compacted its history.
#pragma once

#include <cstdint>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/diagnosis/data_loss.h"
#include "exporter/etcd/reads.h"
#include "exporter/mvcc/key_space.h"

namespace warden::health {

// True if the cluster has one of the backup's last writes after this revision, unchanged, and no
// key that is older than in the backup. False if this cannot be told.
bool HasWritesAfter(std::int64_t revision, const mvcc::KeySpace& backup, etcd::Reads& reads,
                    const config::Endpoint& endpoint, const Deadline& deadline);

// The last writes that the archive in this backup directory has of the history that led to the
// mark. Empty: it has none shortly before the mark.
std::vector<etcd::KeyEntry> ReadLastArchivedWrites(Files& files, const Files::Path& directory,
                                                   const diagnosis::DataMark& mark,
                                                   const std::stop_token& stop);

// Whether the cluster has the newest of these writes that it can still tell of.
bool HasLastWrites(const std::vector<etcd::KeyEntry>& writes, etcd::Reads& reads,
                   const config::Endpoint& endpoint, const Deadline& deadline);

}  // namespace warden::health
