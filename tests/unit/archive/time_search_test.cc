// Tests resolving a time to a revision, with and without interruptions of the archive.
#include "exporter/archive/time_search.h"

#include "exporter/archive/coverage.h"
#include "tests/unit/archive/recorded.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/transcript.h"

namespace warden::archive {
namespace {

class TimeSearchTest : public ArchiveTest {
 protected:
  TimeSearchTest() {
    history_.Play(10);
    AddBackup(history_, clock_.Now());
    newest_ = history_.last();
    history_.Play(100);
    EXPECT_TRUE(recorder_.Accept(FirstMessage(newest_)).ok());
    Wait(3);
  }

  // The cluster is idle, and responds every second.
  void Wait(int seconds) {
    for (; seconds > 0; --seconds) {
      clock_.Advance(Seconds(1));
      Confirm(recorder_, newest_);
      EXPECT_TRUE(recorder_.Look().ok());
    }
  }
  void Arrive(int revisions) {
    clock_.Advance(Milliseconds(100));
    EXPECT_TRUE(recorder_.Accept(MessageWith(history_, newest_ + 1, newest_ + revisions)).ok());
    newest_ += revisions;
  }
  Result<FoundMoment> At(WallTime time) {
    EXPECT_TRUE(recorder_.Finish().ok());
    return Find({.time = time});
  }

  testing::History history_{7};
  Recorder recorder_{store_, clock_, {.segment_time = Seconds(4)}};
  std::int64_t newest_ = 0;
};

TEST_F(TimeSearchTest, FindsTheRevisionOfEveryTimeAndNoneOutside) {
  const WallTime begin = clock_.Now();
  std::vector<std::pair<WallTime, std::int64_t>> log = {{begin, newest_}};
  for (int quiet = 1; quiet < 10; ++quiet) {
    Arrive(quiet);
    Wait(quiet);
    log.emplace_back(clock_.Now(), newest_);
  }
  for (const auto& [time, revision] : log) EXPECT_EQ(At(time)->revision, revision);
  const Status early = At(begin - Seconds(60)).status();
  testing::Transcribe(early.message());
  // Only a read from the cluster can show that nothing was written since.
  const Status late = At(clock_.Now() + Seconds(5)).status();
  testing::Transcribe(late.message());
}

TEST_F(TimeSearchTest, ReportsTheCandidateRevisionsForATimeDuringAnInterruption) {
  Arrive(2);
  Wait(2);
  const WallTime before = clock_.Now();
  const std::int64_t known = newest_;
  clock_.Advance(Seconds(100));
  Arrive(3);
  Wait(2);
  EXPECT_EQ(At(before)->revision, known);
  const Status vague = At(before + Seconds(50)).status();
  EXPECT_EQ(vague.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(
      vague.message(), {" " + std::to_string(known) + " ", " " + std::to_string(newest_)}));
  EXPECT_EQ(Find({.revision = known + 1})->revision, known + 1);
  EXPECT_EQ(At(clock_.Now())->revision, newest_);
}

TEST_F(TimeSearchTest, RefusesATimeThatAClockStepMadeAmbiguous) {
  const WallTime once = clock_.Now();
  Wait(20);
  Arrive(1);
  Wait(10);
  const WallTime twice = clock_.Now() - Seconds(2);
  clock_.StepWall(-Seconds(10));
  Wait(2);
  Arrive(1);
  Wait(20);
  const Status ambiguous = At(twice).status();
  EXPECT_EQ(ambiguous.code(), Code::kFailedPrecondition);
  testing::Transcribe(ambiguous.message());
  EXPECT_TRUE(HasRisk(At(once)->remarks, "time"));
  EXPECT_EQ(At(clock_.Now())->revision, newest_);
}

TEST_F(TimeSearchTest, RestoresEveryTimeThatItOffers) {
  std::mt19937 random(1);
  for (int step = 0; step < 40; ++step) {
    if (random() % 8 == 0) clock_.Advance(Seconds(random() % 30));
    if (random() % 15 == 0) clock_.StepWall(Seconds(static_cast<int>(random() % 40) - 20));
    Arrive(1);
    Wait(static_cast<int>(random() % 4));
  }
  ASSERT_TRUE(recorder_.Finish().ok());
  const std::vector<Range> ranges = FindCoverage(OpenReader(), Backups()).ranges;
  EXPECT_GT(ranges.size(), 2U);
  for (const Range& range : ranges) {
    for (const WallTime time : {range.from, range.from + (range.to - range.from) / 2, range.to}) {
      const Result<FoundMoment> found = Find({.time = time});
      ASSERT_TRUE(found.ok()) << found.status().message();
      EXPECT_GE(found->revision, range.first_revision);
      EXPECT_LE(found->revision, range.last_revision);
    }
  }
}

}  // namespace
}  // namespace warden::archive
