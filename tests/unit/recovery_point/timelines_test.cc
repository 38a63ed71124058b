// Tests what "latest", a time, a revision and a printed choice mean when there are several
// timelines. Hosts record their histories in turn, and upload them to one destination.
#include "exporter/recovery_point/timelines.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <regex>
#include <string>
#include <vector>

#include "exporter/archive/copies.h"
#include "exporter/archive/copy_names.h"
#include "exporter/backup/loss_record.h"
#include "exporter/base/text.h"
#include "exporter/recovery_point/resolve.h"
#include "exporter/recovery_point/verify.h"
#include "tests/unit/archive/recorded.h"
#include "tests/unit/recovery_point/backup_directory_fixture.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/process.h"

namespace warden::recovery_point {
namespace {

using std::chrono::hours;
using Values = std::map<std::string, std::string>;

Values ValuesOf(const testing::History& history, std::int64_t revision) {
  Values values;
  for (const std::size_t i : history.Visible(revision))
    values[history.records()[i].fields.key] = history.records()[i].fields.value;
  return values;
}

Values ValuesOf(const testing::History& history) {
  return ValuesOf(history, history.last());
}

// One process of the daemon, with its own clock.
class HostDaemon : public archive::ArchiveWriter {
 public:
  HostDaemon(Files& files, const Files::Path& directory, WallTime start)
      : ArchiveWriter(files, directory), writer_(backup::MakeId(start, 0)) {
    clock_.StepWall(start - clock_.Now());
  }

  // Records four writes, takes a backup, and records `writes` more, one per second.
  void Run(testing::History& history, int writes) {
    archive::Recorder recorder(store_, clock_, {.segment_time = Seconds(20), .writer = writer_});
    ASSERT_TRUE(recorder.Resume().ok());
    const std::int64_t next = *recorder.WatchFrom(history.last());
    ASSERT_TRUE(recorder.Accept(archive::FirstMessage(history.last())).ok());
    ASSERT_TRUE(recorder.Accept(archive::MessageWith(history, next, history.last())).ok());
    Write(recorder, history, 4);
    TakeBackup(history);
    Write(recorder, history, writes);
    ASSERT_TRUE(recorder.Finish().ok());
  }

  void TakeBackup(const testing::History& history) {
    backup::Manifest taken = AddBackup(history, clock_.Now());
    taken.host = catalogue_.filename();
    taken.writer = writer_;
    taken.verification_level = 3;
    ASSERT_TRUE(backup::WriteManifest(store_.files(), catalogue_, taken).ok());
  }

  WallTime now() const { return clock_.Now(); }
  const archive::ArchiveStore& store() const { return store_; }

 private:
  void Write(archive::Recorder& recorder, testing::History& history, int writes) {
    std::int64_t next = history.last() + 1;
    history.Play(writes);
    for (; next <= history.last(); ++next) {
      Confirm(recorder, next - 1);
      clock_.Advance(Seconds(1));
      ASSERT_TRUE(recorder.Accept(archive::MessageWith(history, next, next)).ok());
      ASSERT_TRUE(recorder.Look().ok());
    }
    clock_.Advance(Milliseconds(500));
    Confirm(recorder, history.last());
  }

  std::string writer_;
};

class TimelinesTest : public BackupDirectoryFixture {
 protected:
  TimelinesTest() {
    cluster_.backup->archive.emplace();
    production_.Play(5);
  }

  // Runs a daemon on the host from this time on, uploads its files, and returns when it stopped.
  WallTime Serve(const std::string& host, Seconds start, testing::History& history, int writes) {
    HostDaemon daemon(posix_, dir_ / host, start_ + start);
    daemon.Run(history, writes);
    clock_.Advance(std::max<Nanoseconds>(daemon.now() - clock_.Now(), Seconds(0)));
    source_.directory = dir_ / host;
    EXPECT_EQ(Copy().message(), "");
    const archive::StandingBoard board;
    const archive::CopierContext context{
        {.log = log_}, "prod", source_.directory, board, [] { return DigestKeys(); }, [] {}};
    EXPECT_EQ(archive::SegmentCopier(context, daemon.store(), destination_).Look({}).message(), "");
    return daemon.now();
  }

