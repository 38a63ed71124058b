#include "exporter/upkeep/maintenance.h"

#include <gtest/gtest.h>

#include <random>
#include <utility>

#include "exporter/upkeep/local_member.h"
#include "exporter/upkeep/member_guard.h"
#include "tests/unit/support/fake_clock.h"
#include "tests/unit/upkeep/fake_lock.h"
#include "tests/unit/upkeep/fake_upkeep.h"

namespace warden::upkeep {
namespace {

struct FakeWindowStore final : etcd::MaintenanceStore {
  Result<etcd::StoredWindow> Read(const Deadline& /*deadline*/) override { return stored; }
  Result<etcd::StoredWindow> Write(const etcd::MaintenanceWindow& window,
                                   const etcd::StoredWindow& previous,
                                   const Deadline& /*deadline*/) override {
    EXPECT_EQ(previous.lease, stored.lease);
    stored = {window, stored.lease + 1};
    return stored;
  }
  Status Remove(const etcd::StoredWindow& /*stored*/, const Deadline& /*deadline*/) override {
    stored = {};
    return {};
  }

  etcd::StoredWindow stored;
};

struct Maintenance : ::testing::Test {
  MaintenanceRequest RequestFor(int member, bool is_preview) const {
    return {.find_member = [member](const Look&) { return testing::MakeMember(member); },
            .is_preview = is_preview,
            .duration = Seconds(600),
            .check_restart = [this](const Look&, const etcd::Member&) { return restart_result; },
            .ensure_backup = [this](const Look&) { return backup_result; },
            .announce = [this](const MaintenanceOutcome&) { on_announce(); }};
  }
  Status Start(int member, bool is_preview = false) {
    return StartMaintenance(RequestFor(member, is_preview), context, store, lock).status();
  }
  Status End(int member, bool is_preview = false) {
    return EndMaintenance(RequestFor(member, is_preview), context, store).status();
  }
  // m1 leads. `down` is 0 if all members are up.
  void SetDown(int down) {
    members.Change([&](etcd::ClusterView& view) {
      view = testing::MakeView();
      view.started = clock.Now();
      if (down != 0) testing::FailStatus(view.endpoints.at(down - 1), etcd::Reason::kConnect);
    });
  }

