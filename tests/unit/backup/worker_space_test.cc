// Jobs that free space after their backup.
#include <gtest/gtest.h>

#include <atomic>
#include <string>
#include <vector>

#include "tests/unit/backup/worker_fixture.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/wait.h"

namespace warden::backup {
namespace {

// Frees ten bytes, or does what the test says.
class FakeSpaceWork final : public SpaceWork {
 public:
  std::string WhyIdle(const std::stop_token& /*stop*/) override { return idle; }
  Status Free(const SpaceRequest& request, std::uint64_t& freed_bytes) override {
    requests.push_back(request);
    request.say("defragment m1");
    freed_bytes = 10;
    is_waiting = waits;
    while (waits && !request.stop.stop_requested()) std::this_thread::yield();
    return request.stop.stop_requested() ? Status(Code::kCancelled, "interrupted") : result;
  }

  std::string idle;
  Status result;
  std::vector<SpaceRequest> requests;
  bool waits = false;
  std::atomic<bool> is_waiting = false;
};

class SpaceTest : public WorkerTest {
 protected:
  SpaceTest() { settings_.space = work_; }

  std::string Ask() {
    const auto id = worker_->Reserve({.trigger = AlertTrigger(), .order = order_});
    EXPECT_TRUE(id.ok() && worker_->Confirm(*id).ok());
    return *id;
  }

