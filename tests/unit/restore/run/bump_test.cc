#include "exporter/restore/run/bump.h"

#include <gtest/gtest.h>

#include "exporter/backup/revision_marks.h"

namespace warden::restore {
namespace {

WallTime At(std::int64_t seconds) {
  return WallTime(Seconds(seconds));
}

TEST(Bump, IsABillionWhereNothingIsKnown) {
  EXPECT_EQ(ProposeBump(100, {}, At(0)).by, kBumpUnknown);
  EXPECT_EQ(ProposeBump(100, {{At(0), 99}}, At(0)).by, kBumpUnknown)
      << "of another time, or another cluster";
}

TEST(Bump, PassesWhatWasSeenWithAMargin) {
  EXPECT_EQ(ProposeBump(100, {{At(0), 150}}, At(0)).by, 50 + kBumpMargin);
  EXPECT_EQ(ProposeBump(100, {{At(9), 120}, {At(0), 150}}, At(9)).by, 50 + kBumpMargin)
      << "the highest, whenever it was";
}

// 10 revisions a second, and seen just now: for an hour more.
TEST(Bump, CountsWhatMayHaveBeenWrittenSince) {
  EXPECT_EQ(ProposeBump(100, {{At(0), 100}, {At(100), 1'100}}, At(100)).by,
            1'000 + 10 * 3'600 + kBumpMargin);
}

// A backup and nothing since: who knows what came after it.
TEST(Bump, TrustsNoRateWhereNobodyWatched) {
  EXPECT_EQ(ProposeBump(6, {{At(0), 6}}, At(3'600)).by, 1'500 * 3'600 + kBumpMargin);
  EXPECT_EQ(ProposeBump(6, {{At(0), 6}}, At(30 * 86'400)).by, kBumpUnknown + kBumpMargin);
  EXPECT_EQ(ProposeBump(6, {{At(0), 6}, {At(100), 6}}, At(3'700)).by, 1'500 * 3'600 + kBumpMargin)
      << "a quiet minute says little of the hour after it";
}

// A warden that dies with its cluster has not written down what it saw last.
TEST(Bump, CoversWhatWasNotWrittenDown) {
  const std::int64_t interval = backup::kMarkInterval.count();
  // With a rate, even of one that came to it in the last moments only.
  for (const std::int64_t rate : {1, 1'500, 100'000}) {
    const std::int64_t marked = 100 + rate * 100;
    const std::int64_t came_to = marked + rate * interval;
    const std::int64_t by =
        ProposeBump(100, {{At(0), 100}, {At(100), marked}}, At(100 + interval)).by;
    EXPECT_GT(100 + by, came_to + kBumpMargin / 2) << rate;
  }
  // Without one, by the margin.
  EXPECT_GE(ProposeBump(100, {{At(0), 100}}, At(interval)).by, 100'000 * interval);
}

TEST(Bump, IsABillionAboveTheRestWhereSomeIsLost) {
  EXPECT_EQ(ProposeBlindBump(100, {}).by, kBumpUnknown);
  EXPECT_EQ(ProposeBlindBump(100, {{At(0), 50}}).by, kBumpUnknown);
  EXPECT_EQ(ProposeBlindBump(100, {{At(0), 150}, {At(9), 120}}).by, 50 + kBumpUnknown);
}

// Clusters 2 and 3 were restored, and raised, one after the other.
const std::vector<RevisionPoint> kThreeClusters = {
    {At(0), 100, 1},           {At(1'000), 1'100, 1},     {At(2'000), 1'001'100, 2},
    {At(3'000), 1'001'150, 2}, {At(4'000), 2'001'150, 3}, {At(4'500), 2'001'157, 3}};

TEST(Bump, TakesARaisedRevisionForNoRate) {
  EXPECT_EQ(ProposeBump(100, kThreeClusters, At(4'500)).by, 2'001'157 - 100 + 3'600 + kBumpMargin);
}

TEST(CountLost, LeavesOutWhatRestoresHaveRaised) {
  struct Case {
    SnapshotMoment snapshot;
    std::int64_t lost;
  };
  const Case cases[] = {
      {{1, 600, At(500)}, 500 + 50 + 7},
      {{1, 1'100, At(1'000)}, 50 + 7},
      {{2, 1'001'120, At(2'500)}, 30 + 7},
      {{3, 2'001'157, At(4'500)}, 0},
      // A file of which only the revision is known.
      {{0, 600, {}}, 500},
      {{0, 1'001'120, {}}, 30},
  };
  for (const Case& each : cases) {
    EXPECT_EQ(CountLost(each.snapshot, kThreeClusters), each.lost)
        << each.snapshot.cluster_id << " at " << each.snapshot.revision;
  }
  // A user who says how far the cluster came means the last one.
  std::vector<RevisionPoint> told = kThreeClusters;
  told.push_back({At(5'000), 2'001'200, 0});
  EXPECT_EQ(CountLost({1, 1'100, At(1'000)}, told), 50 + 50);
  EXPECT_EQ(CountLost({0, 10, {}}, {{At(0), 30}}), 20);
  EXPECT_EQ(CountLost({0, 10, {}}, {}), 0);
}

TEST(Bump, IsNotMisledByClocks) {
  // Two looks at once, a clock that stood still or went back.
  const auto by = ProposeBump(0, {{At(0), 0}, {At(0), 1'000'000}, {At(1), 2'000'000}}, At(1)).by;
  EXPECT_EQ(by, 2'000'000 + kBumpMargin);
  EXPECT_EQ(ProposeBump(100, {{At(5'000), 150}}, At(0)).by, 50 + kBumpMargin) << "seen later";
  EXPECT_LE(ProposeBump(0, {{At(0), 0}, {At(10), 1'000'000'000'000}}, At(1'000'000'000)).by,
            1'000'000'000'000 + kBumpUnknown + kBumpMargin);
}

}  // namespace
}  // namespace warden::restore
