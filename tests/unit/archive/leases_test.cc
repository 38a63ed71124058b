#include "exporter/archive/leases.h"

#include <gtest/gtest.h>

#include "exporter/datadir/encode.h"

namespace warden::archive {
namespace {

void PutWithLease(LeaseTracker& leases, const std::string& key, std::uint64_t lease) {
  const std::string record = datadir::MessageWriter().Bytes(1, key).Varint(6, lease).bytes();
  leases.Apply({.record = record});
}

TEST(LeaseTracker, AGuessedTtlNeverExpiresAKeyEarly) {
  LeaseTracker leases(std::vector<mvcc::Lease>{{.id = 1}});
  PutWithLease(leases, "of the base", 1);
  PutWithLease(leases, "answered", 2);
  PutWithLease(leases, "ended before the question", 3);
  PutWithLease(leases, "never asked", 4);
  PutWithLease(leases, "written again", 5);
  PutWithLease(leases, "written again", 0);
  leases.Learn({{.lease = 2, .seconds = 600}, {.lease = 3, .seconds = 0}});
  EXPECT_EQ(leases.Unanswered(), std::set<std::int64_t>{4});

  const RestoredLeases restored = leases.Finish();
  std::map<std::int64_t, std::int64_t> lives;
  for (const LeaseLife& life : restored.leases) lives[life.lease] = life.seconds;
  EXPECT_EQ(lives, (std::map<std::int64_t, std::int64_t>{
                       {2, 600}, {3, kUnknownLeaseSeconds}, {4, kUnknownLeaseSeconds}}));
  EXPECT_EQ(restored.unknown, 2U);
}

}  // namespace
}  // namespace warden::archive
