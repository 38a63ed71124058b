// Tests which changes to a cluster's history raise the data loss alert, even if the clock jumps.
#include "exporter/backup/transitions.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <memory>
#include <random>
#include <string>
#include <vector>

#include "exporter/backup/changes.h"
#include "exporter/backup/reliance.h"
#include "exporter/backup/revision_marks.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/health/data_watch.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/fake_cluster.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/recording_logger.h"
#include "tests/unit/support/view_builder.h"

namespace warden::health {
namespace {

// A wipe brings this ID back, because etcd derives it from the members' flags.
constexpr std::uint64_t kInstalledId = 0xA;

struct ClusterData {
  std::uint64_t id = kInstalledId;
  std::int64_t revision = 1;
};

// A backup directory, with the calls that the daemon, a backup and `status` make.
class WatchedDirectory {
 public:
  explicit WatchedDirectory(const std::string& name) : path_("/" + name) {
    EXPECT_TRUE(files_.MakeDirectories(path_).ok());
    config_.backup.emplace().directory = path_;
  }

  void StartDaemon() {
    watch_ = std::make_unique<DataWatch>(config_, cluster_, files_, clock_, log_);
    const std::stop_source stop;
    stop.request_stop();
    watch_->Start(stop.get_token());
  }
  bool DaemonReportsLoss(ClusterData data) {
    const etcd::ClusterView view = Observe(data);
    watch_->Note(diagnosis::Diagnose({.view = view}), view);
    watch_->RunOnce({});
    EXPECT_TRUE(
        backup::SaveRevisionMark(files_, path_, {data.id, data.revision, clock_.Now()}).ok());
    return watch_->loss().has_value();
  }
  bool StatusReportsLoss(ClusterData data) {
    const etcd::ClusterView view = Observe(data);
    return FindLostData(files_, path_, diagnosis::Diagnose({.view = view}), view.started)
        ->has_value();
  }
  std::string StoreBackup(ClusterData data) {
    const std::string file = backup::SnapshotFile();
    backup::Manifest manifest = backup::MakeManifest(backup::MakeId(clock_.Now(), 1), file);
    manifest.cluster_id = data.id;
    manifest.revision = data.revision;
    manifest.verification_level = 2;
    manifest.attestation.verdict = snapshot::Verdict::kAttested;
    manifest.started = clock_.Now();
    clock_.Advance(Seconds(15));
    manifest.created = clock_.Now();
    EXPECT_TRUE(WriteAtomically(files_, path_ / manifest.file, file).ok());
    EXPECT_TRUE(backup::WriteManifest(files_, path_, manifest).ok());
    return manifest.id;
  }
  std::string TakeBackup(ClusterData data) {
    clock_.Advance(Seconds(15));
    const WallTime now = clock_.Now();
    EXPECT_EQ(backup::NoteSnapshot(files_, path_, {data.id, data.revision, 0, now}, now).message(),
              "");
    std::string id = StoreBackup(data);
    EXPECT_EQ(backup::UpdateLossRecord(files_, path_, clock_.Now()).message(), "");
    return id;
  }
  void RecordPlan(std::uint64_t from, ClusterData restored) {
    EXPECT_TRUE(backup::AddRestored(files_, path_,
                                    {restored.id, from, restored.revision, "plan", clock_.Now()})
                    .ok());
  }
  void RecordPlanAsEarlierVersion(std::uint64_t from, ClusterData restored) {
    const std::string text = fmt::format(
        R"({{"restores": [{{"cluster": "{:x}", "from": "{:x}", "revision": {}, "plan": "p",)"
        R"( "at": "{}"}}]}})",
        restored.id, from, restored.revision, FormatTime(clock_.Now()));
    EXPECT_TRUE(WriteAtomically(files_, path_ / backup::kRestoresName, text).ok());
  }
  void RecordUndo(std::uint64_t id) {
    EXPECT_TRUE(*backup::RecordUndo(files_, path_, id, clock_.Now()));
  }
  // Returns the backup that `backup adopt` pins.
  std::string Adopt() {
    clock_.Advance(Seconds(1));
    std::string last = *backup::FindLastOfOldHistory(files_, path_, clock_.Now());
    EXPECT_TRUE(backup::AcceptLoss(files_, path_, false, clock_.Now()).ok());
    return last;
  }
  bool IsRetentionPaused() { return !backup::CheckRetentionMayDelete(files_, path_).ok(); }
  warden::testing::FakeClock& clock() { return clock_; }

