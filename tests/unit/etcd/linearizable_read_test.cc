// Tests the linearizable read that verifies that each member can serve requests.
#include <gtest/gtest.h>

#include <array>
#include <stop_token>

#include "tests/unit/etcd/fixture.h"
#include "tests/unit/etcd/refusals.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/tcp_port.h"

namespace warden::etcd {
namespace {

using testing::FakeEtcd;
using testing::MakeStatusResponse;
using testing::Rpc;
using testing::TcpPort;

// Three voting members of one version, led by member 1.
class LinearizableReads : public ::testing::Test {
 protected:
  LinearizableReads() { SetVersion("3.5.16", 1); }

  void SetVersion(const std::string& version, std::uint64_t leader) {
    for (std::size_t i = 0; i < 3; ++i) {
      members_.at(i).SetStatus(MakeStatusResponse(i + 1, leader, version));
      members_.at(i).SetMembers(testing::MakeMemberListResponse({1, 2, 3}));
    }
  }

  ClusterView ObserveCluster() const {
    return ObserveOnce(
        OptionsFor({members_[0].endpoint(), members_[1].endpoint(), members_[2].endpoint()}),
        Within(kPlenty));
  }
  int CountWorking() const {
    return diagnosis::Diagnose({.view = ObserveCluster()}).voters_working;
  }