  testing::FakeClock clock;
  testing::FakeCluster cluster;
  testing::FakeUpkeep members{cluster};
  testing::FakeLock lock;
  FakeWindowStore store;
  Status restart_result;
  Status backup_result;
  std::function<void()> on_announce = [] {};
  MemberContext context{
      .env = {.clock = clock}, .cluster = cluster, .upkeep = members, .pause = {}};
};

TEST_F(Maintenance, RefusesAMemberThatWouldNotComeBackButExtendsItsWindow) {
  SetDown(0);
  restart_result = Status(Code::kFailedPrecondition, "its key is empty");
  EXPECT_TRUE(Start(2).cause().ends_with(restart_result.cause()));
  EXPECT_FALSE(store.stored.window);

  const Status problem = std::exchange(restart_result, {});
  ASSERT_TRUE(Start(2).ok());
  restart_result = problem;
  EXPECT_TRUE(Start(2).ok());
}

TEST_F(Maintenance, NeverAllowsTwoMembersInMaintenance) {
  std::mt19937 random(1);
  std::uniform_int_distribution<int> any(1, 3);
  int holder = 0;
  WallTime until;
  for (int step = 0; step < 300; ++step) {
    SCOPED_TRACE(step);
    clock.Advance(Seconds(100) * any(random));
    const int down = any(random) == 1 ? any(random) : 0;
    SetDown(down);
    const int member = any(random);
    const bool is_preview = any(random) == 1;
    if (any(random) == 1) {
      ASSERT_EQ(End(member, is_preview).Is(kNotCaughtUp), member == down);
      if (!is_preview && member != down && member == holder) holder = 0;
    } else {
      const bool is_free = holder == 0 || holder == member || clock.Now() >= until;
      const bool is_safe = is_free && (down == 0 || down == member);
      ASSERT_EQ(Start(member, is_preview).ok(), is_safe);
      if (is_safe && !is_preview) {
        holder = member;
        until = clock.Now() + Seconds(600);
      }
    }
    ASSERT_EQ(store.stored.window.value_or(etcd::MaintenanceWindow()).member_id,
              testing::kMemberIds.at(holder));
    ASSERT_TRUE(lock.held.empty());
  }
}

TEST_F(Maintenance, MovesLeadershipEvenDuringAnUpgrade) {
  members.Change([](auto& view) { view.endpoints[0].status.value->version = "3.5.30"; });
  ASSERT_TRUE(Start(1, /*is_preview=*/true).ok());
  EXPECT_TRUE(members.calls().empty());
  ASSERT_TRUE(Start(1).ok());
  EXPECT_EQ(members.calls(), std::vector<std::string>{"move leader from m1"});
}

TEST_F(Maintenance, ChecksAgainUnderTheLock) {
  lock.on_claim = [this] { SetDown(3); };
  EXPECT_TRUE(Start(2).Is(kCannotSpareMember));
  EXPECT_FALSE(store.stored.window);
}

TEST_F(Maintenance, ChecksAgainAfterWaitingForPrometheus) {
  on_announce = [this] { SetDown(3); };
  EXPECT_TRUE(Start(2).Is(kCannotSpareMember));
  EXPECT_FALSE(store.stored.window);

  SetDown(0);
  on_announce = [this] { EXPECT_TRUE(End(2).ok()); };
  EXPECT_TRUE(Start(2).Is(kWindowClosed));
  on_announce = [this] { clock.Advance(Seconds(600)); };
  EXPECT_TRUE(Start(2).Is(kWindowClosed));

  std::stop_source interrupt;
  context.env.stop = interrupt.get_token();
  on_announce = [&] { interrupt.request_stop(); };
  EXPECT_EQ(Start(2).code(), Code::kCancelled);
  EXPECT_FALSE(store.stored.window);
}

TEST_F(Maintenance, KeepsTheWindowIfAnExtensionFails) {
  SetDown(0);
  ASSERT_TRUE(Start(2).ok());
  on_announce = [this] { SetDown(3); };
  EXPECT_TRUE(Start(2).Is(kCannotSpareMember));
  EXPECT_TRUE(store.stored.window);
}

TEST_F(Maintenance, StartsWithoutTheOptionalCallbacks) {
  SetDown(0);
  for (const bool is_preview : {true, false}) {
    const MaintenanceRequest request{.find_member = RequestFor(2, is_preview).find_member,
                                     .is_preview = is_preview,
                                     .duration = Seconds(600)};
    EXPECT_TRUE(StartMaintenance(request, context, store, lock).ok());
    EXPECT_EQ(store.stored.window.has_value(), !is_preview);
  }
}

TEST_F(Maintenance, AcceptsOnlyARecentVerifiedBackupWithThisClusterId) {
  const Look state{.view = testing::MakeView(), .members = {}};
  backup::Manifest good;
  good.created = clock.Now() - Seconds(3600);
  good.cluster_id = state.view.endpoints[0].status.value->cluster_id;
  good.verification_level = 2;
  EXPECT_TRUE(IsRecentBackup(good, state, clock.Now()));

  std::vector<backup::Manifest> bad(6, good);
  bad[0].created -= Seconds(1);
  bad[1].created += std::chrono::hours(48);
  bad[2].cluster_id += 1;
  bad[3].verification_level = 0;
  bad[4].quarantined = "hash mismatch";
  bad[5].backup_origin = backup::BackupOrigin::kAssembled;
  for (std::size_t i = 0; i < bad.size(); ++i) {
    EXPECT_FALSE(IsRecentBackup(bad[i], state, clock.Now())) << i;
  }
}

TEST_F(Maintenance, NeedsABackupAGoodClockAndThreeVoters) {
  backup_result = Status(Code::kResourceExhausted, "the disk is full");
  EXPECT_EQ(Start(1).code(), Code::kAborted);
  cluster.read_page = [](const config::Endpoint&, const Deadline&) {
    etcd::MetricsPage page;
    page.reading.clock_offset = Seconds(-3600);
    return page;
  };
  EXPECT_TRUE(Start(1).Is(kClockDiffers));
  for (const int voters : {1, 2}) {
    cluster.SetView(testing::MakeView(voters));
    EXPECT_TRUE(Start(1).Is(kWouldCauseDowntime));
  }
  EXPECT_FALSE(store.stored.window);
}

TEST_F(Maintenance, StopsOtherCommandsFromRelyingOnTheMember) {
  ASSERT_TRUE(Start(2).ok());
  Look state{.view = testing::MakeView(4), .members = testing::MakeList(4)};
  state.view.maintenance = store.stored.window;
  for (const auto& blockers : {FindObstacles(state.view, state.members, testing::kMemberIds[3]),
                               FindBlockersToRemove(state, testing::MakeMember(3)),
                               FindBlockersToLead(state, testing::MakeMember(2))}) {
    ASSERT_EQ(blockers.size(), 1U);
    EXPECT_EQ(blockers[0].check, kMaintenanceCheck);
  }
  EXPECT_TRUE(FindObstacles(state.view, state.members, testing::kMemberIds[2]).empty());
}

TEST(MemberOfThisHost, IsNeverGuessed) {
  Look state{.view = {}, .members = {{.id = 1, .name = "a", .peer_urls = {"http://127.0.0.1:1"}}}};
  EXPECT_TRUE(FindMemberOfThisHost(state, {}, {}).ok());
  state.members.push_back({.id = 2, .name = "b", .peer_urls = {"http://127.0.0.1:2"}});
  EXPECT_EQ(FindMemberOfThisHost(state, {}, {}).status().code(), Code::kInvalidArgument);
  const auto found = FindMemberOfThisHost(state, {{.peer_urls = {"http://127.0.0.1:2"}}}, {});
  ASSERT_TRUE(found.ok());
  EXPECT_EQ(found->name, "b");
}

}  // namespace
}  // namespace warden::upkeep