 private:
  etcd::ClusterView Observe(ClusterData data) {
    clock_.Advance(Seconds(15));
    etcd::ClusterView view = warden::testing::MakeView();
    view.began = clock_.Steady();
    view.started = clock_.Now();
    for (etcd::EndpointView& endpoint : view.endpoints) {
      endpoint.status.value.value().cluster_id = data.id;
      endpoint.status.value.value().revision = data.revision;
    }
    cluster_->SetView(view);
    return view;
  }

  const Files::Path path_;
  warden::testing::MemoryFiles files_;
  warden::testing::FakeClock clock_;
  warden::testing::RecordingLogger log_;
  config::ClusterConfig config_;
  std::shared_ptr<warden::testing::FakeCluster> cluster_ =
      std::make_shared<warden::testing::FakeCluster>();
  std::unique_ptr<DataWatch> watch_;
};

// Plays random events. The model knows only what the operator intended: data is lost from a wipe or
// a rollback until a restore or an adoption.
class RandomHistory {
 public:
  explicit RandomHistory(unsigned seed)
      : random_(seed), has_daemon_(seed % 2 == 0), directory_(fmt::format("seed{}", seed)) {
    if (RandomBelow(2) == 1) data_.revision += 100;  // a reinstalled host first sees it empty
    directory_.TakeBackup(data_);
    if (has_daemon_) directory_.StartDaemon();
  }

  void Step() {
    const bool needs_backup = Act();
    if (!has_daemon_) {
      EXPECT_EQ(directory_.StatusReportsLoss(data_), is_lost_) << events_;
    }
    // A backup can see the change before the daemon does.
    if (!has_daemon_ || needs_backup || RandomBelow(3) == 0) {
      directory_.TakeBackup(data_);
      events_ += " backup";
    }
    if (has_daemon_) {
      EXPECT_EQ(directory_.DaemonReportsLoss(data_), is_lost_) << events_;
    }
    EXPECT_EQ(directory_.StatusReportsLoss(data_), is_lost_) << events_;
    EXPECT_EQ(directory_.IsRetentionPaused(), is_lost_) << events_;
    seen_.push_back(data_);
  }

 private:
  int RandomBelow(std::size_t count) { return static_cast<int>(random_() % count); }
  void Log(const char* event) {
    events_ += fmt::format("\n{} -> {:x} at {}", event, data_.id, data_.revision);
  }

  // Returns whether a backup must follow, because the earlier ones no longer count.
  bool Act() {
    switch (RandomBelow(10)) {
      case 0:
        plans_.push_back({++last_id_, 2 + RandomBelow(300)});
        directory_.RecordPlan(data_.id, plans_.back());
        Log("plan");
        return false;
      case 1:
      case 2:
        RunPlan();
        return false;
      case 3:
        Undo();
        return false;
      case 4:
        RollBack({});
        return false;
      case 5:
        if (!seen_.empty()) RollBack(seen_[RandomBelow(seen_.size())]);
        return false;
      case 6:
        directory_.Adopt();
        is_lost_ = false;
        replaced_.clear();
        Log("adoption");
        return true;
      case 7:
        directory_.clock().StepWall(std::chrono::hours(RandomBelow(2000) - 1000) + Milliseconds(1));
        Log("clock step");
        return true;
      case 8:
        if (has_daemon_) directory_.StartDaemon();
        Log("restart");
        return false;
      default:
        data_.revision += 1 + RandomBelow(200);
        Log("writes");
        return false;
    }
  }

  void RunPlan() {
    if (plans_.empty()) return;
    const auto plan = plans_.begin() + RandomBelow(plans_.size());
    if (is_lost_) replaced_.clear();
    // Whether undoing a repair raises the alert depends on how far the damaged data had caught up.
    if (!is_lost_ || data_.revision == 1) replaced_.push_back(data_);
    data_ = *plan;
    plans_.erase(plan);
    is_lost_ = false;
    Log("restore");
  }

  void Undo() {
    if (replaced_.empty() || is_lost_) return;
    directory_.RecordUndo(data_.id);
    data_ = replaced_.back();
    replaced_.pop_back();
    is_lost_ = data_.revision == 1;
    Log("undo");
  }

