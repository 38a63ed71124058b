#include "exporter/archive/standing.h"

#include <gtest/gtest.h>

namespace warden::archive {
namespace {

constexpr WallTime kFirst{Seconds(1'000)};
constexpr WallTime kSecond{Seconds(2'000)};

Recorded RecordedOn(const std::string& chain, std::int64_t revision) {
  Recorded recorded;
  recorded.chain = chain;
  recorded.cluster_id = 1;
  recorded.revision = revision;
  return recorded;
}

TEST(Standing, OnlyTheCheckedPeriodGrowsWithTheRecorder) {
  StandingBoard board;
  Recorded recorded = RecordedOn("chain", 100);
  recorded.period_from = kFirst;
  recorded.covered = kSecond;
  board.SetRecorded(recorded);
  EXPECT_EQ(RestorableUntil(board.Get()), std::nullopt);
  board.SetKept({.spans = {{kFirst, kFirst}}, .growth = Kept::Growth{"chain", kFirst}});
  EXPECT_EQ(RestorableUntil(board.Get()), kSecond);
  recorded.period_from = kSecond + Seconds(10);
  recorded.covered = kSecond + Seconds(20);
  board.SetRecorded(recorded);
  EXPECT_EQ(RestorableUntil(board.Get()), kSecond);
}

TEST(Standing, AnotherClusterSaysNothingAboutTheChain) {
  StandingBoard board;
  board.SetRecorded(RecordedOn("chain", 100));
  board.AddPulse(1, {.revision = 100});
  board.AddPulse(2, {.revision = 7});
  EXPECT_EQ(board.Get().newest, 100);
  EXPECT_EQ(board.TakePulses().size(), 1U);
}

}  // namespace
}  // namespace warden::archive
