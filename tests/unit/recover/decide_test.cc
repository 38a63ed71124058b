// Which way a recovery chooses, and when it refuses.
#include "exporter/recover/decide.h"

#include <gtest/gtest.h>

#include "exporter/base/text.h"
#include "exporter/remote/connection.h"

namespace warden::recover {
namespace {

using Indexes = std::vector<std::size_t>;

constexpr std::uint64_t kCluster = 0xA;
constexpr WallTime kNow{Seconds(1'800'000'000)};

// Begins with three stopped members that have revision 100.
class DecideTest : public ::testing::Test {
 protected:
  DecideTest() {
    for (const std::string name : {"a", "b", "c"}) {
      list_.push_back(
          {.id = list_.size() + 1, .name = name, .peer_urls = {"http://" + name + ":2380"}});
    }
    for (const Member& each : list_) {
      const MemberData data{.state = DataState::kWhole,
                            .cluster_id = kCluster,
                            .revision = 100,
                            .last_term = 2,
                            .last_index = 120,
                            .members = list_};
      situation_.members.push_back({.member = each, .machine = {{.member = each, .data = data}}});
    }
  }

  MemberFacts& At(std::size_t i) { return situation_.members[i]; }
  MemberData& Data(std::size_t i) { return At(i).machine.value().data; }
  void Lose(const Indexes& members) {
    for (const std::size_t i : members) Data(i) = {.state = DataState::kLost, .fault = "missing"};
  }
  // The members form a working cluster with the list in their data.
  void Work(const Indexes& members) {
    for (const std::size_t i : members) {
      At(i).machine.value().is_running = true;
      At(i).view = {.cluster_id = Data(i).cluster_id};
      for (const Member& each : Data(i).members) {
        const bool is_own = each == list_[i];
        At(i).view.members.push_back({each, is_own, is_own, is_own ? Data(i).revision : 0});
      }
    }
  }
  void Store(std::int64_t revision, Seconds age = Seconds(60)) {
    situation_.states.push_back({.cluster_id = kCluster,
                                 .revision = revision,
                                 .time = kNow - age,
                                 .is_latest = situation_.states.empty(),
                                 .members = list_});
  }
  Way Choose(const Wishes& wishes = {}) {
    decision_ = Decide(situation_, wishes);
    return decision_.way;
  }
  bool Refuses(const std::string& words) const {
    return Join(decision_.obstacles, " ").find(words) != std::string::npos;
  }

  Members list_;
  Situation situation_{.now = kNow};
  Decision decision_;
};

TEST_F(DecideTest, AWorkingClusterIsLeftAloneAlsoBehindItsOldBackups) {
  Work({0, 1, 2});
  Store(5000);
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(decision_.obstacles.empty());
}

TEST_F(DecideTest, AQuorumIsStartedAndTheLostMemberReplaced) {
  Store(100);
  EXPECT_EQ(Choose(), Way::kStart);
  Lose({1});
  EXPECT_EQ(Choose(), Way::kReplace);
  EXPECT_EQ(decision_.to_start, (Indexes{0, 2}));
  EXPECT_EQ(decision_.to_replace, Indexes{1});
}

TEST_F(DecideTest, OneMemberMayLagAndItsLogCounts) {
  Data(0).revision = 10;
  Data(1).revision = 90;
  Data(1).later_entries = 10;
  EXPECT_EQ(Choose(), Way::kStart);
  EXPECT_EQ(decision_.to_start.size(), 3U);
}

TEST_F(DecideTest, ACauseOutsideOfTheDataChangesNothing) {
  At(0).view.obstacles = At(1).view.obstacles = {"the certificate has expired"};
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("expired"));
}

TEST_F(DecideTest, MembersThatRunWithoutAQuorumAreNotRestored) {
  for (MemberFacts& each : situation_.members) each.machine.value().is_running = true;
  Store(100);
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("firewall"));
}

TEST_F(DecideTest, TheNewestOfMemberArchiveAndDatabaseIsUsed) {
  Lose({0, 1});
  Data(2).later_entries = 5;
  Store(105);
  EXPECT_EQ(Choose(), Way::kRebuild);
  EXPECT_EQ(decision_.source, 2U);
  situation_.states.front().revision = 106;
  EXPECT_EQ(Choose(), Way::kRestore);
  Data(1) = {.state = DataState::kDamaged, .cluster_id = kCluster, .revision = 107};
  EXPECT_EQ(Choose(), Way::kRebuild);
  EXPECT_EQ(decision_.source, 1U);
  EXPECT_FALSE(decision_.uses_log);
}

TEST_F(DecideTest, AnUnreachableMachineMustBeDeclaredGoneAndMustNotListen) {
  Lose({1});
  At(0).machine.reset();
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("--gone a"));
  EXPECT_EQ(Choose({.names_state = true}), Way::kNone);
  At(0).is_gone = true;
  EXPECT_EQ(Choose(), Way::kRebuild);
  EXPECT_EQ(decision_.to_restore, (Indexes{1, 2}));
  At(2).view.listening = list_[0].peer_urls;
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("listens"));
}

TEST_F(DecideTest, UnknownDataIsNeverTakenForLost) {
  Lose({0, 1});
  Data(2).state = DataState::kUnknown;
  Store(50);
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("cannot be judged"));
}

TEST_F(DecideTest, AnUnknownClusterIdIsNotAnotherCluster) {
  Data(0).cluster_id = 0;
  Work({1, 2});
  EXPECT_EQ(Choose(), Way::kStart) << "the ids of its members tell the cluster";
  Data(0).members[1].id = 9;
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("the log of a does not tell its cluster"));
  Work({0});
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(decision_.obstacles.empty());
}

