// Recoveries that depend on the hosts: no SSH, a dead host, a port conflict and a restart loop.
#include <gtest/gtest.h>

#include "exporter/recover/host_comparison.h"
#include "exporter/recover/inspection.h"
#include "exporter/recover/manual_restore.h"
#include "exporter/upkeep/tls_failure.h"
#include "tests/unit/recover/world.h"
#include "tests/unit/support/has_parts.h"

namespace warden::recover {
namespace {

class HostsTest : public ::testing::Test {
 protected:
  ClusterSurvey ObserveWithoutSsh() {
    world_.members[1].damage = world_.members[2].damage = Damage::kOffline;
    ClusterSurvey survey = Observe(world_);
    survey.members[1].host = survey.members[2].host = "other";
    return survey;
  }

  const Writes writes_ = Continue({}, 1, 10);
  World world_{.members = {{writes_}, {writes_}, {writes_}}};
};

TEST_F(HostsTest, UnreachedHostsAreRestoredOnlyOnRequest) {
  ClusterSurvey survey = ObserveWithoutSsh();
  EXPECT_EQ(Decide(survey, {}).strategy, Strategy::kNone);
  EXPECT_EQ(Decide(survey, {.uses_ssh = false}).to_restore, (Indexes{0, 1, 2}));
  survey.members[2].is_gone = true;
  EXPECT_EQ(Decide(survey, {.uses_ssh = false}).to_restore, (Indexes{0, 1}));
}

TEST_F(HostsTest, NoStepsArePrintedWhileTheOthersMayHaveBetterData) {
  const ClusterSurvey down = ObserveWithoutSsh();
  const Decision decision = Decide(down, {.uses_ssh = false});
  const auto has_steps = [&](const ClusterSurvey& survey, const std::string& chosen = "") {
    Proposal proposal;
    const Status proposed = ProposeManualRestore(survey, decision, {.id = "plan"},
                                                 {.from_member = chosen}, {}, proposal);
    EXPECT_NE(proposed.ok(), proposal.next_steps.empty());
    return proposed.ok();
  };
  ClusterSurvey survey = down;
  LiveView& view = survey.members[0].view;
  view = {};
  EXPECT_TRUE(has_steps(survey));
  view.listening = {down.members[1].member.peer_urls[0], down.members[2].member.peer_urls[0]};
  EXPECT_FALSE(has_steps(survey));
  EXPECT_TRUE(has_steps(survey, "a"));
  view = {.members = {{.member = down.members[1].member, .responds = true, .revision = 99}}};
  EXPECT_FALSE(has_steps(survey));
}

TEST_F(HostsTest, WithoutAKnownServiceTheRefusalLeadsToAPlan) {
  ClusterSurvey survey = ObserveWithoutSsh();
  const Decision decision = Decide(survey, {.uses_ssh = false});
  survey.members[0].host_facts.reset();
  Proposal proposal;
  const Status refusal = ProposeManualRestore(survey, decision, {.id = "plan"}, {}, {}, proposal);
  EXPECT_TRUE(testing::HasParts(refusal.message(), {"restore plan latest", "newest state"}));
}

TEST_F(HostsTest, ADeadHostCanBeRemovedWhileThereIsAQuorum) {
  world_.members[0].works = world_.members[1].works = true;
  world_.members[2].damage = Damage::kOffline;
  EXPECT_TRUE(testing::HasParts(TextOf(Recover(world_, Observe(world_)).proposal),
                                {"member remove c", "member replace c"}));
}

TEST_F(HostsTest, NoDataIsReplacedWhileAMismatchExplainsTheOutage) {
  for (const std::size_t lost : {std::size_t{1}, std::size_t{2}}) {
    for (std::size_t i = 0; i < lost; ++i) world_.members[i].damage = Damage::kErased;
    ClusterSurvey survey = Observe(world_);
    survey.members[0].host_facts.value().setup.other_data_dir = "/var/lib/etcd";
    CompareHosts(survey, {});
    const Proposal proposal = Recover(world_, survey).proposal;
    EXPECT_LT(Decide(survey, {}).strategy, Strategy::kReplace);
    EXPECT_TRUE(testing::HasParts(TextOf(proposal), {"/var/lib/etcd"}));
    EXPECT_EQ(Decide(survey, {.has_restore_source = true}).strategy, Strategy::kRestore);
    CompareHosts(survey, {"flags"});
    EXPECT_GE(Decide(survey, {}).strategy, Strategy::kReplace);
  }
}

TEST_F(HostsTest, AnEditedPeerUrlIsNamedOnTheStoppedMembersOwnHost) {
  world_.members[0].works = world_.members[1].works = true;
  ClusterSurvey survey = Observe(world_);
  MemberFacts& own = survey.members[2];
  HostFacts& host = own.host_facts.value();
  for (MemberFacts& each : survey.members)
    each.host_facts.value().data.members.back().peer_urls = {"http://c:2380"};
  host.member = own.member = {.name = "c", .peer_urls = {"https://c:2380"}};
  host.setup.stored.id = host.data.member_id.value();
  for (const std::string flag : {"listen-peer-urls", "initial-advertise-peer-urls"})
    host.setup.settings[flag] = {flag, "https://c:2380", "/etc/default/etcd"};
  own.is_named = true;  // as with --host

  CompareHosts(survey, {}, /*has_plan=*/true);
  EXPECT_TRUE(own.mismatches.empty()) << "a plan's members get their new URLs";
  CompareHosts(survey, {});
  ASSERT_EQ(own.mismatches.size(), 1U);
  EXPECT_TRUE(testing::HasParts(own.mismatches.front().problem.cause(),
                                {"is https://c:2380", "the member list has http://c:2380"}));
  EXPECT_TRUE(Decide(survey, {}).to_start.empty());
}

TEST_F(HostsTest, AChosenRebuildIsRefusedIfItCannotFormACluster) {
  ClusterSurvey survey = Observe(world_);
  survey.members[1].host_facts.value().setup.key_errors = {Refusal("the key is missing")};
  CompareHosts(survey, {});
  EXPECT_EQ(Decide(survey, {.from_member = "a"}).strategy, Strategy::kNone);
  EXPECT_EQ(Decide(survey, {}).to_start, (Indexes{0, 2}));
}

TEST_F(HostsTest, NoCauseIsGuessedForAnUnresponsiveMember) {
  world_.members[0].works = world_.members[1].works = true;
  ClusterSurvey survey = Observe(world_);
  MemberFacts& member = survey.members[2];
  member.host_facts.value().is_running = true;
  member.host_facts.value().setup.errors = {"an error"};
  for (MemberFacts& each : survey.members) {
    member.view.listening.push_back(each.member.peer_urls.front());
    for (LiveMember& live : each.view.members) live.responds = live.works;
  }
  EXPECT_TRUE(testing::HasParts(TextOf(Recover(world_, survey).proposal),
                                {"the cause is unknown", "[an error]"}));

  member.view.failure = Refusal("a wrong name").WithReason(upkeep::kTlsFailed);
  const std::string text = TextOf(Recover(world_, survey).proposal);
  EXPECT_TRUE(testing::HasParts(text, {"TLS fails on its client port: a wrong name"}));
  EXPECT_EQ(text.find("the cause is unknown"), std::string::npos);
}

TEST_F(HostsTest, TheFactsOfAnAgentOfAnotherVersionAreAccepted) {
  HostFacts facts = Observe(world_).members[0].host_facts.value();
  facts.setup.service_exit = machine::ServiceExit{.message = "timed out"};
  const auto read = [](const Json& json) {
    return ReadRecord<HostFacts>(*ParseJson(DumpJson(json)));
  };
  Json json = WriteRecord(facts);
  EXPECT_TRUE(read(json)->setup.service_exit);
  json["setup"] = {{"settings", 1}};
  EXPECT_TRUE(read(json).ok());
  json.erase("setup");
  EXPECT_TRUE(read(json).ok());
}

TEST(HostFactsTest, TheRunnerIsSentOrInferredForAnOlderAgent) {
  const auto read = [](const Json& json) {
    return ReadRecord<HostFacts>(*ParseJson(DumpJson(json)))->runner;
  };
  Json json = WriteRecord(HostFacts{.source = "/a/etcd.yaml", .runner = machine::Runner::kProcess});
  EXPECT_EQ(read(json), machine::Runner::kProcess);
  json.erase("runner");
  EXPECT_EQ(read(json), machine::Runner::kStaticPod);
  json["source"] = "etcd.service";
  EXPECT_EQ(read(json), machine::Runner::kService);
}

TEST_F(HostsTest, NothingIsRestoredIntoAnEtcdWithAPortConflict) {
  for (ModelMember& member : world_.members) member.works = true;
  ClusterSurvey survey = Observe(world_);
  survey.members[0].host_facts.value().port_conflict = Refusal("conflict");
  EXPECT_EQ(Decide(survey, {}).blockers.size(), 1U);
  EXPECT_EQ(Decide(survey, {.has_restore_source = true}).strategy, Strategy::kNone);
}

TEST_F(HostsTest, ARestartLoopFailsTheCommandButDoesNotBlockTheRepair) {
  ClusterSurvey survey = Observe(world_);
  survey.members[0].view.restart_loop = Refusal("loop");
  const Outcome outcome = Recover(world_, survey);
  EXPECT_EQ(outcome.decision.to_start, (Indexes{0, 1, 2}));
  EXPECT_TRUE(outcome.proposal.changes());
  EXPECT_EQ(outcome.proposal.blockers.size(), 1U);
}

TEST_F(HostsTest, ForceNewClusterIsFoundEvenIfTheOperatorMustChooseTheData) {
  world_.members[0] = {.log = Continue(First(writes_, 5), 100, 1, 3), .works = true};
  ClusterSurvey survey = Observe(world_);
  LiveView& view = survey.members[0].view;
  view.members.resize(1);
  survey.members[0].host_facts.value().data.members.resize(1);
  machine::InstalledEtcd etcd{.source = "etcd.service", .data_dir = "/"};
  etcd.settings.environment = {{"ETCD_FORCE_NEW_CLUSTER", "true"}};
  AddPreflight(etcd, {}, Env{}, view);
  view = *ReadRecord<LiveView>(*ParseJson(DumpJson(WriteRecord(view))));
  const Proposal proposal = Recover(world_, survey).proposal;
  EXPECT_FALSE(proposal.changes());
  EXPECT_TRUE(
      testing::HasParts(TextOf(proposal), {"FOUND  a: ETCD_FORCE_NEW_CLUSTER in etcd.service"}));
}

TEST_F(HostsTest, TheCauseOfTheLastExitIsNotStatedAsAPresentFact) {
  ClusterSurvey survey = Observe(world_);
  survey.members[0].host_facts.value().end = {machine::EndCause::kDataMissing, "bootstrapped"};
  EXPECT_TRUE(testing::HasParts(
      TextOf(Recover(world_, survey).proposal),
      {"[bootstrapped] (the cause at that time: ", "if this has not been fixed since"}));
}

TEST_F(HostsTest, ARestoreAtNewAddressesSaysHowToResumeTheBackups) {
  const auto mentions_adoption = [](const std::string& new_url) {
    restore::Plan plan;
    plan.snapshot.members.emplace_back().peer_urls = {"http://old:2380"};
    plan.cluster.members.emplace_back().peer_urls = {new_url};
    Proposal proposal;
    AddPlan({}, plan, proposal);
    return std::ranges::any_of(proposal.next_steps, [](const NextStep& each) {
      return each.text.Format().find("backup adopt") != std::string::npos;
    });
  };
  EXPECT_TRUE(mentions_adoption("http://new:2380"));
  EXPECT_FALSE(mentions_adoption("http://old:2380"));
}

}  // namespace
}  // namespace warden::recover
