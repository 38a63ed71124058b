// Recognizes the keys that etcd's clients use for coordination ("claims"): locks and leader keys.
// It goes by names and values, because every installation can choose its own prefix.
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
    kLock,             // The key of a mutex or election in etcd's concurrency package.
  };
  Kind kind = Kind::kLock;
  std::string key = {};
  std::string value = {};
  std::int64_t mod_revision = 0;
};

// Returns the claims that are live at the revision: Patroni's first, then the locks, each sorted by
// key. A Patroni scope is recognized by an `initialize` key with a PostgreSQL system ID, or by a
// member with a `conn_url`. A lock's key ends with its own lease ID. Reads the records once, and
// fails like KeySpace::ForEach.
Result<std::vector<Claim>> FindClaims(const KeySpace& keys, std::int64_t revision,
                                      const std::stop_token& stop);

// Returns the hash of the live keys at `revision`, except those in the sorted list `deleted`. A
// member restored with a bumped revision has this hash, plus the record that the restore adds.
Result<std::uint32_t> HashAliveWithout(const KeySpace& keys, std::int64_t revision,
                                       std::span<const std::string> deleted,
                                       const std::stop_token& stop);

}  // namespace warden::mvcc
