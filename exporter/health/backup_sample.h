// Proves by single keys that a cluster has the writes of a backup. Unlike a hash, this also works
// after the cluster has compacted its history.
#pragma once

#include <cstdint>

#include "exporter/etcd/reads.h"
#include "exporter/mvcc/key_space.h"

namespace warden::health {

// True if the cluster has one of the backup's last writes after this revision, unchanged, and no
// key that is older than in the backup. False if this cannot be told.
bool HasWritesAfter(std::int64_t revision, const mvcc::KeySpace& backup, etcd::Reads& reads,
                    const config::Endpoint& endpoint, const Deadline& deadline);

}  // namespace warden::health
