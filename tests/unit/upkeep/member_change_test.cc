// A membership change must leave the cluster at least as safe, and a refusal must offer a remedy.
#include "exporter/upkeep/member_change.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "exporter/upkeep/join.h"
#include "exporter/upkeep/member_guard.h"
#include "tests/unit/support/view_builder.h"

namespace warden::upkeep {
namespace {

using ChangeKind = MemberChange::Kind;

// The members with the numbers in `dead` refuse connections.
Look MakeClusterState(int count, const std::vector<std::size_t>& dead = {},
                      const std::string& version = "3.4.23") {
  Look state{.view = testing::MakeView(count, version), .members = testing::MakeList(count)};
  for (const std::size_t each : dead) {
    testing::FailStatus(state.view.endpoints.at(each - 1), etcd::Reason::kConnect);
  }
  return state;
}

::testing::AssertionResult IsRefused(const MemberChange& change, const Look& state,
                                     const std::string& words) {
  const std::string message = PlanChange(change, state).status().message();
  if (message.find(words) != std::string::npos) return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << "the refusal is: " << message;
}

TEST(MemberChange, RemovesAMemberOnlyIfTheClusterStaysAsSafe) {
  const MemberChange remove{ChangeKind::kRemove, "m3"};
  EXPECT_TRUE(PlanChange(remove, MakeClusterState(3, {3})).ok());
  EXPECT_TRUE(PlanChange(remove, MakeClusterState(4)).ok());
  EXPECT_TRUE(IsRefused(remove, MakeClusterState(3), "--ignore tolerance"));
  EXPECT_TRUE(PlanChange({ChangeKind::kRemove, "m3", {}, {"tolerance"}}, MakeClusterState(3)).ok());
  const Look degraded = MakeClusterState(3, {2});
  const auto blockers = FindBlockersToRemove(degraded, testing::MakeMember(3));
  ASSERT_EQ(blockers.size(), 1U);
  EXPECT_EQ(blockers[0].check, kQuorumCheck);
  EXPECT_TRUE(
      IsRefused({ChangeKind::kRemove, "m3", {}, {"tolerance"}}, degraded, blockers[0].text));
  EXPECT_TRUE(IsRefused({ChangeKind::kRemove, "m9"}, MakeClusterState(3), "m1 (8211f1d0f64f3269)"));
}

TEST(MemberChange, DoesNotTreatAnUncheckedMemberAsDead) {
  Look state = MakeClusterState(3);
  testing::FailStatus(state.view.endpoints.at(2), etcd::Reason::kCanceled);
  const auto blockers = FindBlockersToRemove(state, testing::MakeMember(3));
  ASSERT_FALSE(blockers.empty());
  EXPECT_EQ(blockers.back().check, kToleranceCheck);
  EXPECT_FALSE(PlanChange({ChangeKind::kRemove, "m3"}, state).ok());
}

TEST(MemberChange, AddsOnlyAMemberThatCanJoin) {
  const MemberChange add{ChangeKind::kAdd, "m9", {"https://10.0.0.99:2380"}};
  EXPECT_TRUE(PlanChange(add, MakeClusterState(3)).ok());
  EXPECT_TRUE(IsRefused(add, MakeClusterState(3, {3}), "etcd-warden member remove m3"));
  EXPECT_TRUE(IsRefused(add, MakeClusterState(3, {3}, "3.7.0"), "etcd-warden member remove m3"));
  EXPECT_TRUE(PlanChange(add, MakeClusterState(4, {3}, "3.7.0")).ok());
  for (const char* url :
       {"10.0.0.99:2380", "http://0.0.0.0:2380", "http://localhost:2380", "http://$(id):2380"}) {
    EXPECT_TRUE(IsRefused({ChangeKind::kAdd, "m9", {url}}, MakeClusterState(3), url)) << url;
  }
  EXPECT_EQ(
      PlanChange({ChangeKind::kAdd, "m2", add.peer_urls}, MakeClusterState(3)).status().code(),
      Code::kFailedPrecondition);
  Look alone = MakeClusterState(1);
  alone.members.front().peer_urls = {"http://localhost:2380"};
  EXPECT_TRUE(IsRefused(add, alone, "etcd-warden member update m1"));
}

TEST(MemberChange, DoesNotRiskTheQuorumForAnAddressOrALeader) {
  const MemberChange update{ChangeKind::kUpdate, "m2", {"https://10.0.0.99:2380"}};
  EXPECT_TRUE(PlanChange(update, MakeClusterState(3, {2})).ok());
  EXPECT_TRUE(IsRefused(update, MakeClusterState(3, {3}), "--ignore tolerance"));
  Look moving = MakeClusterState(3);
  moving.closed_urls = {update.peer_urls[0]};
  EXPECT_TRUE(PlanChange(update, moving).ok()) << "the member listens there after its restart";
  moving.closed_urls.insert(testing::MakeMember(3).peer_urls.front());
  EXPECT_TRUE(IsRefused(update, moving, "--ignore tolerance"));
  EXPECT_TRUE(IsRefused({ChangeKind::kPromote, "m2"}, MakeClusterState(3, {2}), "--endpoints"));
  const MemberChange lead{ChangeKind::kMoveLeader, "m2"};
  EXPECT_TRUE(PlanChange(lead, MakeClusterState(3, {3})).ok());
  EXPECT_EQ(PlanChange(lead, MakeClusterState(3, {2})).status().code(), Code::kFailedPrecondition);
}

TEST(MemberChange, NeverPassesOnANameThatAShellWouldExecute) {
  etcd::MemberList members = {testing::MakeMember(1)};
  members.front().name = "a`>mark`";
  EXPECT_EQ(InitialCluster(members, nullptr, "b", {"http://b:1"}),
            "8211f1d0f64f3269=" + members.front().peer_urls.front() + ",b=http://b:1");
}

}  // namespace
}  // namespace warden::upkeep
