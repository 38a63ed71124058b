#include "exporter/backup/revision_marks.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <optional>

#include "exporter/base/json.h"
#include "tests/unit/backup/worker_fixture.h"
#include "tests/unit/support/faulty_files.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/wait.h"

namespace warden::backup {
namespace {

using testing::MemoryFiles;

WallTime AtSecond(std::int64_t seconds) {
  return WallTime(Seconds(seconds));
}

class RevisionMarks : public ::testing::Test {
 protected:
  RevisionMarks() { EXPECT_TRUE(files_.MakeDirectories(kDirectory).ok()); }
  std::int64_t Load(std::uint64_t cluster_id) {
    const auto marks = LoadRevisionMarks(files_, kDirectory);
    EXPECT_TRUE(marks.ok()) << marks.status().message();
    if (!marks.ok()) return -1;
    const auto found = std::ranges::find(*marks, cluster_id, &RevisionMark::cluster_id);
    return found == marks->end() ? -1 : found->revision;
  }
  MemoryFiles files_;
};

TEST_F(RevisionMarks, OnlyRise) {
  EXPECT_EQ(Load(1), -1);
  ASSERT_TRUE(SaveRevisionMark(files_, kDirectory, {1, 100, AtSecond(1)}).ok());
  ASSERT_TRUE(SaveRevisionMark(files_, kDirectory, {1, 90, AtSecond(2)}).ok());
  EXPECT_EQ(Load(1), 100);
  ASSERT_TRUE(SaveRevisionMark(files_, kDirectory, {1, 110, AtSecond(3)}).ok());
  EXPECT_EQ(*LoadRevisionMarks(files_, kDirectory),
            (std::vector<RevisionMark>{{1, 110, AtSecond(3)}}));
}

TEST_F(RevisionMarks, AreOfEachClusterForItself) {
  ASSERT_TRUE(SaveRevisionMark(files_, kDirectory, {1, 100, AtSecond(1)}).ok());
  ASSERT_TRUE(SaveRevisionMark(files_, kDirectory, {2, 10, AtSecond(2)}).ok());
  EXPECT_EQ(Load(1), 100);
  EXPECT_EQ(Load(2), 10);
  for (std::uint64_t id = 3; id < 3 + kRevisionMarks; ++id) {
    ASSERT_TRUE(
        SaveRevisionMark(files_, kDirectory, {id, 1, AtSecond(static_cast<std::int64_t>(id))})
            .ok());
  }
  EXPECT_EQ(Load(1), -1) << "those that were seen last";
  EXPECT_EQ(Load(3), 1);
}

TEST_F(RevisionMarks, AreWrittenAnewWhereTheFileIsDamaged) {
  ASSERT_TRUE(WriteAtomically(files_, kDirectory / kRevisionsName, "no JSON").ok());
  EXPECT_EQ(LoadRevisionMarks(files_, kDirectory).status().code(), Code::kDataLoss);
  ASSERT_TRUE(SaveRevisionMark(files_, kDirectory, {1, 100, AtSecond(1)}).ok());
  EXPECT_EQ(Load(1), 100);
}

// Of one that is damaged in part, the rest is kept.
TEST_F(RevisionMarks, AreKeptWhereTheyMakeSense) {
  ASSERT_TRUE(SaveRevisionMark(files_, kDirectory, {1, 100, AtSecond(1)}).ok());
  ParsedJson json = *ParseJson(*files_.ReadAll(kDirectory / kRevisionsName, 1 << 16));
  for (const char* damage : {R"({"revision": "x", "at": "2026-11-23T10:00:00Z"})", "[]", "7"}) {
    json["clusters"]["2"] = ParsedJson::parse(damage);
    ASSERT_TRUE(WriteAtomically(files_, kDirectory / kRevisionsName, json.dump()).ok());
    EXPECT_EQ(LoadRevisionMarks(files_, kDirectory).status().code(), Code::kDataLoss) << damage;
    ASSERT_TRUE(SaveRevisionMark(files_, kDirectory, {1, 90, AtSecond(2)}).ok());
    EXPECT_EQ(Load(1), 100);
    EXPECT_EQ(Load(2), -1);
  }
}

class Marker : public RevisionMarks {
 protected:
  Status Mark(std::int64_t revision, std::uint64_t cluster_id = 1) {
    return marker_.Mark(files_, kDirectory, RevisionMark{cluster_id, revision, AtSecond(revision)},
                        now_);
  }
  void Pass(Nanoseconds time) { now_ += std::chrono::duration_cast<SteadyTime::duration>(time); }

