// Tests that a replacement survives lost answers, and that nothing is removed when the others could
// not continue.
#include "exporter/upkeep/replace.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "exporter/backup/origins.h"
#include "exporter/restore/run/journal.h"
#include "exporter/upkeep/replace_member.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/no_resolver.h"
#include "tests/unit/support/recorded_progress.h"
#include "tests/unit/support/recording_logger.h"
#include "tests/unit/upkeep/fake_lock.h"
#include "tests/unit/upkeep/fake_upkeep.h"

namespace warden::upkeep {
namespace {

using testing::FakeUpkeep;
using Calls = std::vector<std::string>;

const Files::Path kData = "/var/lib/etcd";
constexpr int kLost = 2;  // the number of the member that is replaced

// The machine of member 2. Its etcd answers while it runs.
class FakeMachine final : public machine::MemberNode {
 public:
  explicit FakeMachine(FakeUpkeep& upkeep) : upkeep_(upkeep) {}

  Findings CheckStart(const machine::StartConditions& /*conditions*/,
                      const std::string& /*initial_cluster*/) override {
    return {};
  }
  machine::EtcdLog ReadLog() override { return {}; }
  Status Stop() override {
    if (std::exchange(runs_, false)) events.emplace_back("stop");
    upkeep_.Change([](etcd::ClusterView& view) {
      testing::FailStatus(view.endpoints.at(kLost - 1), etcd::Reason::kConnect);
    });
    return {};
  }
  Status Start() override {
    runs_ = true;
    events.emplace_back("start");
    upkeep_.Change([](etcd::ClusterView& view) {
      etcd::EndpointView& endpoint = view.endpoints.at(kLost - 1);
      endpoint = testing::MakeEndpoint(kLost, "3.6.4", {});
      endpoint.member_list.reset();
      endpoint.status.value->member_id = FakeUpkeep::kAddedId;
    });
    return {};
  }
  Status SetJoin(const std::string& initial_cluster) override {
    const std::string event = "join " + initial_cluster;
    if (events.empty() || events.back() != event) events.push_back(event);
    return join;
  }
  Status SetJoined(const std::string& initial_cluster) override {
    events.push_back("joined " + initial_cluster);
    return {};
  }
  std::string StopCommand() const override { return "systemctl stop etcd"; }
  std::string StartCommand() const override { return "systemctl start etcd"; }

  Status join;  // how SetJoin ends
  Calls events;

 private:
  FakeUpkeep& upkeep_;
  bool runs_ = true;
};

class ReplaceTest : public ::testing::Test {
 protected:
  ReplaceTest() {
    EXPECT_TRUE(files_.MakeDirectories(kData / "member" / "snap").ok());
    EXPECT_TRUE(WriteAtomically(files_, kData / "member" / "snap" / "db", "old").ok());
  }

  Status Run() { return Replace(journal_, context_); }
  static std::string UrlOf(int n) { return testing::MakeMember(n).peer_urls.front(); }

