// Reconstructs the leases for a point-in-time restore. Every lease that a key refers to needs a
// record, or etcd crashes when a client updates that key and keeps its lease.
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

// The TTL for a lease whose real TTL is unknown. It is long, because a guess must not expire keys.
inline constexpr std::int64_t kUnknownLeaseSeconds = 365L * 24 * 3600;

struct RestoredLeases {
  std::vector<LeaseLife> leases;  // those that the base does not have
  std::size_t unknown = 0;        // how many of them got kUnknownLeaseSeconds
};

// Pass it the changes after a base in order, and the archived TTLs, then call Finish().
class LeaseTracker {
 public:
  explicit LeaseTracker(const std::vector<mvcc::Lease>& base_leases);

  void Apply(const ArchivedRecord& record);
  void Learn(const std::vector<LeaseLife>& ttls);
  // Returns the leases that are still attached to keys, and whose TTL has not been seen yet.
  std::set<std::int64_t> Unanswered() const;
  RestoredLeases Finish() const;

 private:
  std::set<std::int64_t> base_leases_;
  std::set<std::int64_t> referenced_;
  std::unordered_map<std::uint64_t, std::int64_t> by_key_;  // lease IDs by key hash
  std::map<std::int64_t, std::int64_t> ttls_;
};

}  // namespace warden::archive
