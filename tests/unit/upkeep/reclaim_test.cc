#include "exporter/upkeep/reclaim.h"

#include <gtest/gtest.h>

#include "exporter/base/text.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/recorded_progress.h"
#include "tests/unit/upkeep/fake_lock.h"
#include "tests/unit/upkeep/fake_upkeep.h"

namespace warden::upkeep {
namespace {

class ReclaimTest : public ::testing::Test {
 protected:
  ReclaimPlan Plan() { return *PlanReclaim(options_, context_); }
  Status Execute() { return ExecuteReclaim(options_, context_, lock_)->status; }
  std::string Changes() const {
    std::vector<std::string> calls = upkeep_.calls();
    std::erase_if(calls, [](const std::string& call) { return call.starts_with("read "); });
    return Join(calls, ", ");
  }
  void RaiseNoSpace(std::optional<std::int64_t> quota) {
    upkeep_.Change([&](etcd::ClusterView& view) {
      testing::ReportError(view, "memberID:7 alarm:NOSPACE ");
      for (auto& endpoint : view.endpoints) endpoint.status.value->quota_bytes = quota;
    });
  }
  void StopThirdMember() {
    upkeep_.Change([](etcd::ClusterView& view) { testing::FailStatus(view.endpoints[2]); });
  }

  testing::FakeCluster cluster_;
  testing::FakeUpkeep upkeep_{cluster_};
  testing::FakeLock lock_;
  testing::RecordedProgress progress_;
  const SystemClock clock_{};
  DefragmentContext context_{.env = {.clock = clock_, .progress = progress_},
                             .cluster = cluster_,
                             .upkeep = upkeep_,
                             .pause = Milliseconds(1)};
  ReclaimOptions options_{.selection = DefragmentWishes()};
};

TEST_F(ReclaimTest, ACompactionSelectsMembersWithLittleFreeSpace) {
  options_.selection->free_percent = 90;
  EXPECT_EQ(Plan().actions.at(0).kind, MemberAction::Kind::kNone);
  options_.compact_after = Milliseconds(1);
  EXPECT_EQ(Plan().actions.at(0).kind, MemberAction::Kind::kDefragment);
  EXPECT_EQ(Changes(), "");
  ASSERT_TRUE(Execute().ok());
  EXPECT_EQ(Changes(),
            "compact 4242, defragment m3, defragment m2, move leader from m1, defragment m1");
  EXPECT_TRUE(lock_.held.empty());
}

TEST_F(ReclaimTest, IsNotReadyWhileAMemberIsDown) {
  StopThirdMember();
  EXPECT_EQ(Plan().actions.at(0).kind, MemberAction::Kind::kRefuse);
  EXPECT_EQ(Plan().readiness.code(), Code::kFailedPrecondition);
  options_.selection->free_percent = 90;
  EXPECT_TRUE(Plan().refusal.ok());
  EXPECT_EQ(Plan().readiness.code(), Code::kUnavailable);
}

TEST_F(ReclaimTest, DoesNotCompactIfAMemberFailsBeforeTheLockIsTaken) {
  options_.compact_after = Milliseconds(1);
  ASSERT_TRUE(Plan().readiness.ok());
  lock_.on_claim = [this] { StopThirdMember(); };
  EXPECT_EQ(Execute().code(), Code::kFailedPrecondition);
  EXPECT_EQ(Changes(), "");
  EXPECT_TRUE(lock_.held.empty());
}

TEST_F(ReclaimTest, InterruptsASingleMemberOnlyIfItIsFull) {
  upkeep_.Change([](etcd::ClusterView& view) {
    view.endpoints.resize(1);
    testing::SetList(view, testing::MakeList(1));
  });
  EXPECT_EQ(Plan().readiness.code(), Code::kFailedPrecondition);
  RaiseNoSpace(100'000'000);
  EXPECT_TRUE(Plan().readiness.ok());
  ASSERT_TRUE(Execute().ok());
  EXPECT_EQ(Changes(), "defragment m1, end NOSPACE of 7");
}

TEST_F(ReclaimTest, AFullClusterOfTwoNeedsBothMembers) {
  upkeep_.Change([](etcd::ClusterView& view) {
    view.endpoints.resize(2);
    testing::SetList(view, testing::MakeList(2));
  });
  RaiseNoSpace(100'000'000);
  options_.selection->ignored = {"members"};
  EXPECT_TRUE(Plan().readiness.ok());
  upkeep_.Change([](etcd::ClusterView& view) { testing::FailStatus(view.endpoints[1]); });
  EXPECT_NE(Plan().readiness.message().find("(quorum)"), std::string::npos);
}

TEST_F(ReclaimTest, WarnsThatTheAlarmMayReturnIfTheQuotaIsOnlyConfigured) {
  context_.quota_bytes = 8'000'000'000;
  RaiseNoSpace(std::nullopt);
  ASSERT_TRUE(Execute().ok());
  testing::ExpectGoldenText("upkeep/unknown-quota", progress_.steps.back() + "\n");
}

TEST_F(ReclaimTest, AFullClusterOfThreeIsFreedWithADeadMember) {
  RaiseNoSpace(100'000'000);
  StopThirdMember();
  options_.selection->ignored = {"members"};
  EXPECT_EQ(Plan().readiness.message(), "") << "the cluster takes no writes in any case";
}

TEST_F(ReclaimTest, TheConfiguredQuotaKeepsTheAlarmUnlessEtcdHasNoQuota) {
  context_.quota_bytes = 41'000'000;
  RaiseNoSpace(std::nullopt);
  EXPECT_EQ(Execute().code(), Code::kResourceExhausted);
  EXPECT_EQ(Changes().find("end NOSPACE"), std::string::npos);
  upkeep_.Change([](etcd::ClusterView& view) {
    for (auto& endpoint : view.endpoints) endpoint.status.value->quota_bytes = -1;
  });
  EXPECT_TRUE(Execute().ok());
  EXPECT_TRUE(Changes().ends_with("end NOSPACE of 7"));
}

}  // namespace
}  // namespace warden::upkeep
