// Recognizes the keys that etcd's clients use for coordination ("claims"): locks and leader keys.
// It goes by names and values, because every installation can choose its own prefix.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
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

// Returns the kind of claim that a key's name suggests. A lock's key ends with its own lease ID.
// The other kinds apply only if FolderOfClaim(key) is a Patroni scope.
std::optional<Claim::Kind> KindOfClaim(std::string_view key, std::int64_t lease);
// Returns the key up to and including its last slash, or nothing if it has no slash.
std::string_view FolderOfClaim(std::string_view key);

// A Patroni scope is recognized by one of these in it: the key with a PostgreSQL system ID, or a
// key in the folder with a `conn_url`.
inline constexpr std::string_view kPatroniInitializeKey = "initialize";
inline constexpr std::string_view kPatroniMembersFolder = "members/";
// Returns the scope that this key identifies, with its trailing slash, or "".
std::string_view ScopeOfPatroni(std::string_view key, std::string_view value);

// Returns the claims that are live at the revision: Patroni's first, then the locks, each sorted by
// key. Reads the records once, and fails like KeySpace::ForEach.
Result<std::vector<Claim>> FindClaims(const KeySpace& keys, std::int64_t revision,
                                      const std::stop_token& stop);

// Returns the hash of the live keys at `revision`, except those in the sorted list `deleted`. A
// member restored with a bumped revision has this hash, plus the record that the restore adds.
Result<std::uint32_t> HashAliveWithout(const KeySpace& keys, std::int64_t revision,
                                       std::span<const std::string> deleted,
                                       const std::stop_token& stop);

}  // namespace warden::mvcc
