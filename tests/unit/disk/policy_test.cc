#include "exporter/disk/policy.h"

#include <gtest/gtest.h>

#include <random>

namespace warden::disk {
namespace {

constexpr std::uint64_t kMegabyte = 1'000'000;

TEST(DiskPolicy, TheFloorIsTheLargestTermAndOnlyTheDefaultIsCapped) {
  const Space small{.capacity_bytes = 1'000 * kMegabyte};
  const Space large{.capacity_bytes = 20'000 * kMegabyte};
  Budget budget{.database_bytes = 100 * kMegabyte};
  EXPECT_EQ(Floor(budget, small), 100 * kMegabyte);
  EXPECT_EQ(Floor(budget, large), 420 * kMegabyte);
  budget.min_free = {.etcd_reserve = true, .percent = 17};
  EXPECT_EQ(Floor(budget, small), 420 * kMegabyte);
  EXPECT_EQ(Floor(budget, large), 3'400 * kMegabyte);
  budget.min_free = {.bytes = 5 * kMegabyte};
  EXPECT_EQ(Floor(budget, large), 5 * kMegabyte);
}

TEST(DiskPolicy, ReportsAgreeWithWritersAndLessSpaceIsNeverBetter) {
  std::mt19937_64 random(90);
  for (int round = 0; round < 5'000; ++round) {
    SCOPED_TRACE(round);
    Budget budget{.database_bytes = 1 + random() % (1'000 * kMegabyte)};
    if (round % 3 > 0) budget.min_free = {round % 2 == 0, static_cast<int>(random() % 30), 0};
    Space space{.capacity_bytes = 1 + random() % (10'000 * kMegabyte)};
    space.free_bytes = random() % space.capacity_bytes;
    space.reserved_bytes = random() % (100 * kMegabyte);

    const bool fits = Shortfall(NextSnapshot(budget), space) == 0;
    ASSERT_EQ(fits, Assess(budget, space) != Level::kFull);
    Space after = space;
    after.free_bytes -= std::min(space.free_bytes, budget.database_bytes);
    ASSERT_GE(Assess(budget, after), Assess(budget, space));
    if (fits) {
      ASSERT_GE(after.free_bytes, Floor(budget, space) + space.reserved_bytes);
    }
    // The warning comes before the refusal, and optional work never causes the refusal.
    const bool is_optional_allowed =
        Shortfall({Purpose::kOptional, budget.database_bytes, budget}, space) == 0;
    if (Assess(budget, space) == Level::kOk || is_optional_allowed) {
      ASSERT_NE(Assess(budget, after), Level::kFull);
    }
  }
}

TEST(DiskPolicy, AnAbsurdSizeDoesNotWrapAround) {
  EXPECT_GT(Shortfall({.bytes = UINT64_MAX - 1}, {.free_bytes = 1'000 * kMegabyte}), 0U);
}

}  // namespace
}  // namespace warden::disk