  void RollBack(ClusterData earlier) {
    if (is_lost_ || (earlier.id == data_.id && earlier.revision >= data_.revision)) return;
    data_ = earlier;
    is_lost_ = true;
    Log("wipe or rollback");
  }

  std::mt19937 random_;
  const bool has_daemon_;
  WatchedDirectory directory_;
  ClusterData data_;
  bool is_lost_ = false;
  std::uint64_t last_id_ = 0x100;
  std::vector<ClusterData> plans_;     // not run yet
  std::vector<ClusterData> replaced_;  // what each undo would bring back
  std::vector<ClusterData> seen_;
  std::string events_;
};

TEST(Transitions, OnlyUnintendedChangesAreReportedAsLoss) {
  for (unsigned seed = 0; seed < 24 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomHistory history(seed);
    for (int step = 0; step < 40 && !HasFailure(); ++step) history.Step();
  }
}

class TransitionsTest : public ::testing::Test {
 protected:
  static constexpr ClusterData kOld{kInstalledId, 500};
  static constexpr ClusterData kNew{0xB, 1000};

  void RestoreWithEarlierVersion() {
    directory_.StoreBackup(kOld);
    directory_.RecordPlanAsEarlierVersion(kOld.id, kNew);
    directory_.StoreBackup(kNew);
    directory_.clock().Advance(std::chrono::days(3));
  }

  WatchedDirectory directory_{::testing::UnitTest::GetInstance()->current_test_info()->name()};
};

TEST_F(TransitionsTest, AnUndoBeforeTheUpgradeDoesNotPage) {
  RestoreWithEarlierVersion();
  EXPECT_TRUE(directory_.StatusReportsLoss({})) << "a wipe still does";
  EXPECT_FALSE(directory_.StatusReportsLoss(kOld));
  directory_.StartDaemon();
  EXPECT_FALSE(directory_.DaemonReportsLoss(kOld));
  directory_.TakeBackup(kOld);
  EXPECT_FALSE(directory_.IsRetentionPaused());
  EXPECT_TRUE(directory_.DaemonReportsLoss(kNew));
}

TEST_F(TransitionsTest, ARollbackAfterTheUpgradePages) {
  RestoreWithEarlierVersion();
  directory_.TakeBackup(kNew);
  EXPECT_TRUE(directory_.StatusReportsLoss(kOld));
  directory_.RecordUndo(kNew.id);
  EXPECT_FALSE(directory_.StatusReportsLoss(kOld));
}

TEST_F(TransitionsTest, AnEarlierVersionsRestoreUnderTheSameIdDoesNotPage) {
  directory_.StoreBackup(kOld);
  directory_.clock().Advance(Seconds(1));
  directory_.RecordPlanAsEarlierVersion(kOld.id, {kOld.id, 100});
  directory_.StoreBackup({kOld.id, 110});
  directory_.TakeBackup({kOld.id, 120});
  EXPECT_FALSE(directory_.StatusReportsLoss({kOld.id, 120}));
  EXPECT_TRUE(directory_.StatusReportsLoss({kOld.id, 115}));
}

TEST_F(TransitionsTest, AnAdoptionWithAClockThatIsAheadExcusesNoLaterLoss) {
  directory_.clock().StepWall(std::chrono::days(2));
  directory_.TakeBackup(kOld);
  directory_.Adopt();
  directory_.clock().StepWall(-std::chrono::days(2));
  directory_.TakeBackup({kOld.id, 50});
  directory_.clock().Advance(std::chrono::days(3));
  EXPECT_FALSE(directory_.StatusReportsLoss({kOld.id, 50}));
  EXPECT_TRUE(directory_.StatusReportsLoss({kOld.id, 40}));
}

TEST_F(TransitionsTest, AnAdoptionPinsTheLastBackupBeforeEachLoss) {
  for (const std::int64_t revision : {500, 200}) {
    directory_.TakeBackup({kOld.id, revision - 10});
    const std::string last = directory_.TakeBackup({kOld.id, revision});
    directory_.TakeBackup({});
    directory_.TakeBackup({kOld.id, 9000});
    EXPECT_EQ(directory_.Adopt(), last);
  }
}

}  // namespace
}  // namespace warden::health
