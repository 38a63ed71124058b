// Tests that an instance accepts a restore that it took no part in, but still reports other losses.
#include "exporter/backup/restore_record.h"

#include <gtest/gtest.h>

#include "exporter/backup/revision_marks.h"
#include "exporter/backup/transitions.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/health/data_watch.h"
#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/fake_cluster.h"
#include "tests/unit/support/recording_logger.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::health {
namespace {

class RestoreRecordTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kOriginal = 0xA;
  static constexpr std::uint64_t kRestored = 0xB;
  static constexpr std::uint64_t kThird = 0xC;

  RestoreRecordTest() {
    config::ClusterConfig config;
    config.backup.emplace().directory = dir_.path();
    watch_ = std::make_unique<DataWatch>(config, cluster_, files_, clock_, log_);
    ReportsLoss(kOriginal, 500);
  }

  std::string Record(std::uint64_t from, std::uint64_t to, Seconds ahead = {}) const {
    return backup::FormatRestoreRecord({to, from, 1000, "plan", clock_.Now() + ahead});
  }
  void Serve(const std::string& database, std::size_t chunk_bytes = 4096) {
    warden::testing::StreamScript script;
    for (std::size_t at = 0; at < database.size(); at += chunk_bytes)
      script.messages.push_back({.blob = database.substr(at, chunk_bytes)});
    cluster_->SetScript(script);
  }
  // Observes the cluster in this state, and returns whether a loss is reported.
  bool ReportsLoss(std::uint64_t cluster_id, std::int64_t revision) {
    clock_.Advance(Seconds(15));
    etcd::ClusterView view = warden::testing::MakeView();
    view.began = clock_.Steady();
    view.started = clock_.Now();
    for (etcd::EndpointView& endpoint : view.endpoints) {
      endpoint.status.value.value().cluster_id = cluster_id;
      endpoint.status.value.value().revision = revision;
    }
    cluster_->SetView(view);
    watch_->Note(diagnosis::Diagnose({.view = view}), view);
    watch_->RunOnce({});
    EXPECT_TRUE(
        backup::SaveRevisionMark(files_, dir_.path(), {cluster_id, revision, clock_.Now()}).ok());
    const bool has_loss = watch_->loss().has_value();
    EXPECT_NE(backup::CheckRetentionMayDelete(files_, dir_.path()).ok(), has_loss);
    return has_loss;
  }
  void Restore(Seconds ahead = {}) {
    Serve(Record(kOriginal, kRestored, ahead));
    ASSERT_FALSE(ReportsLoss(kOriginal, 510)) << "the old cluster runs on after the plan";
    ASSERT_FALSE(ReportsLoss(kRestored, 1100));
  }

  warden::testing::TempDir dir_;
  PosixFiles files_;
  warden::testing::FakeClock clock_;
  warden::testing::RecordingLogger log_;
  std::shared_ptr<warden::testing::FakeCluster> cluster_ =
      std::make_shared<warden::testing::FakeCluster>();
  std::unique_ptr<DataWatch> watch_;
};

TEST_F(RestoreRecordTest, IsFoundAcrossChunkBoundaries) {
  const std::string database = std::string(700, 'x') + Record(kThird, kOriginal) + "rest";
  for (std::size_t size = 1; size < database.size(); size += 13) {
    Serve(database, size);
    EXPECT_EQ(backup::FetchRestoreChain(*cluster_, kOriginal, {})->size(), 1U) << size;
  }
}

TEST_F(RestoreRecordTest, IsFoundInASnapshotThatTakesHalfAnHour) {
  struct SlowCluster : warden::testing::FakeCluster {
    std::optional<etcd::RpcError> Snapshot(const config::Endpoint& endpoint, Milliseconds idle,
                                           const Deadline& deadline,
                                           const etcd::SnapshotSink& sink) override {
      if (deadline.at - SystemClock().Steady() < Seconds(1800)) {
        return etcd::RpcError{etcd::Reason::kTimeout, Code::kDeadlineExceeded, "timeout"};
      }
      return FakeCluster::Snapshot(endpoint, idle, deadline, sink);
    }
  };
  etcd::ClusterView view = warden::testing::MakeView();
  for (etcd::EndpointView& endpoint : view.endpoints) {
    endpoint.status.value.value().cluster_id = kRestored;
    endpoint.status.value.value().db_bytes = 8'000'000'000;
  }
  cluster_ = std::make_shared<SlowCluster>();
  cluster_->SetView(view);
  Serve(Record(kOriginal, kRestored));
  const auto chain = backup::FetchRestoreChain(*cluster_, kRestored, {});
  ASSERT_TRUE(chain.ok());
  EXPECT_EQ(chain->size(), 1U);
}

TEST_F(RestoreRecordTest, AnInstanceThatMissedTwoRestoresAcceptsThemLater) {
  Serve(Record(kOriginal, kRestored) + Record(kRestored, kThird));
  clock_.Advance(std::chrono::days(30));
  EXPECT_FALSE(ReportsLoss(kThird, 9000));
}

TEST_F(RestoreRecordTest, AForeignClusterPagesAndIsSearchedOnlyOnce) {
  Serve(Record(kThird, kRestored));
  for (int i = 0; i < 5; ++i) EXPECT_TRUE(ReportsLoss(kRestored, 1000));
  EXPECT_EQ(cluster_->asked().size(), 1U);
}

