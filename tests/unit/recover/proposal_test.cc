// What `recover` tells the operator about split clusters, moved members and lost data.
#include <gtest/gtest.h>

#include "exporter/base/resolver.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/recover/distribution_steps.h"
#include "exporter/recover/dry_run.h"
#include "exporter/recover/inspection.h"
#include "exporter/remote/connection.h"
#include "tests/unit/recover/world.h"
#include "tests/unit/support/golden_text.h"

namespace warden::recover {
namespace {

class ProposalTest : public ::testing::Test {
 protected:
  ::testing::AssertionResult Says(const ClusterSurvey& survey, const std::string& words,
                                  const DecisionOptions& options = {}) {
    outcome_ = Recover(world_, survey, options);
    const std::string text = TextOf(outcome_.proposal);
    return ::testing::AssertionResult(text.find(words) != std::string::npos) << text;
  }

  void ExpectScreen(const std::string& name, const ClusterSurvey& survey,
                    const DecisionOptions& options = {}) {
    outcome_ = Recover(world_, survey, options);
    testing::ExpectGoldenText("recover/" + name, TextOf(outcome_.proposal) + "\n");
  }

  const ModelMember healthy_{.log = Continue({}, 1, 10), .works = true};
  World world_{.members = {healthy_, healthy_, healthy_}};
  Outcome outcome_;
};

TEST_F(ProposalTest, ASplitClusterIsRebuiltFromTheChosenMemberAtTheConfiguredAddresses) {
  world_.is_split = true;
  world_.members[0].log = Continue(healthy_.log, 100, 5);
  world_.members[1].log = Continue(healthy_.log, 200, 1);
  ClusterSurvey survey = Observe(world_);
  ExpectScreen("split", survey);
  EXPECT_FALSE(outcome_.proposal.changes());
  ExpectScreen("split-resolved", survey, {.from_member = "a"});
  EXPECT_EQ(outcome_.proposal.strategy, "rebuild");
  EXPECT_EQ(outcome_.decision.to_restore, (Indexes{0, 1, 2}));
  EXPECT_EQ(survey.members[1].host_facts.value().member.peer_urls.front(), "http://b");

  survey.members[0].salvage.database_failure = Refusal("no snapshot");
  EXPECT_TRUE(Says(survey, "FAULT  --from-member a: no snapshot", {.from_member = "a"}));
}

TEST_F(ProposalTest, ASecondClusterBlocksEveryMethodUntilItsHostsAreSpecified) {
  world_.members[1] =
      world_.members[2] = {.log = Continue({}, 100, 1), .cluster_id = 0xB, .works = true};
  for (const bool works : {true, false}) {
    world_.members[0].works = works;
    ClusterSurvey survey = Observe(world_);
    survey.members[0].host_facts.value().data.members.resize(1);
    if (works) survey.members[0].view.members.resize(1);
    for (MemberFacts& each : survey.members) {
      each.is_configured = false;
      each.host = "host-" + each.member.name;
    }
    EXPECT_TRUE(Says(survey, "recover --from-member a --host b=host-b --host c=host-c`",
                     {.from_member = "a"}));
    EXPECT_FALSE(outcome_.proposal.changes());
    EXPECT_TRUE(outcome_.proposal.losses.empty());

    survey.members[1].is_named = survey.members[2].is_named = true;
    EXPECT_FALSE(Says(survey, "FAULT", {.from_member = "a"}));
    EXPECT_EQ(outcome_.proposal.strategy, works ? "replace" : "rebuild");
  }
}

TEST_F(ProposalTest, AnUninspectedNonMemberThatListensMayBeASecondCluster) {
  world_.members.resize(2);
  world_.members[1] = {.damage = Damage::kOffline, .is_retired = true};
  ClusterSurvey survey = Observe(world_);
  EXPECT_FALSE(Says(survey, "second cluster"));
  survey.members[0].view.listening = {"http://b"};
  EXPECT_TRUE(Says(survey, "second cluster"));
}

TEST_F(ProposalTest, AnOnlyMemberWithANewAddressNeedsOnlyAnUpdate) {
  world_.members.resize(1);
  world_.members[0].is_moved = true;
  EXPECT_TRUE(Says(Observe(world_), "member update a --peer-urls http://new-a"));
  EXPECT_FALSE(outcome_.proposal.changes());
  EXPECT_TRUE(outcome_.proposal.blockers.empty());
}

TEST_F(ProposalTest, AMajorityWithNewAddressesIsOfferedARebuildFromTheNewestLog) {
  for (ModelMember& each : world_.members) each = {.log = healthy_.log, .is_moved = true};
  world_.members[0].log = First(healthy_.log, 9);
  const auto observe_running = [&] {
    ClusterSurvey survey = Observe(world_);
    for (MemberFacts& each : survey.members) {
      each.host_facts.value().is_running = true;
      each.member.peer_urls = {"http://" + each.member.name};
      each.view.silent = {"http://a", "http://b", "http://c"};
    }
    return survey;
  };
  EXPECT_TRUE(Says(observe_running(), "--from-member b"));
  EXPECT_TRUE(Says(observe_running(), "`endpoints`"));
  EXPECT_FALSE(outcome_.proposal.changes());
  EXPECT_FALSE(Says(observe_running(), "FAULT", {.from_member = "b"}));
  EXPECT_EQ(outcome_.decision.to_restore, (Indexes{0, 1, 2}));

  world_.members[0].is_moved = world_.members[1].is_moved = false;
  EXPECT_FALSE(Says(observe_running(), "--from-member"));
}

TEST_F(ProposalTest, LosingEveryHostLeadsToARestorePlan) {
  for (ModelMember& each : world_.members) each = {.is_gone = true};
  world_.states = {{healthy_.log}};
  EXPECT_TRUE(Says(Observe(world_), "--initial-cluster"));
  EXPECT_FALSE(Says(Observe(world_), "member remove"));
}

TEST(AdoptPeerUrls, KeepsTheConfiguredAddressAfterARestoreWithDefaults) {
  const Member restored{.name = "a", .peer_urls = {"http://127.0.0.1:2380"}};
  const std::vector<std::string> configured = {"http://192.0.2.1:2380"};
  machine::InstalledEtcd etcd{.name = "a", .peer_urls = configured};
  etcd.settings.flags["listen-peer-urls"] = "http://0.0.0.0:2380";
  AdoptPeerUrls(restored, Env{}, etcd);
  EXPECT_EQ(etcd.peer_urls, configured);

  etcd.peer_urls.clear();
  AdoptPeerUrls(restored, Env{}, etcd);
  EXPECT_EQ(etcd.peer_urls, restored.peer_urls);
}

TEST_F(ProposalTest, APlannedStartShowsTheLastExit) {
  world_.members = {{.log = healthy_.log}};
  ClusterSurvey survey = Observe(world_);
  survey.members[0].host_facts.value().end = {machine::EndCause::kAddressMissing, "cannot bind"};
  EXPECT_TRUE(Says(survey, "cannot bind"));
  EXPECT_EQ(outcome_.proposal.strategy, "start");
}

TEST_F(ProposalTest, AReinstalledHostIsNoAccessProblem) {
  world_.members[2] = {.damage = Damage::kOffline};
  ClusterSurvey survey = Observe(world_);
  EXPECT_TRUE(Says(survey, "--host c=SSH-TARGET"));
  survey.members[2].failure = FindLocalEtcd(survey.members[2].member, {}).error();
  ExpectScreen("reinstalled-host", survey);
  EXPECT_TRUE(Says(survey, "kubeadm join"));

  const auto printer = [](const Invocation& each) { return FormatInvocation(each) + " FLAGS"; };
  const Json json = ToJson(outcome_.proposal, survey, outcome_.decision, printer);
  EXPECT_NE(DumpJson(json).find("member remove c FLAGS"), std::string::npos);
}

TEST_F(ProposalTest, GuessedContainersAreRestoredOnlyIfTheyAreEmpty) {
  const DecisionOptions guessed{.has_restore_source = true,
                                .unconfirmed = Refusal("only the name matches")};
  EXPECT_TRUE(Says(Observe(world_), "FAULT  only the name matches", guessed));
  EXPECT_FALSE(outcome_.proposal.changes());
  for (ModelMember& each : world_.members) each.log.clear();
  EXPECT_FALSE(Says(Observe(world_), "FAULT", guessed));
  EXPECT_EQ(outcome_.proposal.strategy, "restore");
  world_.members[2] = {.damage = Damage::kUnreadable};
  EXPECT_TRUE(Says(Observe(world_), "FAULT  only the name matches", guessed));
}

TEST_F(ProposalTest, CrashedContainersAreNotMistakenForAFirewall) {
  const ModelMember lost{.log = healthy_.log, .damage = Damage::kErased};
  world_.members = {{.log = healthy_.log}, lost, lost};
  ClusterSurvey survey = Observe(world_);
  survey.members[0].view.silent = {"http://b", "http://c"};
  EXPECT_EQ(Recover(world_, survey).proposal.strategy, "none");

  survey.has_workload = true;
  EXPECT_EQ(Recover(world_, survey).proposal.strategy, "rebuild");
}

TEST_F(ProposalTest, NamesThatDoNotResolveAreNeitherAFirewallNorAnAccessProblem) {
  for (ModelMember& each : world_.members) each.works = false;
  ClusterSurvey survey = Observe(world_);
  for (MemberFacts& each : survey.members) {
    each.host_facts.value().is_running = true;
    each.view.unresolved = {"http://a", "http://b", "http://c"};
  }
  for (const char* source : {"", "a"}) {
    EXPECT_TRUE(Says(survey, "/etc/hosts", {.from_member = source}));
    EXPECT_FALSE(Says(survey, "firewall", {.from_member = source}));
    EXPECT_FALSE(outcome_.proposal.changes());
  }

  world_.members[1].damage = world_.members[2].damage = Damage::kOffline;
  survey = Observe(world_);
  for (MemberFacts& each : survey.members)
    each.failure = each.failure.WithReason(kHostLookupFailed);
  EXPECT_TRUE(Says(survey, "/etc/hosts"));
  EXPECT_FALSE(Says(survey, "SSH access"));
}

TEST_F(ProposalTest, AMissingSshIsReportedOnceAndBlamesNoHost) {
  world_.members[1].damage = world_.members[2].damage = Damage::kOffline;
  ClusterSurvey survey = Observe(world_);
  for (MemberFacts& each : survey.members) {
    if (!each.host_facts) each.failure = each.failure.WithReason(remote::kSshMissing);
  }
  EXPECT_TRUE(Says(survey, "--no-ssh"));
  EXPECT_FALSE(Says(survey, "--gone"));
  EXPECT_EQ(outcome_.proposal.blockers.size(), 1U);
  EXPECT_FALSE(outcome_.proposal.changes());
}

TEST_F(ProposalTest, ADryRunWithoutSshHasOneBlocker) {
  ClusterSurvey survey = Observe(world_);
  survey.members[0].readiness.emplace();
  survey.members[1].failure = survey.members[2].failure =
      Refusal("no ssh").WithReason(remote::kSshMissing);
  Proposal proposal;
  AddReadiness(survey, {0, 1, 2}, proposal);
  EXPECT_EQ(proposal.blockers.size(), 1U);
  EXPECT_EQ(std::ranges::count(proposal.readiness, false, &ReadinessLine::is_ready), 2);
  EXPECT_NE(TextOf(proposal).find("--no-ssh"), std::string::npos);
}

TEST_F(ProposalTest, AFailedDryRunIsNotReportedAsReady) {
  ClusterSurvey survey = Observe(world_);
  survey.members[0].readiness.emplace();
  survey.members[1].readiness = {.rebuild = {Refusal("no room")}};
  Proposal proposal;
  AddReadiness(survey, {0, 1}, proposal);
  ASSERT_EQ(proposal.readiness.size(), 2U);
  EXPECT_TRUE(proposal.readiness[0].is_ready);
  EXPECT_FALSE(proposal.readiness[1].is_ready);
  testing::ExpectGoldenText("recover/rehearsal", TextOf(proposal) + "\n");
}

TEST_F(ProposalTest, ALossBeforeTheFirstBackupIsABlocker) {
  ClusterSurvey survey = Observe(world_);
  survey.loss = diagnosis::FindLoss({kCluster, 50}, {kCluster, 11});
  EXPECT_TRUE(Says(survey, "etcd-warden backup adopt"));
  EXPECT_EQ(outcome_.proposal.blockers.size(), 1U);
}

TEST_F(ProposalTest, RevisionsThatARestoreMayHaveSkippedAreNotCounted) {
  world_.states = {{healthy_.log, true, 0xB}};
  ClusterSurvey survey = Observe(world_);
  mvcc::HistorySummary& restored = survey.states[0].history;
  restored.compacted = 1000;
  restored.revision = 1003;
  ExpectScreen("unknown-revision-bump", survey, {.from_member = "a"});
  restored.bump = {11, 1000};
  ExpectScreen("known-revision-bump", survey, {.from_member = "a"});
}

TEST_F(ProposalTest, AStateThatEndsAtAGapDoesNotGetTheTimeOfTheWholeArchive) {
  world_.members = {{.damage = Damage::kErased}};
  world_.states = {{healthy_.log, true}};
  ClusterSurvey survey = Observe(world_);
  const Decision decision = Decide(survey, {});
  ASSERT_EQ(decision.strategy, Strategy::kRestore);
  const auto shows_time = [&] {
    const std::string kept = Propose(survey, decision, {}, restore::Plan()).losses.at(0);
    return kept.find(Absolute(survey.states[0].time)) != std::string::npos;
  };
  EXPECT_TRUE(shows_time());
  survey.states[0].restorable = 5;
  EXPECT_FALSE(shows_time());
}

// A node that is reset on its own joins the others again, so nothing would be restored.
TEST_F(ProposalTest, TalosNodesAreCopiedFirstAndThenResetTogether) {
  std::vector<std::string> actions;
  for (const NextStep& step : ListRestoreSteps("talos", Observe(world_).members, "/s.db", "1")) {
    const auto words = Split(step.command, ' ');
    if (words.size() < 4) continue;
    actions.push_back(std::string(words[3]) + " " + std::to_string(Split(words[2], ',').size()));
  }
  EXPECT_EQ(Join(actions, ", "), "get 3, cp 1, cp 1, cp 1, get 3, reset 3, service 3, bootstrap 1");
}

}  // namespace
}  // namespace warden::recover
