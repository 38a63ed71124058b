// Which strategy a recovery chooses, and when it refuses.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include "exporter/base/process.h"
#include "exporter/base/text.h"
#include "exporter/recover/direct_store.h"
#include "exporter/recover/distribution_steps.h"
#include "exporter/recover/restore_progress.h"
#include "exporter/remote/connection.h"
#include "tests/unit/recover/world.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::recover {
namespace {

// Begins with three stopped members that have 100 writes.
class DecideTest : public ::testing::Test {
 protected:
  ModelMember& At(std::size_t i) { return world_.members[i]; }
  void SetDamage(const Indexes& members, Damage damage) {
    for (const std::size_t i : members) At(i).damage = damage;
  }
  void SetWorking(const Indexes& members) {
    for (const std::size_t i : members) At(i).works = true;
  }
  void RollBack(const Indexes& members, std::size_t writes) {
    for (const std::size_t i : members) At(i).log = First(all_, writes);
  }
  void Archive(std::size_t writes) { world_.states.push_back({First(all_, writes), true}); }
  // Returns the survey, so that a test can set facts that a World cannot describe. Choose() uses it
  // until the next call.
  ClusterSurvey& Survey() { return survey_.emplace(Observe(world_)); }
  static HostFacts& HostOfMember(ClusterSurvey& survey, std::size_t i) {
    return survey.members[i].host_facts.value();
  }

  std::string Choose(const DecisionOptions& options = {}) {
    outcome_ = Recover(world_, survey_.value_or(Observe(world_)), options);
    return outcome_.proposal.strategy;
  }
  const Decision& decision() const { return outcome_.decision; }
  bool Refuses(const std::string& words) const {
    return std::ranges::any_of(outcome_.proposal.blockers, [&](const Status& each) {
      return each.message().find(words) != std::string::npos;
    });
  }
  bool Discards(const std::string& copy, int writes) const {
    return std::ranges::any_of(outcome_.losses, [&](const Loss& loss) {
      return loss.copy == copy && loss.is_certain && loss.needs_choice &&
             loss.text.starts_with(fmt::format("{} ", writes));
    });
  }
  void ExpectScreen(const std::string& name) const {
    testing::ExpectGoldenText("recover/" + name, TextOf(outcome_.proposal) + "\n");
  }

