#include "exporter/archive/leases.h"

#include <algorithm>

#include "exporter/mvcc/key_table.h"

namespace warden::archive {

LeaseTracker::LeaseTracker(const std::vector<mvcc::Lease>& base_leases) {
  for (const mvcc::Lease& lease : base_leases)
    base_leases_.insert(static_cast<std::int64_t>(lease.id));
}

void LeaseTracker::Apply(const ArchivedRecord& record) {
  const std::int64_t lease = record.lease();
  if (lease != 0 && !base_leases_.contains(lease)) {
    referenced_.insert(lease);
    by_key_[mvcc::HashOf(record.key())] = lease;
  } else if (!by_key_.empty()) {
    by_key_.erase(mvcc::HashOf(record.key()));
  }
}

void LeaseTracker::Learn(const std::vector<LeaseLife>& ttls) {
  for (const LeaseLife& ttl : ttls) {
    std::int64_t& seconds = ttls_[ttl.lease];
    seconds = std::max(seconds, ttl.seconds);
  }
}

std::set<std::int64_t> LeaseTracker::Unanswered() const {
  std::set<std::int64_t> leases;
  for (const auto& [key, lease] : by_key_) {
    if (!ttls_.contains(lease)) leases.insert(lease);
  }
  return leases;
}

RestoredLeases LeaseTracker::Finish() const {
  std::set<std::int64_t> used;
  for (const auto& [key, lease] : by_key_) used.insert(lease);
  RestoredLeases restored;
  for (const std::int64_t lease : referenced_) {
    const auto ttl = ttls_.find(lease);
    if (ttl != ttls_.end() && ttl->second > 0) {
      restored.leases.push_back({.lease = lease, .seconds = ttl->second});
    } else if (used.contains(lease)) {
      restored.leases.push_back({.lease = lease, .seconds = kUnknownLeaseSeconds});
      ++restored.unknown;
    }
  }
  return restored;
}

}  // namespace warden::archive
