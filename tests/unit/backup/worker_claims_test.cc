// The worker beside other wardens, whose lock says what the test tells it to.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "exporter/base/text.h"
#include "tests/unit/backup/worker_fixture.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/wait.h"

namespace warden::backup {
namespace {

using etcd::ClaimVerdict;

// Thread-safe.
class FakeLock final : public etcd::WorkLock {
 public:
  // The verdicts of the claims to come; the last one stays.
  void Say(const std::vector<ClaimVerdict>& verdicts) {
    MutexLock lock(mutex_);
    verdicts_ = verdicts;
    calls_.clear();
  }
  // What it was asked, in order.
  std::vector<std::string> calls() const {
    MutexLock lock(mutex_);
    return calls_;
  }

  etcd::Claim TryClaim(std::string_view work, const Deadline& /*deadline*/) override {
    MutexLock lock(mutex_);
    calls_.push_back("claim " + std::string(work));
    const ClaimVerdict verdict = verdicts_.front();
    if (verdicts_.size() > 1) verdicts_.erase(verdicts_.begin());
    return {
        .verdict = verdict, .holder = "host2", .reason = "no leader", .work = std::string(work)};
  }
  Status Done(etcd::Claim& /*claim*/, std::string_view result, const Deadline&) override {
    MutexLock lock(mutex_);
    calls_.push_back("done " + std::string(result));
    return {};
  }
  Status GiveUp(etcd::Claim& /*claim*/, const Deadline&) override {
    MutexLock lock(mutex_);
    calls_.emplace_back("give up");
    return {};
  }

 private:
  mutable Mutex mutex_;
  std::vector<ClaimVerdict> verdicts_ WARDEN_GUARDED_BY(mutex_) = {ClaimVerdict::kOurs};
  std::vector<std::string> calls_ WARDEN_GUARDED_BY(mutex_);
};

class ClaimsTest : public WorkerTest {
 protected:
  ClaimsTest() { settings_.lock = lock_; }
  using Calls = std::vector<std::string>;

  // Returns the id of a scheduled job with a bandwidth limit, whose lock another etcd-warden holds.
  std::string StartLimitedBackupThatWaits() {
    settings_.config.schedules = {{.name = "hourly", .every = std::chrono::hours(1)}};
    settings_.config.scheduled_bandwidth_limit = 1'000'000;
    lock_->Say({ClaimVerdict::kHeld});
    Start();
    testing::WaitWhile([&] { return lock_->calls().size() < 3; });
    return worker_->History().at(0).id;
  }

