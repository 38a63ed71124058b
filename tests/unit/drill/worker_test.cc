// When a cluster's drills run, what stands in their way, and what a restart remembers.
#include "exporter/drill/worker.h"

#include "tests/unit/drill/worker_fixture.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/wait.h"

namespace warden::drill {
namespace {

TEST_F(DrillWorkerTest, DrillsAtOnceAndThenAtEveryTime) {
  StoreBackup();
  backup_.drill->probe = {"check"};
  Start();
  AwaitSuccess();
  EXPECT_TRUE(log_.Contains("hash_compared=false")) << "which this one does not say";
  LetItLook();
  ASSERT_EQ(drills_.count(), 1U) << "10:15 belongs to the hour of 10:00";
  const DrillRequest request = drills_.requests().front();
  EXPECT_EQ(request.cluster, "prod");
  EXPECT_EQ(request.backup, backup_);
  EXPECT_EQ(request.drill, *backup_.drill);
  EXPECT_EQ(request.trigger, backup::TriggerKind::kSchedule);
  EXPECT_EQ(request.backup_id, "");
  EXPECT_EQ(worker_->NextRun(), backup::kNow + std::chrono::minutes(45));
  clock_.Advance(std::chrono::minutes(45));
  AwaitDrills(2);
}

TEST_F(DrillWorkerTest, AnExpressionWaitsForItsTime) {
  StoreBackup();
  Cron("30 * * * *");
  Start();
  // The schedule counts from the worker's first look, so the clock must not move before.
  testing::WaitWhile([&] { return !disk_.Stat(kDirectory / "drills/schedule.json").ok(); });
  LetItLook();
  EXPECT_EQ(drills_.count(), 0U);
  EXPECT_EQ(worker_->NextRun(), backup::kNow + std::chrono::minutes(15));
  clock_.Advance(std::chrono::minutes(15));
  AwaitDrills(1);
}

TEST_F(DrillWorkerTest, WithoutAScheduleItDoesNothing) {
  StoreBackup();
  backup_.drill->schedule.reset();
  Start();
  LetItLook();
  EXPECT_EQ(drills_.count(), 0U);
  EXPECT_EQ(worker_->NextRun(), std::nullopt);
  EXPECT_EQ(worker_->Interval(), std::nullopt);
  EXPECT_TRUE(log_.lines().empty());
}

TEST_F(DrillWorkerTest, TellsTheTimeBetweenTwoDrills) {
  EXPECT_EQ(Make()->Interval(), Seconds(3600));
  Cron("0 4 * * 0");
  EXPECT_EQ(Make()->Interval(), Seconds(7L * 24 * 3600));
  Cron("0 0 29 2 *");
  EXPECT_EQ(Make()->Interval(), Seconds((4L * 365 + 1) * 24 * 3600));
}

TEST_F(DrillWorkerTest, WaitsForAVerifiedBackup) {
  StoreBackup(1, "drill: damaged");
  Start();
  AwaitLine("reason=");
  LetItLook();
  EXPECT_EQ(drills_.count(), 0U);
  EXPECT_LE(*worker_->NextRun(), clock_.Now());
  EXPECT_EQ(log_.lines().size(), 2U) << "said once, after the greeting";
  StoreBackup(2);
  AwaitDrills(1);
}

TEST_F(DrillWorkerTest, ACopyIsEnoughToDrill) {
  StoreCopy("none");
  Start();
  AwaitDrills(1);
}

TEST_F(DrillWorkerTest, WaitsWhileNoCopyCanBeOpened) {
  StoreCopy("age");
  Start();
  AwaitLine("reason=");
  LetItLook();
  EXPECT_EQ(drills_.count(), 0U);
  worker_.reset();
  backup_.drill->age_identity_file = "identity";
  Start();
  AwaitDrills(1);
}

TEST_F(DrillWorkerTest, RemovesAtTheStartWhatAKilledProcessHasLeft) {
  const Files::Path scratch = kDirectory / "scratch" / ("drill-" + backup::IdOfBackup(1));
  for (const bool has_schedule : {true, false}) {
    if (!has_schedule) backup_.drill->schedule.reset();
    ASSERT_TRUE(disk_.MakeDirectories(scratch / "data").ok());
    ASSERT_TRUE(backup::WriteSynced(disk_, scratch / "backup", "database").ok());
    Start();
    testing::WaitWhile([&] { return disk_.Stat(scratch).ok(); });
    AwaitLine("directory=");
    EXPECT_FALSE(log_.Contains("level=warn"));
    worker_.reset();
  }
}

TEST_F(DrillWorkerTest, OneDrillAtATimeOverAllClusters) {
  StoreBackup();
  Permits::Permit other = turn_.TryTake(1);
  ASSERT_TRUE(other);
  Start();
  LetItLook();
  EXPECT_EQ(drills_.count(), 0U);
  EXPECT_FALSE(turn_.TryTake(1)) << "still the other one's";
  other.reset();
  AwaitSuccess();
  testing::WaitWhile([&] { return !turn_.TryTake(1); });
}

TEST_F(DrillWorkerTest, WaitsWhileTheCommandLineDrills) {
  StoreBackup();
  const DrillStore store(disk_, kDirectory);
  auto lock = store.Lock();
  ASSERT_TRUE(lock.ok());
  Start();
  LetItLook();
  EXPECT_EQ(drills_.count(), 0U);
  EXPECT_FALSE(log_.Contains("level=error")) << log_.lines().back();
  lock->reset();
  AwaitDrills(1);
}

TEST_F(DrillWorkerTest, IsStillDueIfTheCommandLineWasFaster) {
  StoreBackup();
  drills_.Answer(Status(Code::kFailedPrecondition, "another drill of this cluster is running"));
  Start();
  AwaitDrills(3);
  EXPECT_FALSE(log_.Contains("level=error"));
  drills_.Answer(DrillReceipt{.succeeded = true});
  AwaitSuccess();
}

TEST_F(DrillWorkerTest, ADrillThatCannotBeginIsTriedAgainAfterAPause) {
  StoreBackup();
  drills_.Answer(Status(Code::kResourceExhausted, "no space for receipts"));
  Start();
  AwaitDrills(2);
  AwaitLine("next_try_in=");
  EXPECT_TRUE(log_.Contains("no space for receipts"));
}

TEST_F(DrillWorkerTest, RunsNoneThatItCouldNotRemember) {
  StoreBackup();
  files_.FailWhere([](testing::FileOperation operation, const Files::Path& path) {
    return operation == testing::FileOperation::kRename && path.filename() == "schedule.json";
  });
  Start();
  AwaitLine("next_try_in=");
  EXPECT_EQ(drills_.count(), 0U);
  files_.FailNever();
  AwaitDrills(1);
}

TEST_F(DrillWorkerTest, SaysHowADrillFailed) {
  StoreBackup();
  drills_.Answer(DrillReceipt{.id = "D",
                              .backup_id = "B",
                              .destination = "s3",
                              .failed_step = "hash",
                              .error = "1 is not 2",
                              .damaged = true});
  Start();
  AwaitLine(
      "etcd_cluster=prod drill=D backup=B source=\"copy s3\" "
      "step=hash damaged=true error=\"1 is not 2\"");
  EXPECT_TRUE(log_.Contains("level=error"));
  LetItLook();
  EXPECT_EQ(drills_.count(), 1U) << "a failure is a result";
}

TEST_F(DrillWorkerTest, ARestartDrillsNotAgain) {
  StoreBackup();
  Start();
  AwaitSuccess();
  Restart();
  LetItLook();
  EXPECT_EQ(drills_.count(), 1U);
  clock_.Advance(std::chrono::hours(5));
  AwaitDrills(2);
  LetItLook();
  EXPECT_EQ(drills_.count(), 2U) << "one catches up for all that were missed";
}

TEST_F(DrillWorkerTest, ADrillThatKilledTheProcessIsNotTriedAgain) {
  StoreBackup();
  drills_.Hang();
  Start();
  AwaitDrills(1);
  // What is on disk now is what the next process finds.
  const auto state = disk_.ReadAll(kDirectory / "drills/schedule.json", 1 << 16);
  ASSERT_TRUE(state.ok());
  EXPECT_NE(state->find("2026-11-23T10:00:00.000Z"), std::string::npos) << *state;
}

TEST_F(DrillWorkerTest, ADrillThatIsStoppedIsStillToCome) {
  StoreBackup();
  drills_.Hang();
  Start();
  AwaitDrills(1);
  testing::WaitWhile([&] { return !worker_->running(); });
  stop_.request_stop();
  worker_->Stop();
  EXPECT_FALSE(worker_->running());
  EXPECT_FALSE(log_.Contains("level=error"));
  EXPECT_TRUE(turn_.TryTake(1));
  stop_ = {};
  Restart();
  AwaitDrills(2);
}

TEST_F(DrillWorkerTest, EndsWithItsDrillInFlight) {
  StoreBackup();
  drills_.Hang();
  Start();
  AwaitDrills(1);
  worker_.reset();
  EXPECT_EQ(drills_.count(), 1U);
}

TEST_F(DrillWorkerTest, ABadStateFileIsNoReasonNotToDrill) {
  StoreBackup();
  ASSERT_TRUE(disk_.MakeDirectories(kDirectory / "drills").ok());
  ASSERT_TRUE(backup::WriteSynced(disk_, kDirectory / "drills/schedule.json", "{").ok());
  Start();
  AwaitDrills(1);
  EXPECT_TRUE(log_.Contains("level=warn"));
  EXPECT_TRUE(log_.Contains("schedule.json"));
}

TEST_F(DrillWorkerTest, SaysWhichEtcdsThereAre) {
  programs_.complaints = {"/opt/etcd: not installed"};
  Start();
  AwaitLine("/opt/etcd: not installed");
  EXPECT_TRUE(testing::HasParts(log_.lines().at(0),
                                {"level=info", "etcd_cluster=prod", "etcd_versions=3.5.16"}));
  EXPECT_TRUE(
      testing::HasParts(log_.lines().at(1), {"level=warn", "etcd_cluster=prod", "/opt/etcd"}));
}

TEST_F(DrillWorkerTest, SaysThatThereIsNoEtcdAndDrillsAllTheSame) {
  StoreBackup();
  programs_ = {.found = {}, .complaints = {"etcd: not installed"}};
  Start();
  AwaitLine("etcd: not installed");
  EXPECT_TRUE(testing::HasParts(log_.lines().at(0), {"level=info", "drill.etcd"}));
  AwaitDrills(1);
}

TEST_F(DrillWorkerTest, ServesWhatItWasMadeFor) {
  const auto worker = Make();
  EXPECT_TRUE(worker->Serves("prod", backup_));
  EXPECT_FALSE(worker->Serves("test", backup_));
  backup_.drill->timeout = Seconds(1);
  EXPECT_FALSE(worker->Serves("prod", backup_));
}

}  // namespace
}  // namespace warden::drill