  testing::MemoryFiles files_;
  testing::FakeCluster cluster_;
  FakeUpkeep upkeep_{cluster_};
  FakeMachine machine_{upkeep_};
  const SystemClock clock_{};
  collector::HashCheck hashes_{
      .outcome = collector::HashCheck::Outcome::kCompared,
      .compared = 3,
      .agreeing = {testing::kMemberIds[1], testing::kMemberIds[3], FakeUpkeep::kAddedId}};
  int saved_ = 0;
  ReplacerContext context_{.env = {.files = files_, .clock = clock_},
                           .cluster = cluster_,
                           .upkeep = upkeep_,
                           .node = machine_,
                           .save_snapshot =
                               [this](const Files::Path& /*file*/) {
                                 ++saved_;
                                 return Status();
                               },
                           .compare_hashes = [this] { return hashes_; },
                           .timeout = Seconds(60),
                           .pause = Milliseconds(1)};
  ReplaceJournal journal_ = BeginJournal(
      {.member = "m2", .old_id = testing::MakeMember(kLost).id, .peer_urls = {UrlOf(kLost)}},
      {{.name = "m2", .data_dir = kData}}, clock_.Now(), 7);
};

TEST_F(ReplaceTest, RemovesOnlyAfterTheSettingsAreRight) {
  const Status done = Run();
  ASSERT_TRUE(done.ok()) << done.message();
  ASSERT_EQ(machine_.events.size(), 4U);
  EXPECT_EQ(machine_.events[0], "stop");
  EXPECT_EQ(machine_.events[1], "join m3=" + UrlOf(3) + ",m1=" + UrlOf(1) + ",m2=" + UrlOf(2));
  EXPECT_EQ(machine_.events[2], "start");
  EXPECT_TRUE(machine_.events[3].starts_with("joined ")) << machine_.events[3];
  EXPECT_EQ(upkeep_.calls(), (Calls{"remove m2", "add learner at " + UrlOf(2), "promote 99"}));
  EXPECT_EQ(saved_, 1);
  EXPECT_EQ(journal_.step, ReplaceStep::kDone);
  EXPECT_FALSE(files_.Stat(kData / "member").ok()) << "the old data is aside";
  EXPECT_TRUE(Run().ok());
  EXPECT_EQ(upkeep_.calls().size(), 3U) << "nothing is left to do";
}

TEST_F(ReplaceTest, SurvivesLostAnswers) {
  upkeep_.LoseAnswers(3);
  const Status done = Run();
  ASSERT_TRUE(done.ok()) << done.message();
  EXPECT_EQ(upkeep_.calls(), (Calls{"remove m2", "add learner at " + UrlOf(2), "promote 99"}));
}

TEST_F(ReplaceTest, StartsTheOldMemberAgainIfItsSettingsCannotBeChanged) {
  machine_.join = Status(Code::kFailedPrecondition, "--initial-cluster is missing");
  const Status done = Run();
  EXPECT_EQ(done.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(done.message(), {machine_.join.cause()}));
  EXPECT_EQ(machine_.events.back(), "start");
  EXPECT_EQ(upkeep_.calls(), Calls());
  EXPECT_TRUE(files_.Stat(kData / "member" / "snap" / "db").ok());
}

// It would come back under its old id without what it had acknowledged.
TEST_F(ReplaceTest, StartsNoOldMemberWithoutData) {
  ASSERT_TRUE(files_.Remove(kData / "member" / "snap" / "db").ok());
  machine_.join = Status(Code::kFailedPrecondition, "--initial-cluster is missing");
  const Status done = Run();
  EXPECT_EQ(done.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(done.message(), {machine_.join.cause()}));
  EXPECT_EQ(machine_.events.back().substr(0, 4), "join");
}

TEST_F(ReplaceTest, RemovesNoMemberThatRunsOnAnotherMachine) {
  upkeep_.Change([](etcd::ClusterView& view) { view.endpoints.push_back(view.endpoints[1]); });
  const Status done = Run();
  EXPECT_EQ(done.code(), Code::kFailedPrecondition);
  EXPECT_EQ(machine_.events, (Calls{"stop", "start"}));
  EXPECT_EQ(upkeep_.calls(), Calls());
}

TEST_F(ReplaceTest, AMemberThatRejectsTheLoginIsStillRunning) {
  upkeep_.Change([](etcd::ClusterView& view) {
    testing::FailStatus(view.endpoints[1], etcd::Reason::kUnauthenticated);
    view.endpoints.push_back(view.endpoints[1]);  // survives the stop, as on another host
  });
  ReplaceJournal interrupted = journal_;
  interrupted.step = ReplaceStep::kSaved;
  const auto look = LookAtMembers(cluster_, clock_, Milliseconds(500), {});
  ASSERT_TRUE(look.ok());
  EXPECT_FALSE(IsContinued(interrupted, *look, interrupted.started));

  EXPECT_EQ(Run().code(), Code::kFailedPrecondition);
  EXPECT_EQ(machine_.events, (Calls{"stop", "start"}));
  EXPECT_EQ(upkeep_.calls(), Calls());
}

TEST_F(ReplaceTest, AddsAnotherLearnerIfTheFirstWasRemoved) {
  journal_.step = ReplaceStep::kStarted;
  journal_.new_id = 98;
  const Status removed = Run();
  EXPECT_EQ(removed.code(), Code::kAborted) << removed.message();
  EXPECT_EQ(journal_.step, ReplaceStep::kRemoved);
  EXPECT_EQ(journal_.old_id, 98U);
  upkeep_.Remove({.url = {}}, testing::MakeMember(kLost).id, {});
  const Status done = Run();
  EXPECT_TRUE(done.ok()) << done.message();
}

// Somebody has replaced the member by hand after the removal.
TEST_F(ReplaceTest, TakesNoVoterForItsLearner) {
  journal_.step = ReplaceStep::kMoved;
  journal_.old_id = 98;
  const Status done = Run();
  EXPECT_EQ(done.code(), Code::kAborted);
  EXPECT_EQ(machine_.events, Calls()) << "its etcd keeps running";
  EXPECT_TRUE(testing::HasParts(done.message(), {"m2 (91bc3c398fb3c146)"}));
}

TEST_F(ReplaceTest, ContinuesOnlyWorkThatHasChangedTheCluster) {
  const auto continues = [&](Seconds age) {
    const auto look = LookAtMembers(cluster_, clock_, Milliseconds(500), {});
    return IsContinued(journal_, *look, journal_.started + age);
  };
  EXPECT_FALSE(continues(Seconds(0))) << "the member answers";
  journal_.step = ReplaceStep::kSaved;
  ASSERT_TRUE(machine_.Stop().ok());
  EXPECT_TRUE(continues(Seconds(3600))) << "the run ended after it had stopped the member";
  EXPECT_FALSE(continues(Seconds(90'000))) << "the member can be stopped for another reason";
  journal_.step = ReplaceStep::kRemoving;
  EXPECT_TRUE(continues(Seconds(3600)));
  upkeep_.Remove({.url = {}}, journal_.old_id, {});
  EXPECT_TRUE(continues(Seconds(90'000)));
  upkeep_.AddLearner({.url = {}}, {UrlOf(kLost)}, {});
  EXPECT_FALSE(continues(Seconds(0))) << "another user has added a member at this address";
  journal_.step = ReplaceStep::kDone;
  EXPECT_FALSE(continues(Seconds(0)));
}

TEST_F(ReplaceTest, RemovesNothingIfAnotherMemberHasFailedMeanwhile) {
  upkeep_.Change([](etcd::ClusterView& view) { testing::FailStatus(view.endpoints.at(2)); });
  const Status done = Run();
  EXPECT_EQ(done.code(), Code::kFailedPrecondition) << done.message();
  EXPECT_EQ(upkeep_.calls(), Calls());
  EXPECT_EQ(machine_.events, Calls());
}

TEST_F(ReplaceTest, AContinuedRunLooksAtTheOthersBeforeTheRemoval) {
  journal_.step = ReplaceStep::kRemoving;
  context_.timeout = Milliseconds(100);
  ASSERT_TRUE(machine_.Stop().ok());
  upkeep_.Change([](etcd::ClusterView& view) { testing::FailStatus(view.endpoints.at(2)); });
  const Status done = Run();
  EXPECT_TRUE(testing::HasParts(done.message(), {"m3 (a5c40fe21b7d396)"}));
  EXPECT_EQ(journal_.step, ReplaceStep::kRemoving);
  EXPECT_EQ(upkeep_.calls(), Calls());
}

TEST_F(ReplaceTest, KeepsTheAlarmIfTheOthersHaveDifferentData) {
  const std::uint64_t old = journal_.old_id;
  upkeep_.Change([&](etcd::ClusterView& view) {
    for (etcd::EndpointView& endpoint : view.endpoints) {
      endpoint.status.value->alarms = {{old, etcd::AlarmType::kCorrupt}};
    }
  });
  hashes_.mismatched = {testing::MakeMember(1), testing::MakeMember(3)};
  const Status done = Run();
  EXPECT_EQ(done.code(), Code::kDataLoss);
  EXPECT_EQ(upkeep_.calls(), Calls());
  hashes_.mismatched.clear();
  const Status again = Run();
  ASSERT_TRUE(again.ok()) << again.message();
  EXPECT_EQ(upkeep_.calls().at(1), "end CORRUPT of " + std::to_string(old));
}

TEST_F(ReplaceTest, ReadsItsJournalAgain) {
  journal_.wal_dir = "/var/lib/wal";
  journal_.step = ReplaceStep::kAdded;
  journal_.new_id = FakeUpkeep::kAddedId;
  ASSERT_TRUE(SaveReplaceJournal(files_, journal_).ok());
  const auto read = LoadReplaceJournal(files_, kData);
  ASSERT_TRUE(read.ok()) << read.error().message();
  EXPECT_EQ(DumpJson(ToJson(**read)), DumpJson(ToJson(journal_)));
  ASSERT_TRUE(WriteAtomically(files_, *ReplaceJournalPath(files_, kData), "{}").ok());
  EXPECT_EQ(LoadReplaceJournal(files_, kData).error().code(), Code::kDataLoss);
  EXPECT_FALSE(*LoadReplaceJournal(files_, "/srv/etcd"));
}

// The whole procedure, from the search for the fault to the last step.
class ReplaceMemberTest : public ReplaceTest {
 protected:
  void LoseData() {
    ASSERT_TRUE(files_.Remove(kData / "member" / "snap" / "db").ok());
    ASSERT_TRUE(machine_.Stop().ok());
    machine_.events.clear();
  }
  Result<ReplaceOutcome> Prepare() { return PrepareReplacement(options_, context_); }
  Status Execute() { return ExecuteReplacement(journal_, options_, context_, lock_); }

  testing::RecordingLogger log_;
  testing::RecordedProgress progress_;
  testing::FakeLock lock_;
  ReplaceOptions options_{
      .target = {{.name = "m2", .peer_urls = {UrlOf(kLost)}, .data_dir = kData}}};
  testing::NoResolver resolver_;
  const ReplaceContext context_{
      {files_, clock_, log_, progress_, resolver_}, cluster_, upkeep_, machine_};
};

TEST_F(ReplaceMemberTest, RefusesAMemberThatWorksUnlessForced) {
  EXPECT_TRUE(Prepare().status().message().ends_with("--force")) << Prepare().status().message();
  options_.replaces_good_data = true;
  ASSERT_TRUE(Prepare().ok());
  EXPECT_TRUE(Prepare()->journal.has_value());
}

TEST_F(ReplaceMemberTest, APreviewReportsWhetherTheRunNeedsForce) {
  options_.is_preview = true;
  for (const bool is_forced : {false, true}) {
    options_.replaces_good_data = is_forced;
    const auto prepared = Prepare();
    ASSERT_TRUE(prepared.ok()) << prepared.status().message();
    EXPECT_EQ(prepared->verdict.needs_force, !is_forced);
  }
}

TEST_F(ReplaceMemberTest, APreviewGivesNoJournalToExecute) {
  LoseData();
  options_.is_preview = true;
  const auto prepared = Prepare();
  ASSERT_TRUE(prepared.ok()) << prepared.status().message();
  EXPECT_FALSE(prepared->journal.has_value());
  EXPECT_EQ(prepared->verdict.diagnosis, "data_lost");
  EXPECT_FALSE(prepared->verdict.needs_force);
  EXPECT_GT(progress_.steps.size(), 1U);
  EXPECT_TRUE(upkeep_.calls().empty());
  EXPECT_TRUE(machine_.events.empty());
}

TEST_F(ReplaceMemberTest, SavesTheMemberListWithTheSnapshotBeforeItStopsEtcd) {
  machine_.join = {Code::kFailedPrecondition, "the settings have an unknown form"};
  EXPECT_EQ(Execute().code(), Code::kFailedPrecondition);
  EXPECT_TRUE(files_.Stat(journal_.snapshot).ok());
  const Files::Path origins = kData.parent_path() / backup::kOriginsDirectory;
  const auto lists = files_.List(origins);
  ASSERT_TRUE(lists.ok());
  EXPECT_NE(files_.ReadAll(origins / lists->at(0).name, 1 << 16)->find(UrlOf(3)),
            std::string::npos);
  EXPECT_TRUE(lock_.held.empty());
}

TEST_F(ReplaceMemberTest, ContinuesAnUnfinishedReplacement) {
  LoseData();
  journal_.step = ReplaceStep::kRemoving;
  ASSERT_TRUE(SaveReplaceJournal(files_, journal_).ok());
  const auto prepared = Prepare();
  ASSERT_TRUE(prepared.ok()) << prepared.status().message();
  EXPECT_EQ(prepared->journal.value().id, journal_.id);
  EXPECT_EQ(prepared->verdict.diagnosis, "unfinished");
}

TEST_F(ReplaceMemberTest, ChangesNothingDuringARestore) {
  const auto restore_lock = restore::LockRuns(files_, kData);
  ASSERT_TRUE(restore_lock.ok());
  EXPECT_EQ(Execute().code(), Code::kFailedPrecondition);
  EXPECT_TRUE(machine_.events.empty());
  EXPECT_TRUE(cluster_.asked().empty());
}

}  // namespace
}  // namespace warden::upkeep
