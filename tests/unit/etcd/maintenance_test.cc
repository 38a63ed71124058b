#include <gtest/gtest.h>

#include "exporter/etcd/maintenance_store.h"
#include "tests/unit/etcd/fixture.h"
#include "tests/unit/support/view_builder.h"

namespace warden::etcd {
namespace {

MaintenanceWindow WindowOfSecondMember() {
  return {.member_id = testing::kMemberIds[2],
          .member = "m2",
          .started = testing::kViewTime,
          .until = testing::kViewTime + Seconds(1800),
          .cluster_id = testing::kClusterId,
          .raft_term = 7,
          .raft_index = 5000};
}

bool CoversItsMember(const MaintenanceWindow& window, Seconds later = {}) {
  ClusterView view = testing::MakeView();
  view.started += later;
  AttachWindow(DecodeWindow(EncodeWindow(window)), view);
  return view.maintenance && view.maintenance->Covers(window.member_id, view.started);
}

TEST(MaintenanceWindows, ApplyOnlyWhileOpen) {
  MaintenanceWindow window = WindowOfSecondMember();
  EXPECT_TRUE(CoversItsMember(window, Seconds(-60)));
  EXPECT_TRUE(CoversItsMember(window, Seconds(1799)));
  EXPECT_FALSE(CoversItsMember(window, Seconds(1800)));
  EXPECT_FALSE(CoversItsMember(window, Seconds(-3600)));
  window.until += kMaintenanceMax;
  EXPECT_FALSE(CoversItsMember(window));
}

TEST(MaintenanceWindows, DoNotSurviveARestoreOrARemoval) {
  for (const auto field : {&MaintenanceWindow::cluster_id, &MaintenanceWindow::member_id,
                           &MaintenanceWindow::raft_term, &MaintenanceWindow::raft_index}) {
    MaintenanceWindow window = WindowOfSecondMember();
    ++(window.*field);
    EXPECT_FALSE(CoversItsMember(window));
  }
}

TEST(MaintenanceWindows, AreNotReadFromDamagedValues) {
  const std::string text = EncodeWindow(WindowOfSecondMember());
  for (std::size_t size = 0; size <= text.rfind('}'); ++size)
    EXPECT_FALSE(DecodeWindow(text.substr(0, size))) << size;
  for (const char* other : {"{}", "[]", "7"}) EXPECT_FALSE(DecodeWindow(other)) << other;
}

TEST(MaintenanceWindows, RejectConflictingWritesAndIgnoreStaleRemovals) {
  testing::FakeEtcd member;
  const auto store = MakeMaintenanceStore(OptionsFor({member.endpoint()}), TestClock());
  const MaintenanceWindow window = WindowOfSecondMember();
  const auto first = store->Write(window, {}, Within(kPlenty));
  ASSERT_TRUE(first.ok());
  EXPECT_TRUE(store->Write(window, {}, Within(kPlenty)).status().Is(kWindowTaken));
  EXPECT_EQ(member.kv().leases().size(), 1U);

  const auto second = store->Write(window, *first, Within(kPlenty));
  ASSERT_TRUE(second.ok());
  ASSERT_TRUE(store->Remove(*first, Within(kPlenty)).ok());
  EXPECT_TRUE(member.kv().Find(kMaintenanceKey));
  ASSERT_TRUE(store->Remove(*second, Within(kPlenty)).ok());
  EXPECT_FALSE(member.kv().Find(kMaintenanceKey));
}

TEST(MaintenanceWindows, CostNoExtraCallAndAreRememberedWhileReadsFail) {
  testing::FakeEtcd member;
  const auto status = testing::MakeStatusResponse(1, 1, "3.5.16");
  member.SetStatus(status);
  member.SetMembers(testing::MakeMemberListResponse({1}));
  const WallTime now = TestClock().Now();
  const MaintenanceWindow window{.member_id = 1,
                                 .member = "m1",
                                 .started = now,
                                 .until = now + Seconds(600),
                                 .cluster_id = status.header().cluster_id()};
  member.kv().Put(kMaintenanceKey, {.value = EncodeWindow(window)});
  const auto cluster = MakeCluster(OptionsFor({member.endpoint()}), TestClock());
  EXPECT_TRUE(cluster->Observe(Within(kPlenty))->Wait().maintenance.has_value());
  EXPECT_EQ(member.Count(testing::Rpc::kRange), 1);
  member.Fail(testing::Rpc::kRange, {grpc::StatusCode::UNAVAILABLE, "stopping"});
  EXPECT_TRUE(cluster->Observe(Within(kPlenty))->Wait().maintenance.has_value());
}

}  // namespace
}  // namespace warden::etcd