  std::array<FakeEtcd, 3> members_;
};

TEST_F(LinearizableReads, GoThroughEveryMemberOfEveryVersion) {
  int rounds = 0;
  for (const char* version : {"3.4.23", "3.5.16", "3.7.0"}) {
    SetVersion(version, 1);
    EXPECT_EQ(CountWorking(), 3) << version;
    ++rounds;
    for (const FakeEtcd& member : members_) {
      EXPECT_EQ(member.Count(Rpc::kRange), rounds);
      EXPECT_FALSE(member.last_range().serializable());
    }
  }
}

TEST_F(LinearizableReads, ReportNoMembersThroughAProxy) {
  for (FakeEtcd& member : members_) member.SetMembers(testing::MakeMemberListResponse({0}));
  const ClusterView view = ObserveCluster();
  const RpcError error = view.endpoints.at(0).member_list.value().error.value();
  EXPECT_EQ(error.code, Code::kFailedPrecondition);
  const diagnosis::Verdict verdict = diagnosis::Diagnose({.view = view});
  EXPECT_EQ(verdict.voters, 0);
  EXPECT_TRUE(testing::HasParts(verdict.findings.at(0).found, {error.message}));
}

TEST_F(LinearizableReads, NeedNoLogin) {
  members_[0].Fail(Rpc::kRange, kNoRight);
  members_[1].Fail(Rpc::kRange, kNoToken);
  EXPECT_EQ(CountWorking(), 3);
  for (const FakeEtcd& member : members_) EXPECT_EQ(member.Count(Rpc::kAuthenticate), 0);
}

TEST_F(LinearizableReads, TimeOutBeforeTheDeadline) {
  members_[0].Hang(Rpc::kRange);
  members_[1].Fail(Rpc::kRange, kTimedOut);
  const ClusterView view = ObserveCluster();
  EXPECT_LT(view.duration, kPlenty);
  const diagnosis::Verdict verdict = diagnosis::Diagnose({.view = view});
  EXPECT_EQ(verdict.Find(1)->state, diagnosis::MemberState::kFails);
  EXPECT_FALSE(verdict.Works(2));
  EXPECT_EQ(verdict.has_quorum, true);
}

TEST_F(LinearizableReads, AreRetriedDuringAnElection) {
  members_[0].Fail(Rpc::kRange, kLeaderChanged, 1);
  members_[1].Fail(Rpc::kRange, {grpc::StatusCode::UNAVAILABLE, "etcdserver: no leader"}, 2);
  EXPECT_EQ(CountWorking(), 3);
  EXPECT_EQ(members_[1].Count(Rpc::kRange), 3);
}

// Member 1 is the old leader, and its disk hangs. Member 2 has begun the election, and its reads
// fail until the retries run out. The read through member 3 waits for the new leader.
TEST_F(LinearizableReads, RefreshStatusesFromBeforeAnElection) {
  constexpr int kTries = 7;
  members_[0].Fail(Rpc::kRange, kTimedOut);
  members_[1].SetStatus(MakeStatusResponse(2, 0, "3.5.16"));
  members_[1].Fail(Rpc::kRange, {grpc::StatusCode::UNAVAILABLE, "etcdserver: no leader"}, kTries);
  members_[2].Hang(Rpc::kRange);
  const auto cluster = MakeCluster(
      OptionsFor({members_[0].endpoint(), members_[1].endpoint(), members_[2].endpoint()}),
      TestClock());
  const auto observation = cluster->Observe(Within(kPlenty));
  ASSERT_EQ(members_[1].WaitForCalls(Rpc::kRange, kTries), kTries);
  ASSERT_EQ(members_[1].WaitForCalls(Rpc::kStatus, kTries), kTries);
  SetVersion("3.5.16", 2);
  members_[2].Release();

  const ClusterView& view = observation->Wait();
  EXPECT_EQ(view.endpoints[2].status.value->leader_id, 2U);
  EXPECT_EQ(diagnosis::Diagnose({.view = view}).voters_working, 2);
}

// etcd reports a new leader immediately, but the new term only after applying an entry from it.
TEST_F(LinearizableReads, RefreshStatusesFromAnOlderTerm) {
  const auto set_status = [this](std::size_t index, std::uint64_t leader, std::uint64_t term) {
    auto status = MakeStatusResponse(index + 1, leader, "3.5.16");
    status.set_raftterm(term);
    status.mutable_header()->set_raft_term(8);  // the read responds with this header
    members_.at(index).SetStatus(status);
  };
  for (std::size_t i = 0; i < 3; ++i) {
    set_status(i, i == 0 ? 1 : 2, 7);
    members_.at(i).Hang(Rpc::kRange);
  }
  const auto cluster = MakeCluster(
      OptionsFor({members_[0].endpoint(), members_[1].endpoint(), members_[2].endpoint()}),
      TestClock());
  const auto observation = cluster->Observe(Within(kPlenty));
  for (std::size_t i = 0; i < 3; ++i) {
    ASSERT_EQ(members_.at(i).WaitForCalls(Rpc::kRange, 1), 1);
    set_status(i, 2, 8);
    members_.at(i).Release();
  }

  const diagnosis::Verdict verdict = diagnosis::Diagnose({.view = observation->Wait()});
  EXPECT_FALSE(verdict.Has(Cause::kSplitView));
  EXPECT_EQ(verdict.leader_id, 2U);
}

TEST_F(LinearizableReads, ReportNoQuorumIfNoMemberHasALeader) {
  SetVersion("3.4.23", 0);
  EXPECT_EQ(HasQuorum(ObserveCluster()), false);
}

TEST_F(LinearizableReads, LeaveTheQuorumUnknownIfNoMemberResponds) {
  const TcpPort refuses(TcpPort::Kind::kRefuses);
  EXPECT_EQ(HasQuorum(ObserveOnce(OptionsFor({refuses.endpoint()}), Within(kPlenty))),
            std::nullopt);
}

TEST_F(LinearizableReads, LeaveTheQuorumUnknownIfTheyAreCancelled) {
  members_[0].Hang(Rpc::kRange);
  const std::stop_source stop;
  const auto cluster = MakeCluster(OptionsFor({members_[0].endpoint()}), TestClock());
  const auto observation = cluster->Observe(Within(kPlenty, stop.get_token()));
  ASSERT_EQ(members_[0].WaitForCalls(Rpc::kRange, 1), 1);
  stop.request_stop();
  EXPECT_EQ(HasQuorum(observation->Wait()), std::nullopt);
}

}  // namespace
}  // namespace warden::etcd