TEST_F(RestoreRecordTest, DoesNotCoverALaterRestoreByAnotherTool) {
  Restore();
  EXPECT_TRUE(ReportsLoss(kThird, 5000));
}

TEST_F(RestoreRecordTest, DoesNotCoverAWipe) {
  Restore();
  EXPECT_TRUE(ReportsLoss(kOriginal, 1));
  EXPECT_TRUE(ReportsLoss(kOriginal, 5000)) << "new writes do not bring the data back";
}

TEST_F(RestoreRecordTest, DoesNotCoverAWipeIfTheOriginalRevisionIsUnknown) {
  Restore();
  std::filesystem::remove(dir_.path() / backup::kRevisionsName);
  EXPECT_TRUE(ReportsLoss(kOriginal, 1));
}

TEST_F(RestoreRecordTest, DoesNotCoverARollbackEvenIfItIsDatedAhead) {
  Restore(Seconds(120));
  EXPECT_TRUE(ReportsLoss(kRestored, 1050));
}

TEST_F(RestoreRecordTest, DoesNotCoverAReturnToTheOldData) {
  Restore();
  EXPECT_TRUE(ReportsLoss(kOriginal, 510));
}

TEST_F(RestoreRecordTest, AnUndoThatIsRecordedLateEndsTheAlert) {
  Restore();
  EXPECT_TRUE(ReportsLoss(kOriginal, 510));
  ASSERT_TRUE(*backup::RecordUndo(files_, dir_.path(), kRestored, clock_.Now()));
  EXPECT_FALSE(ReportsLoss(kOriginal, 511));
}

TEST_F(RestoreRecordTest, ARecordedUndoDoesNotCoverAWipe) {
  Restore();
  ASSERT_TRUE(*backup::RecordUndo(files_, dir_.path(), kRestored, clock_.Now()));
  EXPECT_TRUE(ReportsLoss(kOriginal, 20));
  EXPECT_TRUE(ReportsLoss(kOriginal, 5000)) << "new writes do not bring the data back";
}

TEST_F(RestoreRecordTest, CoversAPlanThatIsRunDaysLater) {
  Serve(Record(kOriginal, kRestored));
  clock_.Advance(std::chrono::days(2));
  EXPECT_FALSE(ReportsLoss(kOriginal, 900));
  EXPECT_FALSE(ReportsLoss(kRestored, 1000));
}

// Each instance imports the record of whatever it backs up, even if it is a foreign cluster's
// restore.
TEST_F(RestoreRecordTest, TheRestoreOfAnotherClusterDoesNotEndALoss) {
  ASSERT_TRUE(ReportsLoss(kOriginal, 1));
  clock_.Advance(Seconds(1));
  const diagnosis::DataMark found{.cluster_id = kRestored, .revision = 1000, .at = clock_.Now()};
  const std::string record = Record(kThird, kRestored);
  ASSERT_TRUE(backup::NoteSnapshot(files_, dir_.path(), found, clock_.Now(), record).ok());
  EXPECT_FALSE(backup::CheckRetentionMayDelete(files_, dir_.path()).ok());
}

TEST_F(RestoreRecordTest, ACommandAcceptsOnlyTheStartOfARestoredCluster) {
  const auto is_reported = [&](std::uint64_t cluster_id, std::int64_t revision, WallTime at = {}) {
    etcd::ClusterView view = warden::testing::MakeView();
    for (etcd::EndpointView& endpoint : view.endpoints)
      endpoint.status.value.value().cluster_id = cluster_id;
    cluster_->SetView(view);
    const diagnosis::DataLoss loss{{kOriginal, 500}, {cluster_id, revision, 0, at}};
    return backup::UnlessRestored(loss, dir_.path(), *cluster_, {}).has_value();
  };
  Serve(Record(kOriginal, kRestored) + Record(0xE, 0xF));
  EXPECT_TRUE(is_reported(kOriginal, 1)) << "a wipe";
  EXPECT_TRUE(is_reported(kRestored, 1000, clock_.Now())) << "a recorded loss";
  EXPECT_TRUE(cluster_->asked().empty());

  EXPECT_FALSE(is_reported(kRestored, 1000));
  EXPECT_TRUE(is_reported(kRestored, 999)) << "behind the start of the restored cluster";
  EXPECT_EQ(cluster_->asked().size(), 1U);
  EXPECT_TRUE(is_reported(kThird, 5000)) << "a later restore by another tool";
  EXPECT_TRUE(is_reported(0xF, 5000)) << "the restore of an unrelated cluster";
  cluster_->SetScript({{}, {Code::kUnavailable, "connection reset"}, false});
  EXPECT_TRUE(is_reported(0xD, 5000)) << "an unreadable record";

  Restore();
  EXPECT_TRUE(is_reported(kRestored, 1000)) << "the record has been used";
}

TEST_F(RestoreRecordTest, PagesOnlyWhileTheRecordCannotBeRead) {
  const std::string record = Record(kOriginal, kRestored);
  cluster_->SetScript({{}, {Code::kUnavailable, "connection reset"}, false});
  EXPECT_TRUE(ReportsLoss(kRestored, 1000));
  Serve(record);
  EXPECT_FALSE(ReportsLoss(kRestored, 1001));
}

}  // namespace
}  // namespace warden::health
