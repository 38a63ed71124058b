// Decodes the request in a raft entry (etcdserverpb.InternalRaftRequest), as far as is needed to
// count writes and to check a base. Only etcd itself applies requests.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace warden::salvage {

enum class EntryKind : std::uint8_t {
  kNoEffect,    // reads, logins and the empty entry of a new leader
  kWrite,       // can change keys
  kState,       // changes leases, users, alarms or the compaction
  kConfChange,  // adds, changes or removes a member
  kCluster,     // sets a member's attributes or a version, or uses the v2 API
};

// A put or a deletion.
struct Operation {
  bool is_put = false;
  bool on_success = true;  // its branch of the transaction
  std::string_view key = {};
  std::string_view range_end = {};
  std::string_view value = {};
  std::int64_t lease = 0;
  bool keeps_value = false;

  bool Covers(std::string_view other) const;
};

// A transaction's test that a counter of one key has this value.
struct Condition {
  enum class Counter : std::uint8_t { kVersion, kCreateRevision, kModRevision };
  Counter counter = Counter::kVersion;
  std::string_view key;
  std::int64_t value = 0;
};

// Refers to the bytes from which it was parsed.
struct Proposal {
  EntryKind kind = EntryKind::kNoEffect;
  std::vector<Condition> conditions;
  std::vector<Operation> operations;
  bool is_predictable = true;  // `conditions` alone decide which operations run
  std::int64_t granted_lease = 0;
  std::int64_t revoked_lease = 0;
  std::int64_t compaction = 0;
  bool changes_admission = false;  // switches authentication or an alarm on or off
  bool may_change_users = false;   // or roles; also set for an unknown request
  bool reads_history = false;      // so a compaction can make it fail
};

Proposal ParseProposal(std::string_view bytes);

// Identifies a key with its value, within this process.
std::uint64_t DigestPut(std::string_view key, std::string_view value);

}  // namespace warden::salvage