  RevisionMarker marker_;
  SteadyTime now_{Seconds(1'000)};
};

// The last that was seen is written as well, though nothing is seen any more.
TEST_F(Marker, WritesTheEndOfAClusterDown) {
  ASSERT_TRUE(Mark(100).ok());
  EXPECT_EQ(Load(1), 100) << "at once";
  Pass(Seconds(1));
  ASSERT_TRUE(Mark(200).ok());
  EXPECT_EQ(Load(1), 100) << "not all the time";
  Pass(kMarkInterval - Seconds(2));
  ASSERT_TRUE(Mark(200).ok());
  EXPECT_EQ(Load(1), 100);
  Pass(Seconds(1));
  ASSERT_TRUE(Mark(200).ok());
  EXPECT_EQ(Load(1), 200);
}

TEST_F(Marker, TriesAgainWhatFailed) {
  testing::FaultyFiles faulty(files_, Code::kUnknown);
  ASSERT_TRUE(Mark(100).ok());
  Pass(kMarkInterval);
  const RevisionMark seen{1, 200, AtSecond(2)};
  faulty.FailFrom(1);
  EXPECT_FALSE(marker_.Mark(faulty, kDirectory, seen, now_).ok());
  faulty.FailNever();
  EXPECT_TRUE(marker_.Mark(faulty, kDirectory, seen, now_).ok()) << "not at once";
  EXPECT_EQ(Load(1), 100);
  Pass(kMarkInterval);
  EXPECT_TRUE(marker_.Mark(faulty, kDirectory, seen, now_).ok());
  EXPECT_EQ(Load(1), 200);
}

TEST_F(Marker, WritesWhatIsNewAndNothingElse) {
  testing::FaultyFiles broken(files_, Code::kUnknown);
  broken.FailFrom(1);
  EXPECT_TRUE(marker_.Mark(broken, kDirectory, std::nullopt, now_).ok());
  ASSERT_TRUE(Mark(100).ok());
  Pass(kMarkInterval);
  for (const std::int64_t revision : {100, 90}) {
    const RevisionMark seen{1, revision, AtSecond(500)};
    EXPECT_TRUE(marker_.Mark(broken, kDirectory, seen, now_).ok()) << "the disk is left alone";
    EXPECT_TRUE(marker_.MarkLast(broken, kDirectory, seen).ok());
  }
  ASSERT_TRUE(Mark(5, 2).ok());
  EXPECT_EQ(Load(2), 5) << "of another cluster it is";
}

TEST_F(Marker, WritesTheLastAtTheEnd) {
  ASSERT_TRUE(Mark(100).ok());
  ASSERT_TRUE(marker_.MarkLast(files_, kDirectory, RevisionMark{1, 200, AtSecond(2)}).ok());
  EXPECT_EQ(Load(1), 200);
}

class MarkingWorker : public WorkerTest {};

// A clock that stands still lets no interval pass.
TEST_F(MarkingWorker, WritesWhatItSawLastBeforeItEnds) {
  std::atomic<std::int64_t> revision = 100;
  settings_.highest_revision = [&revision]() -> std::optional<RevisionMark> {
    return RevisionMark{1, revision.load(), AtSecond(1)};
  };
  const auto written = [this] {
    const auto marks = LoadRevisionMarks(disk_, kDirectory);
    return marks.ok() && !marks->empty() ? marks->front().revision : -1;
  };
  Start();
  testing::WaitWhile([&] { return written() != 100; });
  revision = 200;
  worker_.reset();
  EXPECT_EQ(written(), 200);
}

// A file that cannot be read now is not lost.
TEST_F(RevisionMarks, StayWhereTheDiskFails) {
  ASSERT_TRUE(SaveRevisionMark(files_, kDirectory, {1, 100, AtSecond(1)}).ok());
  testing::FaultyFiles faulty(files_, Code::kUnknown);
  faulty.FailNth(1);
  EXPECT_FALSE(SaveRevisionMark(faulty, kDirectory, {2, 100, AtSecond(1)}).ok());
  EXPECT_EQ(Load(1), 100);
}

}  // namespace
}  // namespace warden::backup
