// A member is called stale only if the leader has ignored it for long enough.
#include "exporter/upkeep/stale_members.h"

#include <gtest/gtest.h>

#include "exporter/upkeep/membership.h"
#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/upkeep/fake_upkeep.h"

namespace warden::upkeep {
namespace {

class StaleMembersTest : public ::testing::Test {
 protected:
  StaleMembersTest() {
    leader_.member_id = testing::MakeMember(1).id;
    cluster_.read_page = [this](const config::Endpoint& /*leader*/, const Deadline& /*deadline*/) {
      etcd::MetricsPage page;
      if (has_metrics_) page.reading.metrics = leader_;
      clock_.Advance(Seconds(10));
      if (is_heartbeat_pending_) leader_.peers[down_].send_failures = 1;
      return page;
    };
  }

  // m1 leads, and m3 does not respond.
  static Look MakeState(const std::string& version = "3.6.4") {
    Look state{.view = testing::MakeView(3, version), .members = testing::MakeList(3)};
    testing::FailStatus(state.view.endpoints.at(2), etcd::Reason::kConnect);
    return state;
  }

  testing::FakeClock clock_;
  testing::FakeCluster cluster_;
  const Env env_{.clock = clock_};
  const std::uint64_t down_ = testing::MakeMember(3).id;
  etcd::MemberMetrics leader_;
  bool has_metrics_ = true;
  bool is_heartbeat_pending_ = false;
};

TEST(StoredMembers, HiddenLearnersAndRemovedMembersAreFound) {
  const etcd::MemberList cluster = testing::MakeList(3);
  EXPECT_TRUE(CheckStoredMembers(cluster, cluster).ok());
  etcd::MemberList database = cluster;
  database[0].is_learner = true;
  database.push_back({.id = 7, .name = "old"});
  EXPECT_TRUE(testing::HasParts(CheckStoredMembers(database, cluster).message(),
                                {"m3 (a5c40fe21b7d396)", "learner", "old (7)"}));
}

TEST_F(StaleMembersTest, NoRemovalIsSentForAMemberThatTheLeaderIgnores) {
  testing::FakeUpkeep upkeep(cluster_);
  upkeep.Change([](etcd::ClusterView& view) { view = MakeState().view; });
  const Status removed = Membership({.env = env_, .cluster = cluster_, .upkeep = upkeep})
                             .Remove(down_, [](const Look& /*state*/) { return Status(); });
  EXPECT_TRUE(removed.Is(kStaleMember));
  EXPECT_TRUE(
      testing::HasParts(removed.message(), {"m3", "recover --from-member m1", "--gone m3"}));
  EXPECT_TRUE(upkeep.calls().empty());
}

TEST_F(StaleMembersTest, AFailedHeartbeatShowsThatRaftKnowsTheMember) {
  is_heartbeat_pending_ = true;
  EXPECT_TRUE(CheckNoStaleMembers(MakeState(), cluster_, env_).ok());
}

TEST_F(StaleMembersTest, OtherVersionsAndOtherMembersAreNotAffected) {
  EXPECT_TRUE(CheckNoStaleMembers(MakeState("3.5.21"), cluster_, env_).ok());
  EXPECT_TRUE(CheckNoStaleMembers(MakeState("3.7.0"), cluster_, env_).ok());
  EXPECT_TRUE(CheckIsNotStale(testing::MakeMember(2).id, MakeState(), cluster_, env_).ok());
}

TEST_F(StaleMembersTest, MissingOrForeignMetricsAreNoEvidence) {
  leader_.member_id = testing::MakeMember(2).id;
  for (const bool has_metrics : {true, false}) {
    has_metrics_ = has_metrics;
    const Status checked = CheckNoStaleMembers(MakeState(), cluster_, env_);
    EXPECT_FALSE(checked.ok() || checked.Is(kStaleMember));
    EXPECT_TRUE(CheckIsNotStale(down_, MakeState(), cluster_, env_).ok());
  }
}

TEST_F(StaleMembersTest, MembersThatExitAfterARemovalAreReported) {
  Look after = MakeState();
  cluster_.SetView(after.view);
  EXPECT_TRUE(CheckSurvivedRemoval(down_, MakeState(), cluster_, env_).ok());
  testing::FailStatus(after.view.endpoints.at(0), etcd::Reason::kConnect);
  cluster_.SetView(after.view);
  const Status crashed = CheckSurvivedRemoval(down_, MakeState(), cluster_, env_);
  EXPECT_EQ(crashed.code(), Code::kAborted);
  EXPECT_TRUE(testing::HasParts(crashed.message(), {"m1 stopped", "start etcd"}));
}

}  // namespace
}  // namespace warden::upkeep
