// Recognizes the keys with which clients of etcd decide who may act: locks and the keys of leaders.
// The names and values decide, because every installation can choose its own prefix.
#pragma once

#include <cstdint>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/base/result.h"
#include "exporter/mvcc/key_space.h"

namespace warden::mvcc {

struct Claim {
  enum class Kind {
    kPatroniLeader,    // SCOPE/leader names the primary.
    kPatroniSync,      // SCOPE/sync names the only nodes that may become the primary.
    kPatroniFailover,  // SCOPE/failover names the node that an operator has chosen.
    kLock,             // A mutex or an election of etcd's package concurrency has this key.
  };
  Kind kind = Kind::kLock;
  std::string key = {};
  std::string value = {};
  std::int64_t mod_revision = 0;
};

// Returns the claims that are alive at the revision, those of Patroni first, each part in the order
// of the keys. A scope of Patroni has the key `initialize` with the number of a PostgreSQL, or a
// member with a `conn_url`. The name of a lock ends with the id of its own lease. Reads the records
// once, and fails as KeySpace::ForEach.
Result<std::vector<Claim>> FindClaims(const KeySpace& keys, std::int64_t revision,
                                      const std::stop_token& stop);

// Returns the hash of the keys alive at `revision`, without the keys `deleted`, which are sorted. A
// member that was restored with a raised revision has this hash, and adds the new record.
Result<std::uint32_t> HashAliveWithout(const KeySpace& keys, std::int64_t revision,
                                       std::span<const std::string> deleted,
                                       const std::stop_token& stop);

}  // namespace warden::mvcc
