// The leases of a restored state. A key must not name a lease without a record: etcd crashes when a
// client writes such a key and keeps its lease.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <unordered_map>
#include <vector>

#include "exporter/archive/segment.h"
#include "exporter/mvcc/leases.h"

namespace warden::archive {

// A lease whose life is unknown gets a year, because a guess must not delete keys.
inline constexpr std::int64_t kUnknownLeaseSeconds = 365L * 24 * 3600;

struct RestoredLeases {
  std::vector<LeaseLife> leases;  // those that the base does not have
  std::size_t unknown = 0;        // of them
};

// Follows the changes after a base.
class LeaseTracker {
 public:
  explicit LeaseTracker(const std::vector<mvcc::Lease>& of_base);

  void Apply(const ArchivedRecord& record);
  void Learn(const std::vector<LeaseLife>& lives);
  // The leases of living keys for which etcd's answer has not been found yet.
  std::set<std::int64_t> Unanswered() const;
  RestoredLeases Finish() const;

 private:
  std::set<std::int64_t> of_base_;
  std::set<std::int64_t> named_;
  std::unordered_map<std::uint64_t, std::int64_t> by_key_;  // by the hash of a living key
  std::map<std::int64_t, std::int64_t> lives_;
};

}  // namespace warden::archive