  const Writes all_ = Continue({}, 1, 100);
  World world_{.members = {{all_}, {all_}, {all_}}};
  std::optional<ClusterSurvey> survey_;
  Outcome outcome_;
};

TEST_F(DecideTest, AQuorumIsStartedAndTheLostMemberReplaced) {
  Archive(100);
  EXPECT_EQ(Choose(), "start");
  EXPECT_TRUE(outcome_.losses.empty());
  SetDamage({1}, Damage::kErased);
  EXPECT_EQ(Choose(), "replace");
  EXPECT_EQ(decision().to_start, (Indexes{0, 2}));
  EXPECT_EQ(decision().to_replace, Indexes{1});
}

TEST_F(DecideTest, ARestoreCountsAsManuallyUndoneOnlyIfAllHostsAndBackupsAgree) {
  Archive(100);
  ClusterSurvey& survey = Survey();
  const WallTime undone = survey.states[0].time;
  HostOfMember(survey, 0).past_restores = {{.cluster_id = 77, .undone = undone}};
  survey.states[0].history.cluster_id = 77;
  EXPECT_EQ(ListManuallyUndone(survey), std::vector<std::uint64_t>{77});
  survey.states[0].time += Seconds(60);
  EXPECT_TRUE(ListManuallyUndone(survey).empty());
  survey.states[0].time = undone;
  HostOfMember(survey, 1).past_restores = {{.cluster_id = 77}};
  EXPECT_TRUE(ListManuallyUndone(survey).empty());
}

TEST_F(DecideTest, TheDestinationAloneTellsWhichTimelineARestoreReplaced) {
  SetDamage({0, 1, 2}, Damage::kErased);
  world_.states = {{Continue(First(all_, 50), 200, 60), true, 77}, {all_, true}};
  DropObsoleteStates(Survey(), {});
  EXPECT_EQ(Choose(), "none");

  ClusterSurvey& survey = Survey();
  survey.states[1].successors = {77};
  DropObsoleteStates(survey, {});
  EXPECT_EQ(Choose(), "restore");
  EXPECT_EQ(decision().state, 0U);
}

TEST_F(DecideTest, ALostRestoredClusterIsNotMistakenForAnUndoneOne) {
  world_.states = {{Continue({}, 200, 3), true}, {all_, true, 77}};
  for (const bool is_lost : {false, true}) {
    ClusterSurvey& survey = Survey();
    const backup::RestoredCluster restored{.cluster_id = 77, .from = kCluster, .plan_id = {}};
    survey.lineage = backup::Lineage(std::vector{restored});
    if (is_lost) survey.loss = diagnosis::FindLoss({.cluster_id = 77}, {.cluster_id = kCluster});
    DropObsoleteStates(survey, {});
    EXPECT_EQ(survey.states.size(), is_lost ? 2U : 1U);
  }
}

TEST_F(DecideTest, AnUndoThatHasMovedNoDataDoesNotBlockAStoppedCluster) {
  ClusterSurvey& survey = Survey();
  const Journal journal{.stage = Stage::kUndoing,
                        .cluster_id = HostOfMember(survey, 0).data.history.cluster_id.value()};
  EXPECT_TRUE(IsUndoAbandoned(survey, journal));
  HostOfMember(survey, 1).data.history.cluster_id = 77;
  EXPECT_FALSE(IsUndoAbandoned(survey, journal));
}

TEST_F(DecideTest, OneMemberMayLagAndItsLogCounts) {
  RollBack({0}, 10);
  At(1).unapplied = 10;
  EXPECT_EQ(Choose(), "start");
  EXPECT_EQ(decision().to_start.size(), 3U);
  EXPECT_TRUE(outcome_.losses.empty());
  ExpectScreen("start");
}

TEST_F(DecideTest, ARolledBackClusterIsNeitherHealthyNorRestoredAutomatically) {
  Archive(100);
  RollBack({0, 1, 2}, 60);
  EXPECT_EQ(Choose(), "none");
  EXPECT_TRUE(Refuses("`--from B0 --at-revision 101`"));
  SetWorking({0, 1, 2});
  EXPECT_EQ(Choose(), "none");
  ExpectScreen("rolled-back");
  EXPECT_EQ(Choose({.from_member = "a"}), "none");
  EXPECT_TRUE(outcome_.proposal.blockers.empty());
  EXPECT_TRUE(Discards("the archive", 40));
  ExpectScreen("rollback-accepted");
}

TEST_F(DecideTest, AStoppedMemberAheadOfAWorkingQuorumIsNotStarted) {
  RollBack({0, 1}, 5);
  SetWorking({0, 1});
  EXPECT_EQ(Choose(), "none");
  EXPECT_TRUE(Refuses("`--from-member c`"));
  // The quorum passes the revision of the member with other writes.
  At(0).log = At(1).log = Continue(First(all_, 5), 1000, 200, 3);
  EXPECT_EQ(Choose(), "none");
  EXPECT_EQ(Choose({.from_member = "a"}), "replace");
  EXPECT_TRUE(Discards("c", 95));
}

TEST_F(DecideTest, AnEarlierHistoryDoesNotWinByItsHigherRevision) {
  SetDamage({0, 1, 2}, Damage::kErased);
  world_.states.push_back({Continue(First(all_, 5), 1000, 20, 3), true});
  Archive(100);
  for (BackupState& each : Survey().states) each.history.samples = {};
  EXPECT_EQ(Choose(), "none");
  ExpectScreen("diverging-timelines");
}

TEST_F(DecideTest, APlanWarnsOfAGoneQuorumAndClaimsNothingAboutUnseenData) {
  SetWorking({0, 1, 2});
  EXPECT_EQ(Choose(), "none");
  EXPECT_TRUE(testing::HasParts(outcome_.proposal.action, {"--config.file", "--destination"}));
  for (ModelMember& each : world_.members) each.works = false;
  SetDamage({1, 2}, Damage::kOffline);
  At(1).is_gone = At(2).is_gone = true;
  EXPECT_EQ(Choose(), "rebuild");
  EXPECT_EQ(outcome_.proposal.risks.size(), 1U);
  ExpectScreen("quorum-gone");
}

TEST_F(DecideTest, ACauseOutsideOfTheDataChangesNothing) {
  ClusterSurvey& facts = Survey();
  facts.members[0].view.blockers =
      facts.members[1].view.blockers = {Refusal("the certificate has expired")};
  EXPECT_EQ(Choose(), "none");
  EXPECT_TRUE(Refuses("expired"));
}

TEST_F(DecideTest, MembersThatRunWithoutAQuorumAreNotRestored) {
  Archive(100);
  for (MemberFacts& each : Survey().members) each.host_facts.value().is_running = true;
  EXPECT_EQ(Choose(), "none");
  ExpectScreen("running-without-quorum");
}

TEST_F(DecideTest, TheNewestOfMemberArchiveAndDatabaseIsUsed) {
  SetDamage({0, 1}, Damage::kErased);
  RollBack({2}, 90);
  At(2).unapplied = 5;
  Archive(90);
  EXPECT_EQ(Choose(), "rebuild");
  world_.states = {{First(all_, 91), true}};
  EXPECT_EQ(Choose(), "restore");
  SetDamage({1}, Damage::kLogLost);
  EXPECT_EQ(Choose(), "rebuild");
  EXPECT_EQ(decision().source, 1U);
  EXPECT_FALSE(decision().uses_log);
}

TEST_F(DecideTest, TheArchiveOverridesTheUncommittedLogOfAPartitionedLeader) {
  SetDamage({1, 2}, Damage::kErased);
  At(0) = {.log = Continue(First(all_, 5), 1000, 60, 2, false), .unapplied = 60, .unconfirmed = 60};
  world_.states = {{Continue(First(all_, 5), 2000, 20, 3), true}};
  EXPECT_EQ(Choose(), "restore");
}

TEST_F(DecideTest, AFailedStrategyFallsBackToTheNextAndItsLossNeedsAChoice) {
  SetDamage({0, 1}, Damage::kErased);
  Survey().members[2].salvage.log_failure = Refusal("removed all voters");
  EXPECT_EQ(Choose(), "rebuild");
  EXPECT_FALSE(decision().uses_log);
  At(2).unapplied = 7;
  Survey().members[2].salvage.log_failure = Refusal("removed all voters");
  EXPECT_EQ(Choose(), "none");
  EXPECT_TRUE(Discards("c", 7));
  EXPECT_TRUE(Refuses("`--from-member c`"));
  EXPECT_EQ(Choose({.from_member = "c"}), "rebuild");
}

TEST_F(DecideTest, AnUnreachableHostMustBeDeclaredGoneAndMustNotListen) {
  SetDamage({0}, Damage::kOffline);
  SetDamage({1}, Damage::kErased);
  EXPECT_EQ(Choose(), "none");
  EXPECT_TRUE(Refuses("--gone a"));
  EXPECT_EQ(Choose({.has_restore_source = true}), "none");
  At(0).is_gone = true;
  EXPECT_EQ(Choose(), "rebuild");
  EXPECT_EQ(decision().to_restore, (Indexes{1, 2}));
  ASSERT_EQ(outcome_.losses.size(), 1U);
  EXPECT_EQ(outcome_.losses[0].unreached_member, 0U);
  EXPECT_FALSE(outcome_.losses[0].is_certain);
  Survey().members[2].view.listening = {"http://a"};
  EXPECT_EQ(Choose(), "none");
  ExpectScreen("gone-but-listening");
}

TEST_F(DecideTest, UnknownDataAndAMissingDiskAreNeverTakenForLost) {
  SetDamage({0, 1}, Damage::kErased);
  SetDamage({2}, Damage::kUnreadable);
  Archive(50);
  EXPECT_EQ(Choose(), "none");
  ExpectScreen("unreadable-data");
  HostOfMember(Survey(), 2).missing_mount = "/data";
  EXPECT_EQ(Choose({.has_restore_source = true}), "none");
  EXPECT_TRUE(Refuses("`mount /data`"));
}

TEST_F(DecideTest, ACopyOfAnotherMembersDirectoryIsReplacedAndNeverStarted) {
  At(2).clone_of = 1;
  EXPECT_EQ(Choose(), "replace");
  EXPECT_EQ(decision().to_start, (Indexes{0, 1}));
  ExpectScreen("cloned-member");
}

TEST_F(DecideTest, AStartThatHasFailedIsNotProposedAgain) {
  SetWorking({0, 1});
  HostFacts& host_facts = HostOfMember(Survey(), 2);
  host_facts.end = {machine::EndCause::kOther, "cannot listen"};
  EXPECT_EQ(Choose(), "start") << "an earlier end says nothing about the next start";
  host_facts.has_failed_start = true;
  EXPECT_EQ(Choose(), "none");
  EXPECT_TRUE(Refuses("cannot listen"));
  host_facts.end = {machine::EndCause::kFlagUnknown, "-enable-v2"};
  EXPECT_EQ(Choose(), "start") << "the operator may have removed the flag";
  host_facts.end = {machine::EndCause::kRolledBack, "tocommit"};
  EXPECT_EQ(Choose(), "replace");
}

TEST_F(DecideTest, ARetiredMemberIsNeitherAVoterNorTheSource) {
  world_.members.push_back({.log = First(all_, 20), .is_retired = true});
  SetDamage({0, 1}, Damage::kErased);
  EXPECT_EQ(Choose(), "rebuild");
  EXPECT_EQ(decision().source, 2U);
  EXPECT_EQ(decision().to_restore, (Indexes{0, 1, 2}));
}

TEST_F(DecideTest, AnEmptyClusterGetsItsHistoryBackButItsOwnWritesNeedAChoice) {
  RollBack({0, 1, 2}, 0);
  SetWorking({0, 1, 2});
  Archive(0);
  Archive(100);
  EXPECT_EQ(Choose(), "restore");
  EXPECT_EQ(decision().state, 1U);
  for (ModelMember& each : world_.members) each.log = Continue({}, 1000, 3);
  EXPECT_EQ(Choose(), "none");
  EXPECT_TRUE(Refuses("--at-revision 101`"));
}

TEST_F(DecideTest, AnOldMemberThatReturnsDoesNotOutrankTheRestoredCluster) {
  RollBack({1, 2}, 50);
  At(1).cluster_id = At(2).cluster_id = 0xB;
  SetWorking({1, 2});
  EXPECT_EQ(Choose(), "none") << "without a record, nothing shows that the restore was meant";
  Survey().lineage = backup::Lineage({{.cluster_id = 0xB, .from = kCluster}});
  EXPECT_EQ(Choose(), "replace");
  EXPECT_EQ(decision().to_replace, Indexes{0});
  ExpectScreen("old-member-returns");
}

TEST_F(DecideTest, IntactDataOfDifferentClustersIsNotCalledLost) {
  SetDamage({2}, Damage::kErased);
  At(1) = {.log = First(all_, 50), .cluster_id = 0xB};
  Choose();
  ASSERT_FALSE(decision().reasons.empty());
  EXPECT_EQ(decision().reasons[0], "The members with intact data cannot form a quorum together.");
  SetDamage({1}, Damage::kErased);
  Choose();
  EXPECT_EQ(decision().reasons.at(0), "Too few members have intact data to form a quorum.");
}

TEST_F(DecideTest, ARestoreThatHasNeverServedReplacesNoData) {
  At(0) = {.log = Continue({}, 1, 5, 1), .cluster_id = 0xB};
  Survey().lineage = backup::Lineage({{.cluster_id = 0xB, .from = kCluster}});
  EXPECT_EQ(Choose(), "replace");
  EXPECT_EQ(decision().to_start, (Indexes{1, 2}));
  EXPECT_TRUE(outcome_.losses.empty());
}

TEST_F(DecideTest, ALogThatIsAheadOfTheBackupNeedsAChoice) {
  world_ = {.members = {{.log = all_, .damage = Damage::kDatabaseDamaged}},
            .states = {{First(all_, 5)}}};
  EXPECT_EQ(Choose(), "none");
  ASSERT_EQ(outcome_.losses.size(), 1U);
  EXPECT_EQ(outcome_.losses[0].copy, "a");
  EXPECT_TRUE(outcome_.losses[0].needs_choice);
  EXPECT_TRUE(Refuses("`--from "));
}

TEST_F(DecideTest, DiscardingUsersOrV2KeysNeedsAChoice) {
  Archive(100);
  RollBack({2}, 90);
  SetDamage({0, 1}, Damage::kErased);
  ClusterSurvey& facts = Survey();
  mvcc::HistorySummary& survivor = HostOfMember(facts, 2).data.history;
  facts.states[0].history.auth = survivor.auth = {.revision = 5};
  EXPECT_EQ(Choose(), "restore");
  survivor.auth = {.revision = 5, .is_enabled = true};
  EXPECT_EQ(Choose(), "none");
  ExpectScreen("newer-users");
  survivor.auth.reset();
  survivor.has_v2_keys = true;
  EXPECT_EQ(Choose(), "none");
  ASSERT_EQ(outcome_.losses.size(), 1U);
  EXPECT_EQ(outcome_.losses[0].copy, "c");
  EXPECT_TRUE(testing::HasParts(outcome_.losses[0].text, {"--force-new-cluster"}));
}

TEST_F(DecideTest, AMemberRunningOnDeletedFilesIsABlocker) {
  SetWorking({0, 1, 2});
  SetDamage({1}, Damage::kErased);
  EXPECT_EQ(Choose(), "none");
  ExpectScreen("deleted-files");
}

TEST_F(DecideTest, ThePlanSaysThatAReplacedLearnerIsPromoted) {
  At(2).is_learner = true;
  SetWorking({0, 1});
  SetDamage({2}, Damage::kErased);
  EXPECT_EQ(Choose(), "replace");
  ExpectScreen("learner");
}

TEST_F(DecideTest, GoneMembersThatReturnDoNotReplaceTheRecoveredCluster) {
  At(0).cluster_id = 0xB;
  SetWorking({1, 2});
  Survey().lineage = backup::Lineage({{.cluster_id = 0xB, .from = kCluster}});
  EXPECT_EQ(Choose(), "none");
  ExpectScreen("old-cluster-returns");
}

TEST_F(DecideTest, ForceNewClusterOnOneMemberDoesNotReplaceTheOthers) {
  At(0).log = Continue(all_, 1000, 5);
  SetWorking({0, 1, 2});
  Survey().members[0].view.members.resize(1);
  EXPECT_EQ(Choose(), "none");
  ExpectScreen("two-clusters");
}

TEST_F(DecideTest, ALearnerIsNotAPartOfTheQuorum) {
  At(2).is_learner = true;
  SetDamage({1}, Damage::kErased);
  EXPECT_EQ(Choose(), "rebuild");
  EXPECT_EQ(decision().source, 0U);
}

TEST_F(DecideTest, AMemberThatCouldNotRestartIsABlocker) {
  SetWorking({0, 1, 2});
  EXPECT_EQ(Choose(), "none");
  EXPECT_TRUE(outcome_.proposal.blockers.empty());
  EXPECT_TRUE(outcome_.proposal.findings.empty());
  EXPECT_TRUE(outcome_.proposal.losses.empty());
  Survey().members[1].view.blockers = {Refusal("the certificate has expired")};
  EXPECT_EQ(Choose(), "none");
  EXPECT_TRUE(Refuses("expired"));
}

TEST_F(DecideTest, AHostBehindAFirewallIsNeitherCountedNorRestored) {
  SetDamage({2}, Damage::kErased);
  ClusterSurvey& facts = Survey();
  HostOfMember(facts, 0).is_running = true;
  facts.members[0].view.silent = {"http://b", "http://c"};
  EXPECT_EQ(Choose(), "none");
  ExpectScreen("firewall");
  EXPECT_EQ(Choose({.has_restore_source = true}), "none");
  EXPECT_EQ(Choose({.has_restore_source = true, .ignores_network = true}), "restore");
}

TEST_F(DecideTest, AMemberThatAnInterruptedRunHasRemovedIsNotForgotten) {
  At(2).is_retired = true;
  SetDamage({2}, Damage::kErased);
  SetWorking({0, 1});
  EXPECT_EQ(Choose(), "none");
  Survey().members[2].is_awaited = true;
  EXPECT_EQ(Choose(), "replace");
}

TEST_F(DecideTest, LongNamesThatDifferOnlyAtTheEndIdentifyTheirMembers) {
  SetDamage({0, 2}, Damage::kErased);
  const std::string prefix(600, 'x');
  for (MemberFacts& each : Survey().members) {
    each.member.name.insert(0, prefix);
    EXPECT_EQ(each.Label(), each.member.name);
  }
  EXPECT_EQ(Choose({.from_member = prefix + "b"}), "rebuild");
  EXPECT_EQ(decision().source, 1U);
}

TEST_F(DecideTest, WithoutDataAndBackupsNothingIsDone) {
  SetDamage({0, 1, 2}, Damage::kErased);
  EXPECT_EQ(Choose(), "none");
  EXPECT_TRUE(Refuses("--from FILE"));
}

TEST_F(DecideTest, WithoutDataTheNewestSnapshotOfTheDistributionIsSuggested) {
  SetDamage({0, 1, 2}, Damage::kErased);
  ClusterSurvey& survey = Survey();
  survey.distribution = "k3s";
  survey.members[1].host = "10.0.0.2";
  HostOfMember(survey, 0).native_snapshot = {"/db/older", WallTime(Seconds(1))};
  HostOfMember(survey, 1).native_snapshot = {"/db/newer", WallTime(Seconds(2))};
  EXPECT_EQ(Choose(), "none");
  EXPECT_TRUE(Refuses("recover --from /db/newer` on b"));
  EXPECT_FALSE(Refuses("no backup"));
}

TEST_F(DecideTest, ARestoreMentionsOnlyANewerSnapshotOfTheDistribution) {
  SetDamage({0, 1, 2}, Damage::kErased);
  Archive(100);
  ClusterSurvey& survey = Survey();
  survey.states.front().time = WallTime(Seconds(100));
  for (const int written : {99, 101}) {
    HostOfMember(survey, 0).native_snapshot = {"/db/own", WallTime(Seconds(written))};
    const std::string text = TextOf(Propose(survey, Decide(survey, {}), {}, restore::Plan()));
    EXPECT_EQ(text.find("--from /db/own") != std::string::npos, written > 100) << text;
  }
}

TEST_F(DecideTest, OnlyAStoppedK0sIsStartedAndNoDistributionIsReplaced) {
  for (const std::string distribution : {"k0s", "k3s", "rke2", "openshift"}) {
    const auto choose = [&](Damage damage) {
      SetWorking({0, 1});
      SetDamage({2}, damage);
      for (MemberFacts& each : Survey().members)
        each.host_facts.value().distribution = distribution;
      return Choose();
    };
    EXPECT_EQ(choose(Damage::kNone), distribution == "k0s" ? "start" : "none");
    EXPECT_EQ(choose(Damage::kErased), "none");
    EXPECT_TRUE(Refuses("help " + distribution));
  }
}

TEST_F(DecideTest, AGoneKubeadmNodeReturnsWithKubeadmJoin) {
  At(1).is_gone = At(2).is_gone = true;
  ClusterSurvey& survey = Survey();
  const auto describe = [&] {
    const Proposal proposal = Propose(survey, Decide(survey, {}), {}, restore::Plan());
    std::string text = TextOf(proposal);
    for (const NextStep& step : proposal.next_steps) text += "\nNEXT " + step.text.Format();
    return text;
  };
  EXPECT_TRUE(testing::HasParts(describe(), {"--host b=SSH-TARGET"}));
  HostOfMember(survey, 0).runner = machine::Runner::kStaticPod;
  EXPECT_TRUE(testing::HasParts(describe(), {"NEXT The cluster now has only 1 member",
                                             "kubectl delete node", "kubeadm join"}));
  EXPECT_EQ(describe().find("SSH-TARGET"), std::string::npos);
}

// Executes the printed steps of one member, with shell functions in place of the distribution.
// The data is behind a symlink: as with a mount point, renaming the path does not empty the disk.
class PrintedSteps : public ::testing::TestWithParam<std::string> {
 protected:
  PrintedSteps() {
    std::filesystem::create_directories(dir_ / "disk/old");
    dir_.Write("disk/.hidden", "");
    std::filesystem::create_directories(link_.parent_path());
    std::filesystem::create_directory_symlink(dir_ / "disk", link_);
  }

