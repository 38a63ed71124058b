#include "exporter/archive/leases.h"

#include <algorithm>

#include "exporter/mvcc/key_table.h"

namespace warden::archive {

LeaseTracker::LeaseTracker(const std::vector<mvcc::Lease>& of_base) {
  for (const mvcc::Lease& lease : of_base) of_base_.insert(static_cast<std::int64_t>(lease.id));
}

void LeaseTracker::Apply(const ArchivedRecord& record) {
  const std::int64_t lease = record.lease();
  if (lease != 0 && !of_base_.contains(lease)) {
    named_.insert(lease);
    by_key_[mvcc::HashOf(record.key())] = lease;
  } else if (!by_key_.empty()) {
    by_key_.erase(mvcc::HashOf(record.key()));
  }
}

void LeaseTracker::Learn(const std::vector<LeaseLife>& lives) {
  for (const LeaseLife& life : lives) {
    std::int64_t& seconds = lives_[life.lease];
    seconds = std::max(seconds, life.seconds);
  }
}

std::set<std::int64_t> LeaseTracker::Unanswered() const {
  std::set<std::int64_t> leases;
  for (const auto& [key, lease] : by_key_) {
    if (!lives_.contains(lease)) leases.insert(lease);
  }
  return leases;
}

RestoredLeases LeaseTracker::Finish() const {
  std::set<std::int64_t> used;
  for (const auto& [key, lease] : by_key_) used.insert(lease);
  RestoredLeases restored;
  for (const std::int64_t lease : named_) {
    const auto life = lives_.find(lease);
    if (life != lives_.end() && life->second > 0) {
      restored.leases.push_back({.lease = lease, .seconds = life->second});
    } else if (used.contains(lease)) {
      restored.leases.push_back({.lease = lease, .seconds = kUnknownLeaseSeconds});
      ++restored.unknown;
    }
  }
  return restored;
}

}  // namespace warden::archive
