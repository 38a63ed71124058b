#include "exporter/health/disk_reader.h"

#include <gtest/gtest.h>

#include <latch>

namespace warden::health {
namespace {

TEST(DiskReader, AHungDiskIsUnknownAndALaterRequestGetsNewFacts) {
  std::latch hung(1);
  std::uint64_t readings = 0;
  DiskReader reader([&] {
    hung.wait();
    return DiskFacts{
        .listing = backup::Summarize({}), .unreadable = {}, .space = disk::Space{++readings}};
  });
  const SystemClock clock;
  const std::uint64_t first = reader.Request();
  const DiskFacts late = reader.Await(first, clock.Steady() + Milliseconds(10));
  EXPECT_EQ(late.listing, nullptr);
  EXPECT_EQ(late.unreadable.code(), Code::kDeadlineExceeded);
  EXPECT_FALSE(late.drills->ok());
  hung.count_down();
  const SteadyTime deadline = clock.Steady() + Seconds(600);
  EXPECT_EQ(reader.Await(first, deadline).space->free_bytes, 1U);
  EXPECT_EQ(reader.Await(reader.Request(), deadline).space->free_bytes, 2U);
}

}  // namespace
}  // namespace warden::health
