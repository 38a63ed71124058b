// Tests how daemon restarts, including on a rolled-back host, appear at a destination.
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <string>

#include "exporter/archive/copies.h"
#include "exporter/archive/coverage.h"
#include "tests/unit/archive/recorded.h"
#include "tests/unit/support/recording_logger.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::archive {
namespace {

struct RestartFiles {
  testing::TempDir dir_;
  PosixFiles files_;
};

class RestartTest : public ::testing::Test, protected RestartFiles, protected ArchiveWriter {
 protected:
  RestartTest() : ArchiveWriter(files_, dir_ / "backups") {
    destination_.name = "far";
    destination_.remote = (dir_ / "far").string();
    history_.Play(10);
    AddBackup(history_, clock_.Now());
    Serve("first", history_, 5);
  }

  // Runs one archiving process while the cluster receives this many more writes.
  void Serve(const std::string& writer, testing::History& history, int writes) {
    Recorder recorder(store_, clock_, {.segment_time = Seconds(2), .writer = writer});
    ASSERT_TRUE(recorder.Resume().ok());
    std::int64_t next = *recorder.WatchFrom(history.last());
    ASSERT_TRUE(recorder.Accept(FirstMessage(history.last())).ok());
    ASSERT_TRUE(recorder.Accept(MessageWith(history, next, history.last())).ok());
    next = history.last() + 1;
    history.Play(writes);
    for (; next <= history.last(); ++next) {
      clock_.Advance(Milliseconds(500));
      Confirm(recorder, next - 1);
      clock_.Advance(Milliseconds(500));
      ASSERT_TRUE(recorder.Accept(MessageWith(history, next, next)).ok());
      ASSERT_TRUE(recorder.Look().ok());
    }
    clock_.Advance(Milliseconds(500));
    Confirm(recorder, history.last());
    ASSERT_TRUE(recorder.Finish().ok());
  }

  // Also checks that no file at the destination is overwritten with different content.
  void Copy() {
    SegmentCopier copier({{.clock = real_clock_, .log = log_},
                          "prod",
                          catalogue_,
                          status_,
                          [&] { return keys_; },
                          [] {}},
                         store_, destination_);
    ASSERT_EQ(copier.Look({}).message(), "");
    for (const auto& entry : std::filesystem::recursive_directory_iterator(dir_ / "far")) {
      if (!entry.is_regular_file()) continue;
      const std::string bytes = *files_.ReadAll(entry.path(), 1 << 24);
      EXPECT_EQ(written_.try_emplace(entry.path(), bytes).first->second, bytes) << entry.path();
    }
  }

  std::unique_ptr<RemoteArchive> OpenRemote() {
    return *RemoteArchive::Open(files_, {.destination = destination_,
                                         .scratch = dir_ / "scratch",
                                         .deadline = {.at = real_clock_.Steady() + Seconds(60)}});
  }
  // The newest revision of a state, which identifies its timeline.
  std::string NewestOf(const ArchiveReader& reader, const Moment& moment) {
    const Result<FoundMoment> found = Find(reader, moment);
    if (!found.ok()) return found.error().message();
    std::string link = found->position.link;
    const auto visit = [&](const ArchivedRevision& each) {
      if (each.revision <= found->revision) link = LinkTo(each.content);
      return each.revision < found->revision;
    };
    EXPECT_TRUE(archive::History(reader, reader.EraOf(found->base.manifest))
                    .ForEachAfter(found->position, visit, {})
                    .ok());
    return FormatHex(link);
  }
  static std::string NewestOf(const testing::History& history) {
    const auto events = MessageWith(history, history.last(), history.last()).events;
    return FormatHex(LinkTo(EncodeRevision(history.last(), events)));
  }
  void SaveImage() {
    std::filesystem::copy(catalogue_, dir_ / "image", std::filesystem::copy_options::recursive);
  }
  void SetBack() {
    std::filesystem::remove_all(catalogue_);
    std::filesystem::rename(dir_ / "image", catalogue_);
  }