  // Copies the disk of production, and returns the history of the copy.
  testing::History Clone(const std::string& host) {
    std::filesystem::copy(dir_ / "prod", dir_ / host, std::filesystem::copy_options::recursive);
    testing::History clone = production_;
    clone.Reseed(7);
    return clone;
  }

  Result<RecoveryPoint> OpenOn(const std::string& host, Request request) {
    cluster_.backup->directory = dir_ / host;
    request.cluster = &cluster_;
    request.opens_keys = true;
    return Open(request, Recovery());
  }

  static Request Restore(Request request) {
    request.is_for_restore = request.is_preview = true;
    return request;
  }

  // Returns the keys that the request gives on the host, or the error as the only value.
  Values Read(const std::string& host, const Request& request, const testing::History& keys_of) {
    const Result<RecoveryPoint> point = OpenOn(host, request);
    if (!point.ok()) return {{"error", point.error().message()}};
    const std::int64_t revision = *point->FindRevision(Recovery());
    Values values;
    for (const testing::Written& each : keys_of.records()) {
      const auto value = *point->snapshot.value().ValueAt(each.fields.key, revision);
      if (value) values[each.fields.key] = *value;
    }
    return values;
  }

  // Returns the choices of a refusal, by the host that each names.
  std::map<std::string, Request> ListChoices(const std::string& host, const Request& request) {
    const std::string text = OpenOn(host, Restore(request)).status().message();
    const std::regex choice(R"(`--from (\S+) --at-(\w+) ([^ `]+)[^`]*` \([^)]*host (\w+))");
    std::map<std::string, Request> choices;
    for (std::sregex_iterator each(text.begin(), text.end(), choice), end; each != end; ++each) {
      Request& chosen = choices[(*each)[4]] = Restore({.source = (*each)[1]});
      if ((*each)[2] == "time") chosen.target.time = (*each)[3];
      if ((*each)[2] == "revision") chosen.target.revision = std::stoll((*each)[3]);
    }
    return choices;
  }

  void ExpectChoiceBetween(const std::string& host, const testing::History& other) {
    const auto choices = ListChoices(host, {.source = "latest"});
    ASSERT_EQ(choices.size(), 2U) << OpenOn(host, Restore({.source = "latest"})).status().message();
    EXPECT_EQ(Read(host, choices.at("prod"), production_), ValuesOf(production_));
    EXPECT_EQ(Read(host, choices.at("other"), other), ValuesOf(other));
    EXPECT_EQ(OpenOn(host, choices.at("other"))->location.point.value().host, "other");
  }

  Latest LatestForHost(const std::string& host) {
    cluster_.backup->directory = dir_ / host;
    return *ResolveLatestAt(cluster_, "far", {}, Recovery());
  }