  // Whether the member was started. Like a paste, this continues after a failed step.
  bool Proceeds(const std::string& name, const std::string& overrides = "") {
    std::vector<MemberFacts> members = {{.member = {.name = "a"}}, {.member = {.name = "b"}}};
    for (MemberFacts& each : members) {
      each.host_facts.emplace().data_dir = link_ / "etcd";
    }
    std::string script =
        "systemctl() { [ $1 = stop ] || touch proceeded; }\n"
        "k3s() { :; }; rke2() { :; }; rke2-killall.sh() { :; }\n" +
        overrides;
    const std::string prefix = "On " + name + ": ";
    for (const NextStep& step : ListRestoreSteps(GetParam(), members, dir_ / "s.db", "1")) {
      if (step.text == prefix) script += "\n" + step.command;
    }
    Command command;
    command.argv = {"bash", "-c", script};
    command.directory = dir_.path();
    EXPECT_TRUE(RunProgram(command, {.at = SystemClock().Steady() + Seconds(60), .stop = {}}).ok());
    return std::filesystem::remove(dir_ / "proceeded");
  }

  const warden::testing::TempDir dir_;
  const Files::Path link_ = dir_ / "data dir/server/db";
  const Files::Path aside_ = link_.string() + ".pre-restore-1";
};

TEST_P(PrintedSteps, EmptyTheDiskAndKeepTheOldData) {
  EXPECT_TRUE(Proceeds("b"));
  EXPECT_TRUE(std::filesystem::is_symlink(link_));
  EXPECT_TRUE(std::filesystem::is_empty(dir_ / "disk"));
  EXPECT_TRUE(std::filesystem::exists(aside_ / "old"));
}

TEST_P(PrintedSteps, StartNothingAfterAFailure) {
  std::filesystem::create_directories(aside_ / "old/in the way");
  EXPECT_FALSE(Proceeds("b"));
  std::filesystem::remove_all(aside_);
  EXPECT_FALSE(Proceeds("a", GetParam() + "() { false; }"));
}

TEST_P(PrintedSteps, WorkOnAHostWithoutData) {
  std::filesystem::remove_all(dir_ / "data dir");
  EXPECT_TRUE(Proceeds("a"));
  EXPECT_TRUE(Proceeds("b"));
}

INSTANTIATE_TEST_SUITE_P(Distributions, PrintedSteps, ::testing::Values("k3s", "rke2"));

TEST(Rke2Steps, UseTheDirectoriesOfTheHost) {
  MemberFacts member{.member = {.name = "a"}};
  HostFacts& host = member.host_facts.emplace();
  host.data_dir = "/srv/rke2/server/db/etcd";
  host.distribution_binary = "/opt/rke2/bin/rke2";
  std::string commands;
  for (const NextStep& step : ListRestoreSteps("rke2", {member}, "/s.db", "1"))
    commands += step.command + "\n";
  EXPECT_TRUE(
      testing::HasParts(commands, {"RKE2_DATA_DIR=/srv/rke2 /opt/rke2/bin/rke2-killall.sh",
                                   "\n/opt/rke2/bin/rke2 server", "--data-dir=/srv/rke2 "}));
}

TEST(AgentCommand, HasTheHostAsOneArgumentAndLeavesHostKeysToTheUser) {
  const std::string line = Join(remote::AgentCommand({"a; b"}, {.sha256 = "00"}), "\n");
  EXPECT_NE(line.find("\n--\na; b\nsh\n"), std::string::npos);
  EXPECT_EQ(line.find("Host"), std::string::npos);
}

}  // namespace
}  // namespace warden::recover