  const Order order_{.action = config::RuleAction::kFreeSpace};
  const std::shared_ptr<FakeSpaceWork> work_ = std::make_shared<FakeSpaceWork>();
};

TEST_F(SpaceTest, FreesSpaceAfterThePinAndTheBackup) {
  Start();
  const std::string before = Await(Request()).backup_ids.at(0);
  clock_.Advance(Seconds(60));
  const auto id =
      worker_->Reserve({.trigger = {.kind = TriggerKind::kWebhook, .alertname = "EtcdAlarmNoSpace"},
                        .order = order_});
  ASSERT_TRUE(worker_->Confirm(*id).ok());
  const Job job = Await(*id);
  EXPECT_EQ(job.state, JobState::kSucceeded) << job.error;
  EXPECT_EQ(job.freed_bytes, 10U);
  ASSERT_EQ(job.notes.size(), 2U);
  EXPECT_TRUE(testing::HasParts(job.notes[0], {before}));
  EXPECT_EQ(job.notes[1], "defragment m1");
  ASSERT_EQ(work_->requests.size(), 1U);
  EXPECT_EQ(work_->requests[0].snapshot, kDirectory / SnapshotName(job.backup_ids.at(0)));
  EXPECT_TRUE(work_->requests[0].may_delete_history);
}

TEST_F(SpaceTest, KeepsTheBackupIfNoSpaceCanBeFreed) {
  work_->result = {Code::kResourceExhausted, "the keys fill it; delete keys or raise the quota"};
  Start();
  const Job job = Await(Ask());
  EXPECT_EQ(job.state, JobState::kFailed);
  EXPECT_EQ(job.stage, "space");
  EXPECT_TRUE(testing::HasParts(job.error, {"prod", work_->result.message()}));
  EXPECT_EQ(Backups(), 1U);
  EXPECT_TRUE(PageHas("backup_successes_total{etcd_cluster=\"prod\"} 1"));
}

TEST_F(SpaceTest, TouchesNothingWithoutABackup) {
  for (int n = 1; n <= 3; ++n) {
    cluster_.SetScript(testing::HostOf(n) + ":2379",
                       {{}, Status(Code::kUnavailable, "reset"), false});
  }
  Start();
  EXPECT_EQ(Await(Ask()).state, JobState::kFailed);
  EXPECT_TRUE(work_->requests.empty());
}

TEST_F(SpaceTest, BelowTheFloorItLeavesEtcdAloneAndGivesTheManualSteps) {
  Start();
  disk_.SetFreeBytes(100'000'000);  // enough for the snapshot, but not for etcd's reserve
  const Job job = Await(Ask());
  EXPECT_EQ(job.state, JobState::kFailed);
  EXPECT_TRUE(testing::HasParts(job.error, {"min_free", "backup take --pin", "defragment --"}));
  EXPECT_EQ(Backups(), 0U);
  EXPECT_TRUE(work_->requests.empty());
}

TEST_F(SpaceTest, BeginsAnewAfterAShutdown) {
  work_->waits = true;
  Start();
  const std::string id = Ask();
  testing::WaitWhile([&] { return !work_->is_waiting; });
  const Job running = *worker_->Find(id);
  EXPECT_TRUE(running.is_freeing_space());
  worker_.reset();
  work_->waits = false;
  Start();
  const Job job = Await(id);
  EXPECT_EQ(job.state, JobState::kSucceeded) << job.error;
  EXPECT_EQ(job.backup_ids.size(), 1U);
  EXPECT_NE(job.backup_ids, running.backup_ids) << "the cluster has changed since";
  EXPECT_EQ(work_->requests.size(), 2U);
}

TEST_F(SpaceTest, FailsOnceTheClusterNoLongerAllowsIt) {
  settings_.space.reset();
  Start();
  const Job job = Await(Ask());
  EXPECT_EQ(job.state, JobState::kFailed);
  EXPECT_NE(job.error.find("`space`"), std::string::npos) << job.error;
}

TEST_F(SpaceTest, FollowsItsScheduleFromTheNextTickOn) {
  settings_.space_schedule = config::ScheduleConfig{.name = std::string(config::kSpaceScheduleName),
                                                    .every = std::chrono::hours(1)};
  Start();
  EXPECT_FALSE(worker_->NextRun()) << "no backup is scheduled";
  // The schedule begins at 10:15.
  testing::WaitWhile([&] { return !disk_.Stat(kDirectory / kSchedulesName).ok(); });
  EXPECT_TRUE(worker_->History().empty());
  clock_.Advance(std::chrono::hours(1));
  testing::WaitWhile([&] { return worker_->History().empty(); });
  const Job job = Await(worker_->History()[0].id);
  EXPECT_EQ(job.state, JobState::kSucceeded) << job.error;
  EXPECT_EQ(job.trigger.tick, "2026-11-23T11:00:00.000Z");
  ASSERT_EQ(work_->requests.size(), 1U);
  EXPECT_FALSE(work_->requests[0].may_delete_history);
  EXPECT_TRUE(job.notes.size() == 1) << "nothing is pinned";
}

// A quiet hour was chosen for the work on the members.
TEST_F(SpaceTest, DoesNotMakeUpForAMissedCronTime) {
  const auto cron = config::Cron::Parse("0 3 * * *");
  ASSERT_TRUE(cron.ok());
  settings_.space_schedule =
      config::ScheduleConfig{.name = std::string(config::kSpaceScheduleName), .cron = *cron};
  Start();
  const auto read = [&] {
    const auto text = disk_.ReadAll(kDirectory / kSchedulesName, 1 << 16);
    return text.ok() ? *text : "";
  };
  testing::WaitWhile([&] { return read().empty(); });
  clock_.Advance(std::chrono::hours(24));
  testing::WaitWhile([&] { return read().find("T03:00") == std::string::npos; });
  EXPECT_TRUE(worker_->History().empty());
}

TEST_F(SpaceTest, AScheduledRunWithNothingToFreeTakesNoBackup) {
  work_->idle = "no member has 20 % of its database free";
  Start();
  const auto id = worker_->Reserve(
      {.trigger = {.kind = TriggerKind::kSchedule, .schedule = "free space"}, .order = order_});
  ASSERT_TRUE(worker_->Confirm(*id).ok());
  const Job job = Await(*id);
  EXPECT_EQ(job.state, JobState::kSkipped);
  EXPECT_EQ(job.error, work_->idle);
  EXPECT_FALSE(job.done_by_another_warden());
  EXPECT_EQ(Backups(), 0U);
  const Job alert = Await(Ask());
  EXPECT_EQ(alert.state, JobState::kSucceeded) << "an alert always leads to a backup";
}

}  // namespace
}  // namespace warden::backup