  const std::shared_ptr<FakeLock> lock_ = std::make_shared<FakeLock>();
  const std::string claim_ = "claim prod/alert/f1/2026-11-23T10:14:00Z";
};

TEST_F(ClaimsTest, AClaimEndsWithItsJob) {
  struct Case {
    std::vector<ClaimVerdict> verdicts;
    bool fails;
    JobState state;
    Calls calls;  // "*" stands for the backup
    std::string note;
  };
  const std::string taken_anyway = "no leader";  // the error of the lock
  const std::vector<Case> cases = {
      {{ClaimVerdict::kOurs}, false, JobState::kSucceeded, {claim_, "done *"}, ""},
      {{ClaimVerdict::kOurs}, true, JobState::kFailed, {claim_, "give up"}, ""},
      {{ClaimVerdict::kDone}, false, JobState::kSkipped, {claim_}, ""},
      {{ClaimVerdict::kHeld, ClaimVerdict::kHeld, ClaimVerdict::kOurs},
       false,
       JobState::kSucceeded,
       {claim_, claim_, claim_, "done *"},
       ""},
      {{ClaimVerdict::kHeld, ClaimVerdict::kDone}, false, JobState::kSkipped, {claim_, claim_}, ""},
      {{ClaimVerdict::kUnavailable}, false, JobState::kSucceeded, {claim_, "done *"}, taken_anyway},
      {{ClaimVerdict::kUnavailable}, true, JobState::kFailed, {claim_, "give up"}, taken_anyway}};
  Start();
  for (const Case& c : cases) {
    lock_->Say(c.verdicts);
    cluster_.SetScript({MakeStream(MakeEtcdDatabase(64 * 1024)),
                        c.fails ? Status(Code::kUnavailable, "reset") : Status(), false});
    const Job job = Await(Request());
    EXPECT_EQ(job.state, c.state) << job.error;
    testing::WaitWhile([&] { return lock_->calls().size() < c.calls.size(); });
    Calls calls = c.calls;
    if (calls.back() == "done *") calls.back() = "done " + job.backup_ids.at(0);
    EXPECT_EQ(lock_->calls(), calls);
    EXPECT_EQ(job.notes.size(), c.note.empty() ? 0U : 1U);
    EXPECT_TRUE(testing::HasParts(Join(job.notes, ""), {c.note}));
    if (c.state != JobState::kSkipped) continue;
    EXPECT_NE(job.error.find("host2"), std::string::npos) << job.error;
    EXPECT_EQ(job.finished, clock_.Now());
    EXPECT_TRUE(job.backup_ids.empty());
  }
}

TEST_F(ClaimsTest, ARunIsNamedByItsTick) {
  settings_.config.schedules = {{.name = "hourly", .every = std::chrono::hours(1)}};
  Start();
  testing::WaitWhile([&] { return lock_->calls().size() < 2; });
  EXPECT_EQ(lock_->calls()[0], "claim prod/schedule/hourly/2026-11-23T10:00:00.000Z");
}

TEST_F(ClaimsTest, WhatWasAskedOfThisWardenAloneIsItsOwn) {
  lock_->Say({ClaimVerdict::kDone});
  Start();
  const Job job = Await(Request({.kind = TriggerKind::kManual}));
  EXPECT_EQ(job.state, JobState::kSucceeded) << job.error;
  EXPECT_TRUE(lock_->calls().empty());
}

TEST_F(ClaimsTest, AShutdownWhileAnotherOneIsAtItLeavesTheJobToTheNextStart) {
  lock_->Say({ClaimVerdict::kHeld});
  Start();
  const std::string id = Request();
  testing::WaitWhile([&] { return lock_->calls().size() < 3; });
  worker_.reset();
  EXPECT_EQ(Backups(), 0U);
  lock_->Say({ClaimVerdict::kDone});
  Start();
  EXPECT_EQ(Await(id).state, JobState::kSkipped);
}

// Of one that hangs.
TEST_F(ClaimsTest, AnotherOneIsWaitedForOnlySoLong) {
  lock_->Say({ClaimVerdict::kHeld});
  Start();
  const std::string id = Request();
  testing::WaitWhile([&] { return lock_->calls().size() < 3; });
  clock_.Advance(std::chrono::hours(1));
  const Job job = Await(id);
  EXPECT_EQ(job.state, JobState::kSucceeded) << job.error;
  ASSERT_EQ(job.notes.size(), 1U);
  EXPECT_TRUE(testing::HasParts(job.notes[0], {"host2"}));
  EXPECT_EQ(std::ranges::count(lock_->calls(), "give up"), 0) << "it is not ours to give up";
}

TEST(BandwidthLimit, IsOnlyForPlainScheduledBackups) {
  const Settings settings{.config = {.scheduled_bandwidth_limit = 3'000'000}};
  Job job;
  job.trigger.kind = TriggerKind::kSchedule;
  EXPECT_EQ(BandwidthLimitOf(job, settings), 3'000'000U);
  job.order.action = config::RuleAction::kFreeSpace;
  EXPECT_EQ(BandwidthLimitOf(job, settings), std::nullopt);
  job.order.action = config::RuleAction::kSnapshot;
  job.trigger.kind = TriggerKind::kWebhook;
  EXPECT_EQ(BandwidthLimitOf(job, settings), std::nullopt);
}

TEST_F(ClaimsTest, AnUrgentJobDoesNotWaitForTheSlowBackupOfAnotherWarden) {
  const std::string scheduled = StartLimitedBackupThatWaits();
  const Job job = Await(Request({.kind = TriggerKind::kManual}));
  EXPECT_EQ(job.state, JobState::kSucceeded) << job.error;
  lock_->Say({ClaimVerdict::kDone});
  EXPECT_EQ(Await(scheduled).state, JobState::kSkipped);
  EXPECT_EQ(Backups(), 1U);
}

TEST_F(ClaimsTest, AScheduledBackupMakesWayForUrgentJobsOnlyWhileItIsYoung) {
  const std::string scheduled = StartLimitedBackupThatWaits();
  // Only the wall clock advances: the job is old, but its wait for the lock has not timed out.
  clock_.StepWall(std::chrono::minutes(20));
  EXPECT_EQ(Await(Request({.kind = TriggerKind::kManual})).state, JobState::kSucceeded);
  const Job job = worker_->Find(scheduled).value();
  EXPECT_EQ(job.state, JobState::kSucceeded) << job.error;
  ASSERT_EQ(job.notes.size(), 1U);
  EXPECT_TRUE(testing::HasParts(job.notes[0], {"host2"}));
}

}  // namespace
}  // namespace warden::backup