  const WallTime start_ = clock_.Now();
  testing::History production_{3};
};

TEST_F(TimelinesTest, ACloneThatOutlivesTheOriginalNeedsAChoiceOnEveryHost) {
  Serve("prod", Seconds(0), production_, 4);
  testing::History clone = Clone("other");
  Serve("prod", Seconds(60), production_, 30);
  Serve("other", Seconds(70), clone, 200);
  for (const char* host : {"new", "prod", "other"}) {
    SCOPED_TRACE(host);
    ExpectChoiceBetween(host, clone);
  }
  EXPECT_TRUE(LatestForHost("prod").doubt.Is(kTimelineInDoubt));

  // A reader gets the same text as a warning, and the data of its own host.
  EXPECT_EQ(Read("prod", {.source = "latest"}, production_), ValuesOf(production_));
  EXPECT_TRUE(
      testing::HasParts(OpenOn("prod", {.source = "latest"})->location.remarks.back().found,
                        {OpenOn("prod", Restore({.source = "latest"})).status().message()}));
}

TEST_F(TimelinesTest, CommandsAboutOneBackupTakeTheOneThatARestoreWouldStartFrom) {
  Serve("prod", Seconds(0), production_, 4);
  testing::History clone = Clone("other");
  Serve("prod", Seconds(60), production_, 30);
  Serve("other", Seconds(70), clone, 200);
  for (const char* host : {"prod", "other"}) {
    SCOPED_TRACE(host);
    const std::string id = OpenOn(host, {.source = "latest"})->location.point.value().backup_id;
    EXPECT_EQ(ResolveBackup(cluster_, "latest", Recovery())->id, id);
    EXPECT_EQ(ResolveBackup(cluster_, "latest", Recovery())->host, host);
    EXPECT_EQ(VerifyBackups(cluster_, {"latest"}, Recovery())->backups.at(0).manifest.id, id);
  }
}

TEST_F(TimelinesTest, ATargetNeedsAChoiceOnlyIfTwoTimelinesHaveIt) {
  Serve("prod", Seconds(0), production_, 4);
  const std::int64_t fork = production_.last();
  testing::History clone = Clone("other");
  Serve("prod", Seconds(60), production_, 30);
  Serve("other", Seconds(70), clone, 60);

  const std::int64_t shared = production_.last() - 2;
  auto choices = ListChoices("new", {.source = "latest", .target = {.revision = shared}});
  ASSERT_EQ(choices.size(), 2U);
  EXPECT_EQ(Read("new", choices["prod"], production_), ValuesOf(production_, shared));
  EXPECT_EQ(Read("new", choices["other"], clone), ValuesOf(clone, shared));

  const WallTime time = start_ + Seconds(85);
  choices = ListChoices("new", {.source = "latest", .target = {.time = FormatTime(time)}});
  ASSERT_EQ(choices.size(), 2U);
  const ResolvedPoint point = OpenOn("new", choices["prod"])->location.point.value();
  EXPECT_EQ(point.time, time);
  EXPECT_EQ(Read("new", choices["prod"], production_), ValuesOf(production_, point.revision));

  EXPECT_EQ(Read("new", Restore({.source = "latest", .target = {.revision = fork}}), production_),
            ValuesOf(production_, fork));
}

TEST_F(TimelinesTest, ARevertedHostNeedsAChoiceForADay) {
  Serve("prod", Seconds(0), production_, 4);
  testing::History reverted = Clone("other");
  Serve("prod", Seconds(60), production_, 30);
  Serve("other", Seconds(3600), reverted, 8);
  ExpectChoiceBetween("new", reverted);
  ExpectChoiceBetween("other", reverted);
  EXPECT_FALSE(LatestForHost("other").doubt.ok());

  Serve("other", hours(25), reverted, 8);
  EXPECT_EQ(Read("new", Restore({.source = "latest"}), reverted), ValuesOf(reverted));
  EXPECT_TRUE(LatestForHost("other").doubt.ok());
  const RecoveryTarget earlier{.time = FormatTime(start_ + Seconds(3608))};
  EXPECT_NE(OpenOn("new", {.source = "latest", .target = earlier})->location.assembled, nullptr)
      << "`snapshot status` cannot describe a state in the history of a later backup";
  EXPECT_TRUE(LatestForHost("other").is_own);
  EXPECT_FALSE(LatestForHost("prod").is_own);
}

TEST_F(TimelinesTest, LatestIncludesTheNewerArchiveOfAReplica) {
  Serve("prod", Seconds(0), production_, 4);
  const WallTime end = Serve("replica", Seconds(30), production_, 20);
  for (const char* host : {"prod", "replica", "new"}) {
    SCOPED_TRACE(host);
    EXPECT_EQ(Read(host, Restore({.source = "latest"}), production_), ValuesOf(production_));
    EXPECT_EQ(Read(host, {.source = "latest"}, production_), ValuesOf(production_));
    EXPECT_EQ(OpenOn(host, {.source = "latest"})->location.point.value().time, end);
  }
  EXPECT_TRUE(LatestForHost("prod").is_own);
}

// A chain's first segment is uploaded before its record, and the host cannot decrypt the segment.
TEST_F(TimelinesTest, AHostRecognizesItsTimelineWhileANewChainIsBeingUploaded) {
  ASSERT_EQ(testing::Run({"age-keygen", "-o", dir_ / "key"}).exit_code, 0);
  const std::string recipient = testing::Run({"age-keygen", "-y", dir_ / "key"}).output;
  destination_.age_recipients = {std::string(Trim(recipient))};
  Configure(true);
  Serve("prod", Seconds(0), production_, 4);
  Serve("prod", Seconds(60), production_, 4);
  const std::string chain = archive::ArchiveStore(posix_, dir_ / "prod").List()->chains.back().id;
  std::vector<Files::Path> records;
  for (const auto& each : std::filesystem::recursive_directory_iterator(dir_ / "far")) {
    const auto name = archive::ParseChainRecordName(each.path().filename());
    if (name && name->chain == chain) records.push_back(each.path());
  }
  ASSERT_FALSE(records.empty());
  for (const Files::Path& record : records) std::filesystem::remove(record);

  const Latest latest = LatestForHost("prod");
  EXPECT_EQ(latest.doubt.message(), "");
  EXPECT_TRUE(latest.is_own);
}

TEST_F(TimelinesTest, ARecordedLossNeedsAChoiceUntilItIsAccepted) {
  const WallTime lost = Serve("prod", Seconds(0), production_, 30);
  testing::History emptied(9);
  emptied.Play(2);
  Serve("other", hours(30), emptied, 4);
  const backup::LossRecord record{
      .loss = diagnosis::FindLoss({archive::kClusterId, production_.last(), 0, lost},
                                  {archive::kClusterId, 2, 0, start_ + hours(30)})};
  ASSERT_TRUE(backup::SaveLossRecord(posix_, dir_ / "other", record).ok());
  ExpectChoiceBetween("other", emptied);
  EXPECT_TRUE(OpenOn("other", {.source = "latest", .prefers_backup = true, .needs_certainty = true})
                  .status()
                  .Is(kTimelineInDoubt));

  // The loss counts even if the earlier timeline cannot be listed.
  Configure(false);
  EXPECT_TRUE(testing::HasParts(OpenOn("other", Restore({.source = "latest"})).status().message(),
                                {"at least revision " + std::to_string(production_.last())}));
  ASSERT_TRUE(backup::AcceptLoss(posix_, dir_ / "other", false, clock_.Now()).ok());
  EXPECT_EQ(Read("other", Restore({.source = "latest"}), emptied), ValuesOf(emptied));
}

TEST_F(TimelinesTest, AnEmptyClusterNeverBecomesLatest) {
  Serve("prod", Seconds(0), production_, 10);
  HostDaemon(posix_, dir_ / "prod", clock_.Now() + Seconds(60)).TakeBackup(testing::History(9));
  clock_.Advance(Seconds(90));
  EXPECT_EQ(Read("prod", Restore({.source = "latest"}), production_), ValuesOf(production_));
}

TEST_F(TimelinesTest, TheEndHasOneTimeEvenIfTheChainsRecordLags) {
  Serve("prod", Seconds(0), production_, 10);
  const archive::ArchiveStore store(posix_, dir_ / "prod");
  archive::Chain chain = store.List()->chains.back();
  chain.covered -= Seconds(5);
  chain.covered_revision -= 5;
  ASSERT_TRUE(store.Save(chain).ok());
  Configure(false);

  const ResolvedPoint point = OpenOn("prod", {.source = "latest"})->location.point.value();
  const auto resolution = Resolve({.source = "latest", .cluster = &cluster_}, Recovery());
  EXPECT_GT(point.time, chain.covered);
  EXPECT_EQ(resolution->timeline.value().time, point.time);
}

TEST(IsSuperseded, TellsARestoreFromARehearsal) {
  const WallTime start{Seconds(1'795'428'900)};
  const WallTime now = start + hours(1000);
  const Timeline original{.cluster_id = 1,
                          .last_revision = 9,
                          .began = start,
                          .time = start + hours(1),
                          .successors = {2}};
  Timeline restored{.cluster_id = 2,
                    .last_revision = 9,
                    .began = original.time + Seconds(60),
                    .time = original.time + Seconds(90)};
  EXPECT_TRUE(IsSuperseded(original, restored, {}, now));
  EXPECT_FALSE(IsSuperseded(restored, original, {}, now)) << "the original ID has returned";

  restored.began = original.time - Seconds(60);
  restored.time = original.time + hours(48);
  EXPECT_FALSE(IsSuperseded(original, restored, {}, now)) << "both ran at the same time";
  Timeline reverted = original;
  reverted.began = restored.began + hours(1);
  reverted.time = restored.time - hours(1);
  reverted.is_given_up = true;
  EXPECT_FALSE(IsSuperseded(reverted, restored, {}, now)) << "it began during the rehearsal";
  restored.time = original.time + kOriginalAgeMax + hours(1);
  EXPECT_TRUE(IsSuperseded(original, restored, {}, now));
}

}  // namespace
}  // namespace warden::recovery_point