TEST_F(DecideTest, ANewerDatabaseWithoutItsLogIsNeverPassedOver) {
  Lose({0, 1});
  Data(2) = {.state = DataState::kDamaged, .revision = 100, .members = list_};
  Store(50);
  EXPECT_EQ(Choose(), Way::kRebuild);
  Data(2).members[0].id = 9;
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("--from-member c"));
  EXPECT_EQ(Choose({.from_member = "c"}), Way::kRebuild);
  Data(2).revision = 50;
  EXPECT_EQ(Choose(), Way::kRestore);
}

TEST_F(DecideTest, AMemberThatHasFoundedAnEmptyClusterIsLost) {
  Data(0).revision = 7;
  Data(0).began_empty = true;
  Data(0).members = {list_[0]};
  Work({0, 1, 2});
  EXPECT_EQ(Choose(), Way::kReplace);
  EXPECT_EQ(decision_.to_replace, Indexes{0});
}

TEST_F(DecideTest, AClusterThatHasBegunAgainGetsItsOldHistoryUnlessThatIsLongAgo) {
  for (std::size_t i = 0; i < 3; ++i) Data(i).began_empty = true;
  Work({0, 1, 2});
  Store(100, Seconds(1));
  Store(5000);
  EXPECT_EQ(Choose(), Way::kRestore);
  EXPECT_EQ(decision_.state.value().revision, 5000);
  situation_.states.back().time = kNow - Seconds(7 * 86'400);
  EXPECT_EQ(Choose(), Way::kNone);
}

TEST_F(DecideTest, AnOldMemberThatReturnsDoesNotOutrankTheRestoredCluster) {
  Data(0).revision = 9000;
  Data(0).cluster_id = 0xB;
  Work({1, 2});
  EXPECT_EQ(Choose(), Way::kReplace);
  EXPECT_EQ(decision_.to_replace, Indexes{0});
}

TEST_F(DecideTest, AnOldDiskOfAnotherClusterNeverOverwritesAQuorum) {
  for (std::size_t i = 0; i < 3; ++i) Data(i).began_empty = true;
  Data(2).cluster_id = 0xB;
  Data(2).revision = 9000;
  Work({0, 1});
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("the current data is unknown"));
  Store(100);
  EXPECT_EQ(Choose(), Way::kReplace);
  EXPECT_EQ(decision_.to_replace, Indexes{2});
}

TEST_F(DecideTest, GoneMembersThatReturnDoNotReplaceTheRecoveredCluster) {
  Data(0).cluster_id = 0xB;
  Data(0).members = {list_[0]};
  At(0).machine.value().journal = {
      .stage = Stage::kDone, .cluster_id = 0xB, .old_cluster_id = kCluster};
  Work({1, 2});
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("recovery belongs to cluster b"));
  Work({0});
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_FALSE(decision_.obstacles.empty());
}

TEST_F(DecideTest, OldDataOfAHalfUndoneRestoreDoesNotReplaceTheRestoredData) {
  Data(0).cluster_id = 0xB;
  At(0).machine.value().journal = {
      .stage = Stage::kUndoing, .cluster_id = 0xB, .old_cluster_id = kCluster};
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("--from-member"));
  Lose({1, 2});
  EXPECT_EQ(Choose(), Way::kRebuild);
}

TEST_F(DecideTest, AMemberThatHasSplitOffByForceCondemnsNoOther) {
  for (std::size_t i = 0; i < 3; ++i) Data(i).began_empty = true;
  Data(0).members = {list_[0]};
  Data(0).revision = 200;
  Work({0, 1, 2});
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("two separate clusters"));
}

TEST_F(DecideTest, AStoppedClusterThatWasRestoredByHandIsNotRestoredAgain) {
  Store(5000);
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("--from latest"));
}

TEST_F(DecideTest, ALearnerIsNotAPartOfTheQuorum) {
  list_[2].is_learner = true;
  for (std::size_t i = 0; i < 3; ++i) Data(i).members = list_;
  Lose({1});
  EXPECT_EQ(Choose(), Way::kRebuild);
  EXPECT_EQ(decision_.source, 0U);
}

TEST_F(DecideTest, AMemberThatWouldNotStartAgainIsAFault) {
  Work({0, 1, 2});
  At(1).view.obstacles = {"the certificate has expired"};
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("expired"));
}

TEST_F(DecideTest, AMachineBehindAFirewallIsNeitherCountedNorRestored) {
  Lose({2});
  At(0).machine.value().is_running = true;
  At(0).view.silent = {"http://b:2380", "http://c:2380"};
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("a has no connection"));
  EXPECT_EQ(Choose({.names_state = true}), Way::kNone);
  EXPECT_EQ(Choose({.names_state = true, .ignores_network = true}), Way::kRestore);
}

TEST_F(DecideTest, AMemberThatAnInterruptedRunHasRemovedIsNotForgotten) {
  Data(0).members = Data(1).members = {list_[0], list_[1]};
  Lose({2});
  Work({0, 1});
  EXPECT_EQ(Choose(), Way::kNone);
  At(2).is_awaited = true;
  EXPECT_EQ(Choose(), Way::kReplace);
}

TEST_F(DecideTest, WithoutDataAndBackupsNothingIsDone) {
  Lose({0, 1, 2});
  EXPECT_EQ(Choose(), Way::kNone);
  EXPECT_TRUE(Refuses("no backup was found"));
}

TEST(AgentCommand, HasTheHostAsOneArgumentAndLeavesHostKeysToTheUser) {
  const std::string line = Join(remote::AgentCommand({"a; b"}, {.sha256 = "00"}), "\n");
  EXPECT_NE(line.find("\n--\na; b\nsh\n"), std::string::npos);
  EXPECT_EQ(line.find("Host"), std::string::npos);
}

}  // namespace
}  // namespace warden::recover