  SystemClock real_clock_;
  testing::RecordingLogger log_;
  StandingBoard status_;
  config::DestinationConfig destination_;
  testing::History history_{3};
  std::map<std::string, std::string> written_;
};

TEST_F(RestartTest, OnlyTheSameProcessContinuesAChain) {
  Serve("first", history_, 3);
  EXPECT_EQ(store_.List()->chains.size(), 1U);
  Serve("second", history_, 3);
  const std::vector<Chain> chains = store_.List()->chains;
  ASSERT_EQ(chains.size(), 2U);
  EXPECT_EQ(chains[1].follows, chains[0].id);
  EXPECT_FALSE(chains[0].is_open());
}

TEST_F(RestartTest, ANewProcessKnowsWhenTheHistoryWasLastSeen) {
  const WallTime stopped = clock_.Now();
  clock_.Advance(Seconds(3600));
  Recorder recorder(store_, clock_, {.writer = "second"});
  ASSERT_TRUE(recorder.Resume().ok());
  EXPECT_LE(std::chrono::abs(recorder.LastSeen() - stopped), Seconds(1));
}

TEST_F(RestartTest, LeavesNoGapLocallyOrAtTheDestination) {
  const std::int64_t before = history_.last();
  const WallTime pause = clock_.Now() + Seconds(30);
  clock_.Advance(Seconds(60));
  Serve("second", history_, 4);
  Serve("third", history_, 0);
  Serve("fourth", history_, 4);
  Copy();
  const auto remote = OpenRemote();
  for (const ArchiveReader& reader :
       {OpenReader(), *ArchiveReader::Open(nullptr, remote.get(), keys_)}) {
    const Coverage coverage = FindCoverage(reader, Backups());
    ASSERT_EQ(coverage.ranges.size(), 1U);
    EXPECT_EQ(coverage.ranges[0].last_revision, history_.last());
    EXPECT_TRUE(coverage.holes.empty());
    EXPECT_EQ(Find(reader, {.time = pause})->revision, before);
    EXPECT_EQ(NewestOf(reader, {}), NewestOf(history_));
  }
}

class IdleRestartTest : public ArchiveTest {
 protected:
  // As after a restore that bumped the revision, the watch has no changes for the newest revision.
  void Watch(Recorder& recorder) {
    ASSERT_EQ(*recorder.WatchFrom(history_.last()), history_.last());
    ASSERT_TRUE(recorder.Accept(FirstMessage(history_.last())).ok());
    for (int i = 0; i < 10; ++i) {
      clock_.Advance(Seconds(1));
      Confirm(recorder, history_.last());
      ASSERT_TRUE(recorder.Look().ok());
    }
    ASSERT_TRUE(recorder.Finish().ok());
  }

