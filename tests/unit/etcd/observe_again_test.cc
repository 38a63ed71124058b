// Observations after the first: what is known to be a voter is asked everything at once.
#include <gtest/gtest.h>

#include <array>

#include "tests/unit/etcd/fixture.h"
#include "tests/unit/etcd/refusals.h"

namespace warden::etcd {
namespace {

using testing::FakeEtcd;
using testing::MakeMemberListResponse;
using testing::MakeStatusResponse;
using testing::Rpc;

const grpc::Status kLearner(grpc::StatusCode::UNAVAILABLE,
                            "etcdserver: rpc not supported for learner");

// Three voters, led by the second.
class ObserveAgain : public ::testing::Test {
 protected:
  ObserveAgain() {
    for (std::size_t i = 0; i < 3; ++i) SetVersion(i, "3.5.16");
  }

  void SetVersion(std::size_t i, const std::string& version, std::uint64_t leader = 2) {
    members_.at(i).SetStatus(MakeStatusResponse(i + 1, leader, version));
    members_.at(i).SetMembers(MakeMemberListResponse({1, 2, 3}));
  }

  void Demote(std::size_t i) {
    auto status = MakeStatusResponse(i + 1, 2, "3.5.16");
    status.set_islearner(true);
    members_.at(i).SetStatus(status);
    members_.at(i).Fail(Rpc::kMemberList, kLearner);
    members_.at(i).Fail(Rpc::kRange, kLearner);
  }
  void Promote(std::size_t i) {
    SetVersion(i, "3.5.16");
    members_.at(i).Fail(Rpc::kMemberList, grpc::Status::OK);
    members_.at(i).Fail(Rpc::kRange, grpc::Status::OK);
  }

  ClusterView See(Milliseconds patience = kPlenty) {
    return cluster_->Observe(Within(patience))->Wait();
  }

  int Count(Rpc rpc) const {
    return members_[0].Count(rpc) + members_[1].Count(rpc) + members_[2].Count(rpc);
  }

  std::array<FakeEtcd, 3> members_;
  const std::unique_ptr<Cluster> cluster_ = MakeCluster(
      OptionsFor({members_[0].endpoint(), members_[1].endpoint(), members_[2].endpoint()}),
      TestClock());
};

TEST_F(ObserveAgain, AsksVotersEverythingAtOnce) {
  See();
  for (FakeEtcd& member : members_) member.Hang(Rpc::kStatus);
  const auto observation = cluster_->Observe(Within(kPlenty));
  for (FakeEtcd& member : members_) EXPECT_EQ(member.WaitForCalls(Rpc::kMemberList, 2), 2);
  for (FakeEtcd& member : members_) EXPECT_EQ(member.WaitForCalls(Rpc::kRange, 2), 2);
  for (FakeEtcd& member : members_) member.Release();

  const ClusterView& view = observation->Wait();
  for (const EndpointView& endpoint : view.endpoints) {
    EXPECT_TRUE(endpoint.status.ok());
    EXPECT_TRUE(endpoint.member_list && endpoint.member_list->ok());
  }
  EXPECT_EQ(HasQuorum(view), true);
  EXPECT_EQ(Count(Rpc::kMemberList), 6);
}

TEST_F(ObserveAgain, AsksForStatusFirstWhereTheLastOneFailed) {
  for (FakeEtcd& member : members_) member.Hang(Rpc::kStatus);
  See(kShort);
  See(kShort);
  EXPECT_EQ(Count(Rpc::kMemberList), 0);
  EXPECT_EQ(Count(Rpc::kRange), 0);
}

TEST_F(ObserveAgain, ForgetsTheRefusalsOfAMemberThatIsALearnerNow) {
  See();
  for (const std::size_t i : {2U, 1U}) {
    Demote(i);
    for (const char* when : {"before it is known", "after"}) {
      const ClusterView view = See();
      EXPECT_TRUE(view.endpoints[i].status.value->is_learner) << when;
      EXPECT_FALSE(view.endpoints[i].member_list) << when;
      EXPECT_EQ(HasQuorum(view), true) << when;
    }
    EXPECT_EQ(members_.at(i).Count(Rpc::kMemberList), 2 + (i == 1 ? 2 : 0));
  }
}

TEST_F(ObserveAgain, TakesNoLearnersRefusalForAnAnswerAboutTheQuorum) {
  See();
  Demote(1);
  for (const std::size_t i : {0U, 2U}) members_.at(i).Fail(Rpc::kRange, kLeaderChanged);
  EXPECT_EQ(HasQuorum(See()), false);
}

TEST_F(ObserveAgain, AsksALearnerThatWasPromoted) {
  Demote(2);
  EXPECT_FALSE(See().endpoints[2].member_list);
  Promote(2);
  for (int round = 1; round <= 2; ++round) {
    const ClusterView view = See();
    ASSERT_TRUE(view.endpoints[2].member_list);
    EXPECT_TRUE(view.endpoints[2].member_list->ok());
    EXPECT_EQ(members_[2].Count(Rpc::kMemberList), round);
  }
}

TEST_F(ObserveAgain, ForgetsARefusalFromBeforeAPromotion) {
  See();
  members_[2].Fail(Rpc::kMemberList, kLearner);  // and its Status, a moment later, is a voter's
  const ClusterView view = See();
  EXPECT_TRUE(view.endpoints[2].status.ok());
  EXPECT_FALSE(view.endpoints[2].member_list);
}

TEST_F(ObserveAgain, ShowsTheMemberThatTheEndpointReachesNow) {
  See();
  members_[1].SetStatus(MakeStatusResponse(7, 3, "3.6.14"));
  members_[1].SetMembers(MakeMemberListResponse({1, 3, 7}));
  const ClusterView view = See();
  EXPECT_EQ(view.endpoints[1].status.value->member_id, 7U);
  EXPECT_EQ(view.endpoints[1].member_list->value->at(2).id, 7U);
  EXPECT_EQ(HasQuorum(view), true);
}

TEST_F(ObserveAgain, ForgetsWhatItAskedBesideAStatusThatFailed) {
  See();
  members_[1].Fail(Rpc::kStatus, kTimedOut);
  const ClusterView view = See();
  EXPECT_EQ(ReasonOf(view.endpoints[1].status.error), Reason::kTimeout);
  EXPECT_FALSE(view.endpoints[1].member_list);
  EXPECT_EQ(HasQuorum(view), true);
  // The member has answered the other calls, so they are sent again, and show that it is stuck.
  EXPECT_TRUE(See().endpoints[1].has_answered);
  EXPECT_EQ(members_[1].Count(Rpc::kMemberList), 3);
}

}  // namespace
}  // namespace warden::etcd
