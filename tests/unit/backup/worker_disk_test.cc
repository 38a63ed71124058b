// The disk budget and the bounds on alert backups, through the real worker.
#include <gtest/gtest.h>

#include "exporter/backup/projection.h"
#include "exporter/backup/thinning.h"
#include "tests/unit/backup/worker_fixture.h"
#include "tests/unit/support/wait.h"

namespace warden::backup {
namespace {

class DiskBudgetTest : public WorkerTest {
 protected:
  // The view's database has 20.48 MB: once for the snapshot, and once in etcd's reserve.
  static constexpr std::uint64_t kEnough = 2 * 20'480'000ULL + 320'000'000 + disk::kMarginBytes;

  DiskBudgetTest() { settings_.config.retention = {.rules = {{.keep_last = 100}}}; }

  Job RunJobOf(const Trigger& trigger, const Order& order = {}) {
    clock_.Advance(std::chrono::minutes(30));
    const Result<std::string> id = worker_->Reserve({.trigger = trigger, .order = order});
    EXPECT_TRUE(id.ok() && worker_->Confirm(*id).ok());
    return Await(*id);
  }
  std::string Fire(const std::string& alert) {
    const Trigger trigger{.kind = TriggerKind::kWebhook, .alertname = alert};
    const Order order{.action = config::RuleAction::kPinBefore,
                      .backup_class = "alert",
                      .hold = std::chrono::days(30)};
    return RunJobOf(trigger, order).backup_ids.at(0);
  }
  std::string Schedule() { return RunJobOf({.kind = TriggerKind::kSchedule}).backup_ids.at(0); }
  std::set<std::string> Remaining() {
    const std::vector<std::string> ids = WholeBackups(disk_, kDirectory);
    return {ids.begin(), ids.end()};
  }
  void KeepIncidents(int count) {
    settings_.is_one_shot = true;  // so that a job ends only after the housekeeping
    settings_.config.retention = {
        .rules = {{.keep_last = 1}}, .keep_verified_min = 1, .keep_incidents = count};
  }
};

TEST_F(DiskBudgetTest, NoUnattendedTriggerUsesTheReserveOfEtcd) {
  Start();
  disk_.SetFreeBytes(kEnough - 1);
  const std::vector<Trigger> triggers = {AlertTrigger(),
                                         {.kind = TriggerKind::kSchedule},
                                         {.by = "api"},
                                         {.needed_by = "the archive"},
                                         {}};
  for (const Trigger& trigger : triggers) {
    EXPECT_EQ(RunJobOf(trigger, {.hold = Seconds(60)}).stage, "write") << trigger.Describe();
  }
  EXPECT_EQ(Backups(), 0U);
  EXPECT_EQ(RunJobOf({}, {.may_cross_floor = true}).state, JobState::kSucceeded);
  disk_.SetFreeBytes(kEnough);
  EXPECT_EQ(RunJobOf(AlertTrigger()).state, JobState::kSucceeded);
}

TEST_F(DiskBudgetTest, AScheduledBackupWaitsForTheArchiveToStartSoThatItCanBeItsBase) {
  struct StartingArchive final : ArchiveWindow {
    bool IsStarting() const override { return --polls_left > 0; }
    Result<std::vector<ArchiveCut>> ListCuts() override { return std::vector<ArchiveCut>(); }
    Status CutBefore(const std::string& /*base*/) override { return {}; }
    mutable int polls_left = 3;
  };
  const auto archive = std::make_shared<StartingArchive>();
  settings_.reclaim.archive = archive;
  Start();
  RunJobOf(AlertTrigger());
  EXPECT_EQ(archive->polls_left, 3) << "an alert's backup is urgent";
  Schedule();
  EXPECT_EQ(archive->polls_left, 0);
}

TEST_F(DiskBudgetTest, OnlyThinDeletesForSpaceAndRecordsIt) {
  Start();
  Schedule();  // the first to reach the age of a day
  const std::string oldest = Schedule();
  for (int i = 0; i < 2; ++i) Schedule();
  std::set<std::string> expected = Remaining();
  disk_.SetFreeBytes(kEnough - 1);
  RunJobOf({});
  EXPECT_EQ(Remaining(), expected);

  settings_.config.disk.when_full = config::WhenFull::kThin;
  Restart();
  RunJobOf({});
  expected.erase(oldest);
  EXPECT_EQ(Remaining(), expected);
  EXPECT_EQ(Thinning::Load(disk_, kDirectory)->backup_deleted, clock_.Now());
}

TEST_F(DiskBudgetTest, ACorruptAlarmPinsTheLastGoodBackupAndDisplacesNone) {
  settings_.config.disk.when_full = config::WhenFull::kThin;
  Start();
  std::string last;
  for (int i = 0; i < 4; ++i) last = Schedule();
  etcd::ClusterView corrupt = testing::MakeView();
  for (etcd::EndpointView& endpoint : corrupt.endpoints) {
    endpoint.status.value->alarms = {{1, etcd::AlarmType::kCorrupt}};
  }
  cluster_.SetView(corrupt);
  disk_.SetFreeBytes(kEnough - 1);
  const Job job = RunJobOf({});
  EXPECT_EQ(job.stage, "write");
  EXPECT_NE(job.error.find("quarantined"), std::string::npos) << job.error;
  EXPECT_EQ(ReadManifest(disk_, kDirectory, last)->holds.at(0).kind, PinKind::kCorruption);
  EXPECT_EQ(Backups(), 4U);
}

TEST_F(DiskBudgetTest, QuarantinedSnapshotsAreCompressedAlthoughTheirJobsFail) {
  settings_.is_one_shot = true;  // so that a job ends only after the housekeeping
  settings_.config.disk.compress = true;
  Start();
  Schedule();
  settings_.distrust = [] { return "the members differ"; };
  Restart();
  const Job job = RunJobOf({});
  EXPECT_EQ(job.state, JobState::kFailed);
  EXPECT_EQ(ReadBackup(disk_, kDirectory, job.backup_ids.at(0))->local.form,
            LocalForm::kCompressed);
}

TEST_F(DiskBudgetTest, AnAlertInterruptsACompressionWhichIsRepeatedLater) {
  struct WatchedFiles final : FaultyFiles {
    using FaultyFiles::FaultyFiles;
    Result<std::unique_ptr<WritableFile>> Create(const Path& path) override {
      on_create(path.filename());
      return FaultyFiles::Create(path);
    }
    std::function<void(const std::string&)> on_create;
  } files(disk_);
  Start();
  const std::string old = Schedule();
  worker_.reset();

  std::atomic<int> attempts = 0;
  files.on_create = [&](const std::string& name) {
    if (name.starts_with(old + ".db.zst") && ++attempts == 1) Request();
  };
  settings_.config.disk.compress = true;
  worker_ = *Worker::Open("prod", kDirectory, settings_, {{files, clock_, log_}, instruments_});
  worker_->Start({});
  Schedule();
  testing::WaitWhile([&] {
    const auto backup = ReadBackup(disk_, kDirectory, old);
    return !backup.ok() || backup->local.form != LocalForm::kCompressed;
  });
  EXPECT_EQ(std::ranges::count(worker_->History(), JobState::kSucceeded, &Job::state), 3);
  worker_.reset();
  EXPECT_EQ(attempts, 2);
}

TEST_F(DiskBudgetTest, TheArchiveNeedsNoBackupOfItsOwnIfOneStartedAfterItsRequest) {
  Start();
  const std::string waiting = Reserve({.needed_by = kArchiveNeed});
  const std::string scheduled = Schedule();
  ASSERT_TRUE(worker_->Confirm(waiting).ok());
  const Job served = Await(waiting);
  EXPECT_EQ(served.state, JobState::kSkipped);
  EXPECT_EQ(served.backup_ids.at(0), scheduled);
  EXPECT_EQ(RunJobOf({.needed_by = kArchiveNeed}).state, JobState::kSucceeded);
}

TEST_F(DiskBudgetTest, AnEarlierBackupDoesNotServeTheArchiveAfterAClockStep) {
  Start();
  Schedule();
  clock_.StepWall(-std::chrono::hours(1));
  const std::string waiting = Reserve({.needed_by = kArchiveNeed});
  clock_.StepWall(std::chrono::hours(2));
  ASSERT_TRUE(worker_->Confirm(waiting).ok());
  EXPECT_EQ(Await(waiting).state, JobState::kSucceeded);
}

TEST_F(DiskBudgetTest, AWipeThatIsNotOnRecordYetLetsNothingExpire) {
  Start();
  for (int i = 0; i < 4; ++i) Schedule();
  settings_.config.retention = {.rules = {{.keep_last = 1}}};
  Restart();
  etcd::ClusterView wiped = testing::MakeView();
  for (etcd::EndpointView& endpoint : wiped.endpoints) endpoint.status.value->revision = 1;
  cluster_.SetView(wiped);
  disk_.SetFreeBytes(kEnough - 1);
  EXPECT_EQ(RunJobOf({}).stage, "write");
  EXPECT_EQ(Backups(), 4U);
}

TEST_F(DiskBudgetTest, ABackupFailsVisiblyIfNotEvenItsJobCanBeStored) {
  Start();
  FailWhere(FileOperation::kCreate, "/");
  EXPECT_FALSE(worker_->Confirm(Reserve()).ok());
  const std::string scheduled = Request({.kind = TriggerKind::kSchedule});
  testing::WaitWhile([&] { return !worker_->Find(scheduled)->ended(); });
  EXPECT_EQ(worker_->Find(scheduled)->state, JobState::kFailed);
  EXPECT_TRUE(PageHas(R"(backup_failures_total{etcd_cluster="prod",stage="write"} 2)"));
}

TEST_F(DiskBudgetTest, AFlappingAlertLeavesThreeBackupsThatExpire) {
  KeepIncidents(5);
  Start();
  const std::string before = Schedule();
  const std::string first = Fire("EtcdQuorumLost");
  std::string last;
  std::string newest;
  for (int i = 0; i < 10; ++i) {
    if (i == 5) Restart();
    last = Fire("EtcdQuorumLost");
    newest = Schedule();
  }
  EXPECT_EQ(Remaining(), (std::set{before, first, last, newest}));

  // Another alert in the same incident still pins the state from before it.
  const std::string other = Fire("EtcdHashMismatch");
  const std::string after = Schedule();
  EXPECT_EQ(Remaining(), (std::set{before, first, last, newest, other, after}));

  clock_.Advance(std::chrono::days(31));
  newest = Schedule();
  EXPECT_EQ(Remaining(), std::set{newest});
}

TEST_F(DiskBudgetTest, OlderIncidentsLoseTheirPinsButUsersKeepTheirs) {
  KeepIncidents(2);
  Start();
  std::set<std::string> expected;
  for (int day = 0; day < 5; ++day) {
    clock_.Advance(std::chrono::days(1));
    const std::string before = Schedule();
    const std::string during = Fire("EtcdQuorumLost");
    if (day >= 3) expected.insert({before, during});
    if (day > 0) continue;
    ASSERT_TRUE(Pin(disk_, kDirectory, during, {.by = "manual", .since = clock_.Now()}).ok());
    expected.insert(during);
  }
  expected.insert(Schedule());
  EXPECT_EQ(Remaining(), expected);
}

TEST_F(DiskBudgetTest, TheProjectionIsCloseToWhatRetentionKeeps) {
  settings_.config.schedules = {{.every = std::chrono::minutes(30), .backup_class = "manual"}};
  settings_.config.retention = {.rules = {{.keep_within = std::chrono::hours(4), .daily = 2}}};
  const std::uint64_t projected = ProjectDiskUse(settings_.config, 1, 1, clock_.Now()).value();
  settings_.config.schedules.clear();
  Start();
  for (int i = 0; i < 15; ++i) Schedule();
  EXPECT_EQ(projected, Backups() + 1) << "the snapshot in progress counts too";
  settings_.config.retention.reset();
  EXPECT_FALSE(ProjectDiskUse(settings_.config, 1, 1, clock_.Now()));
}

}  // namespace
}  // namespace warden::backup