  testing::History history_{3};
};

TEST_F(IdleRestartTest, EqualRevisionsLeaveNoGap) {
  history_.Play(10);
  const std::int64_t idle = history_.last();
  AddBackup(history_, clock_.Now());
  std::vector<WallTime> moments;
  for (const std::string writer : {"first", "first", "second", "third"}) {
    Recorder recorder(store_, clock_, {.writer = writer});
    ASSERT_TRUE(recorder.Resume().ok());
    for (int connection = 0; connection < 2; ++connection) {
      clock_.Advance(Seconds(20));
      Watch(recorder);
      moments.insert(moments.end(), {clock_.Now() - Seconds(5), clock_.Now() + Seconds(5)});
    }
    if (writer != "third") continue;
    history_.Play(1);
    ASSERT_TRUE(recorder.Accept(MessageWith(history_, idle + 1, idle + 1)).ok());
    Confirm(recorder, idle + 1);
    ASSERT_TRUE(recorder.Finish().ok());
  }
  moments.pop_back();
  const Coverage coverage = FindCoverage(OpenReader(), Backups());
  EXPECT_EQ(coverage.ranges.size(), 1U);
  EXPECT_TRUE(coverage.holes.empty());
  for (const WallTime moment : moments) {
    const Result<FoundMoment> found = Find({.time = moment});
    ASSERT_TRUE(found.ok()) << found.status().message();
    EXPECT_EQ(found->revision, idle);
  }
  EXPECT_EQ(Find({})->revision, idle + 1);
}

TEST_F(IdleRestartTest, WritesDuringThePauseLeaveAGapAndKeepTheEarlierWindow) {
  history_.Play(10);
  const std::int64_t idle = history_.last();
  AddBackup(history_, clock_.Now());
  Recorder first(store_, clock_, {.writer = "first"});
  Watch(first);
  const WallTime stopped = clock_.Now();
  history_.Play(3);
  clock_.Advance(Seconds(20));
  AddBackup(history_, clock_.Now());
  Recorder second(store_, clock_, {.writer = "second"});
  ASSERT_TRUE(second.Resume().ok());
  Watch(second);

  const Result<FoundMoment> before = Find({.time = stopped - Seconds(5)});
  ASSERT_TRUE(before.ok()) << before.status().message();
  EXPECT_EQ(before->revision, idle);
  EXPECT_FALSE(Find({.time = stopped + Seconds(10)}).ok());
}

TEST_F(RestartTest, TheTimesOfWritesDuringThePauseAreUnknown) {
  const WallTime pause = clock_.Now() + Seconds(30);
  history_.Play(3);
  clock_.Advance(Seconds(60));
  Serve("second", history_, 2);
  EXPECT_EQ(Find({.time = pause}).status().code(), Code::kFailedPrecondition);
  EXPECT_EQ(FindCoverage(OpenReader(), Backups()).ranges.size(), 2U);
  EXPECT_EQ(Find({})->revision, history_.last());
}

TEST_F(RestartTest, ALongPauseIsNotAssumedToBeIdle) {
  const WallTime pause = clock_.Now() + Seconds(1800);
  clock_.Advance(Seconds(3600));
  Serve("second", history_, 2);
  EXPECT_FALSE(Find({.time = pause}).ok());
  EXPECT_EQ(Find({})->revision, history_.last());
}

TEST_F(RestartTest, ARolledBackHostKeepsTwoHistoriesApart) {
  // The image is that of a running daemon, or of a stopped daemon.
  for (const std::string writer : {"first", "later"}) {
    destination_.put_only = writer == "later";
    Copy();
    SaveImage();
    testing::History abandoned = history_;
    Serve(writer, abandoned, 15);
    const WallTime abandoned_time = clock_.Now();
    Copy();
    SetBack();
    clock_.Advance(Seconds(60));
    history_.Reseed(7);
    Serve("after " + writer, history_, 4);
    AddBackup(history_, clock_.Now());
    Serve("after " + writer, history_, 3);
    Copy();
    const ArchiveDestination checked(store_, catalogue_, destination_, keys_);
    EXPECT_TRUE(checked.Check(checked.LoadState(), {}, {.at = real_clock_.Steady() + Seconds(60)})
                    ->repairs.empty());
    const auto remote = OpenRemote();
    const ArchiveReader reader = *ArchiveReader::Open(nullptr, remote.get(), keys_);
    EXPECT_EQ(NewestOf(OpenReader(), {}), NewestOf(history_));
    EXPECT_EQ(NewestOf(reader, {}), NewestOf(history_));
    EXPECT_EQ(NewestOf(reader, {.time = abandoned_time}), NewestOf(abandoned));
    const ArchiveReader both = *ArchiveReader::Open(&store_, remote.get(), keys_);
    EXPECT_EQ(NewestOf(both, {}), NewestOf(history_));
    EXPECT_EQ(NewestOf(both, {.time = abandoned_time}), NewestOf(abandoned));
  }
}

TEST_F(RestartTest, ACloneThatRanBesideItsOriginalIsLeftOut) {
  Copy();
  SaveImage();
  testing::History clone = history_;
  const WallTime cloned = clock_.Now();
  Serve("first", history_, 40);
  Copy();
  SetBack();
  clock_.StepWall(cloned + Seconds(10) - clock_.Now());
  clone.Reseed(7);
  Serve("clone", clone, 8);
  Copy();
  const auto remote = OpenRemote();
  const ArchiveReader reader = *ArchiveReader::Open(nullptr, remote.get(), keys_);
  EXPECT_EQ(reader.branches().size(), 1U);
  EXPECT_EQ(NewestOf(reader, {}), NewestOf(history_));
}

TEST_F(RestartTest, AnotherWriterOfTheSameChainIsReportedAndRepairsNothing) {
  Copy();
  SaveImage();
  testing::History abandoned = history_;
  Serve("first", abandoned, 1);
  Copy();
  SetBack();
  history_.Reseed(7);
  Serve("first", history_, 8);
  Copy();
  const ArchiveDestination checked(store_, catalogue_, destination_, keys_);
  const Result<CheckReport> report =
      checked.Check(checked.LoadState(), {}, {.at = real_clock_.Steady() + Seconds(60)});
  EXPECT_FALSE(report->faults.empty());
  EXPECT_TRUE(report->repairs.empty());
  EXPECT_EQ(NewestOf(OpenReader(), {}), NewestOf(history_));
}

}  // namespace
}  // namespace warden::archive
