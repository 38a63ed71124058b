// Tests when data loss is reported, and what clears it.
#include "exporter/health/data_watch.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/changes.h"
#include "exporter/backup/lineage.h"
#include "exporter/backup/revision_marks.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/health/backup_sample.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/support/bolt_builder.h"
#include "tests/unit/support/etcd_database.h"
#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/fake_cluster.h"
#include "tests/unit/support/faulty_files.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/recording_logger.h"
#include "tests/unit/support/temp_dir.h"
#include "tests/unit/support/view_builder.h"

namespace warden::health {
namespace {

using warden::testing::kClusterId;
using warden::testing::kForeignClusterId;

class DataWatchTest : public ::testing::Test {
 protected:
  DataWatchTest() {
    config_.name = "prod";
    config_.backup.emplace().directory = dir_.path();
    watch_ = std::make_unique<DataWatch>(config_, cluster_, files_, clock_, log_);
    Scrape(5000, 6000);
  }

  etcd::ClusterView MakeView(std::int64_t revision, std::uint64_t entries, std::uint64_t id) {
    clock_.Advance(Seconds(15));
    etcd::ClusterView view = warden::testing::MakeView();
    view.began = clock_.Steady();
    view.started = clock_.Now();
    for (etcd::EndpointView& endpoint : view.endpoints) {
      etcd::MemberStatus& status = endpoint.status.value.value();
      status.cluster_id = id;
      status.revision = revision;
      status.raft_index = status.raft_applied_index = entries;
    }
    return view;
  }
  void Scrape(const etcd::ClusterView& view) {
    watch_->Note(diagnosis::Diagnose({.view = view}), view);
    watch_->RunOnce({});
  }
  void Scrape(std::int64_t revision, std::uint64_t entries, std::uint64_t id = kClusterId) {
    const etcd::ClusterView view = MakeView(revision, entries, id);
    cluster_->SetView(view);
    Scrape(view);
  }
  std::string Reported() const {
    const auto loss = watch_->loss();
    return loss ? diagnosis::DescribeLoss(*loss, true).found : "";
  }
  void RecordRestore(std::uint64_t id, std::int64_t revision) {
    clock_.Advance(Seconds(1));
    const backup::RestoredCluster restored{.cluster_id = id,
                                           .from = kClusterId,
                                           .revision = revision,
                                           .plan_id = "plan",
                                           .at = clock_.Now()};
    ASSERT_TRUE(backup::AddRestored(files_, dir_.path(), restored).ok());
  }
  void Restart() {
    watch_ = std::make_unique<DataWatch>(config_, cluster_, files_, clock_, log_);
    const std::stop_source stop;
    stop.request_stop();
    watch_->Start(stop.get_token());
  }
  // A backup has revision 100, and the cluster was seen at revision 5000 afterwards.
  void StoreBackupAndMark() {
    const std::string file = backup::SnapshotFile();
    backup::Manifest manifest = backup::MakeManifest(backup::MakeId(clock_.Now(), 1), file);
    manifest.cluster_id = kClusterId;
    manifest.revision = 100;
    manifest.verification_level = 2;
    manifest.started = manifest.created = clock_.Now();
    dir_.Write(manifest.file, file);
    ASSERT_TRUE(backup::WriteManifest(files_, dir_.path(), manifest).ok());
    clock_.Advance(Seconds(1));
    ASSERT_TRUE(
        backup::SaveRevisionMark(files_, dir_.path(), {kClusterId, 5000, clock_.Now()}).ok());
  }
  // Returns the result of a command's one-time check of a cluster at this revision.
  std::string Check(std::int64_t revision) {
    const etcd::ClusterView view = MakeView(revision, 6000, kClusterId);
    const auto loss =
        FindLostData(files_, dir_.path(), diagnosis::Diagnose({.view = view}), view.started);
    if (!loss.ok()) return "unknown";
    return *loss ? "lost" : "ok";
  }
  bool MayPrune() { return backup::CheckRetentionMayDelete(files_, dir_.path()).ok(); }

  warden::testing::TempDir dir_;
  PosixFiles disk_;
  warden::testing::FaultyFiles files_{disk_, Code::kUnknown};
  warden::testing::FakeClock clock_;
  warden::testing::RecordingLogger log_;
  config::ClusterConfig config_;
  std::shared_ptr<warden::testing::FakeCluster> cluster_ =
      std::make_shared<warden::testing::FakeCluster>();
  std::unique_ptr<DataWatch> watch_;
};

TEST_F(DataWatchTest, AnEmptyClusterStaysALossAlthoughItGetsNewWrites) {
  Scrape(5100, 6100);
  EXPECT_EQ(Reported(), "");
  EXPECT_TRUE(MayPrune());
  Scrape(1, 4);
  EXPECT_EQ(watch_->loss().value().found.revision, 1);
  EXPECT_EQ(watch_->loss().value().before.revision, 5100);
  Scrape(9000, 9500);
  EXPECT_NE(Reported(), "");
  EXPECT_FALSE(MayPrune());
}

TEST_F(DataWatchTest, TheLossSurvivesARestartUntilItIsAccepted) {
  Scrape(1, 4);
  Restart();
  EXPECT_NE(Reported(), "");
  ASSERT_TRUE(backup::AcceptLoss(files_, dir_.path(), true, clock_.Now()).ok());
  Scrape(2, 5);
  EXPECT_NE(Reported(), "") << "a preview accepts nothing";
  ASSERT_TRUE(backup::AcceptLoss(files_, dir_.path(), false, clock_.Now()).ok());
  Scrape(3, 6);
  Scrape(4, 7);
  EXPECT_EQ(Reported(), "");
  EXPECT_TRUE(MayPrune());
  Scrape(1, 4);
  EXPECT_NE(Reported(), "") << "the acceptance does not cover the next loss";
}

TEST_F(DataWatchTest, ARestoreByAnotherToolIsALossAlsoWithARaisedRevision) {
  Scrape(1'000'005'000, 7);
  EXPECT_TRUE(warden::testing::HasParts(Reported(), {" 6000", " 7"}));
}

TEST_F(DataWatchTest, ARecordedRestoreIsNoLoss) {
  RecordRestore(kForeignClusterId, 4000);
  Scrape(4000, 7, kForeignClusterId);
  EXPECT_EQ(Reported(), "");
}

TEST_F(DataWatchTest, ARestoreEndsTheLoss) {
  Scrape(1, 4);
  RecordRestore(kForeignClusterId, 5000);
  Scrape(5000, 7, kForeignClusterId);
  EXPECT_EQ(Reported(), "");
  EXPECT_TRUE(MayPrune());
}

TEST_F(DataWatchTest, AnotherClusterIsALossUntilTheRightOneRespondsAgain) {
  Scrape(7000, 8000, kForeignClusterId);
  EXPECT_EQ(watch_->loss().value().found.cluster_id, kForeignClusterId);
  Scrape(5010, 6010);
  EXPECT_EQ(Reported(), "");
}

TEST_F(DataWatchTest, ReportsNoLossWithoutAQuorum) {
  etcd::ClusterView view = MakeView(1, 4, kClusterId);
  for (etcd::EndpointView& endpoint : view.endpoints) warden::testing::FailRead(endpoint);
  cluster_->SetView(view);
  Scrape(view);
  EXPECT_EQ(Reported(), "");
}

TEST_F(DataWatchTest, OneStaleResponseIsNoLoss) {
  const etcd::ClusterView old = MakeView(4990, 5990, kClusterId);
  cluster_->SetView(MakeView(5001, 6001, kClusterId));
  Scrape(old);
  EXPECT_EQ(Reported(), "");
}

TEST_F(DataWatchTest, TheArchiveFindsALossThatRevisionsDoNotShow) {
  watch_->NoteOtherHistory({.cluster_id = kClusterId, .revision = 5000, .at = clock_.Now()},
                           "revision 5000 has another content");
  Scrape(5200, 6200);
  EXPECT_NE(Reported().find("revision 5000 has another content"), std::string::npos);
}

TEST_F(DataWatchTest, ADamagedRecordKeepsTheBackups) {
  dir_.Write(std::string(backup::kLossName), "{");
  EXPECT_FALSE(MayPrune());
  ASSERT_TRUE(backup::AcceptLoss(files_, dir_.path(), false, clock_.Now()).ok());
  EXPECT_TRUE(MayPrune());
}

TEST_F(DataWatchTest, ALossOnAFullDiskSurvivesARestart) {
  using warden::testing::FileOperation;
  // Only the first write has content.
  files_.FailWhere([writes = 0](FileOperation operation, const Files::Path&) mutable {
    return operation == FileOperation::kAppend && ++writes == 1;
  });
  Scrape(1, 4);
  ASSERT_EQ(files_.Stat(dir_.path() / backup::kLossName)->size_bytes, 0U);
  Restart();
  Scrape(9000, 9500);
  EXPECT_NE(Reported(), "");
  EXPECT_EQ(Check(9000), "unknown");
  EXPECT_FALSE(MayPrune());
  ASSERT_TRUE(backup::AcceptLoss(files_, dir_.path(), false, clock_.Now()).ok());
  Scrape(9001, 9501);
  EXPECT_EQ(Reported(), "");
}

TEST_F(DataWatchTest, AnUnrecordedLossIsFlaggedUntilTheDirectoryIsWritable) {
  files_.FailWhere([](auto, const Files::Path&) { return true; });
  Scrape(1, 4);
  const std::string unrecorded = watch_->loss().value().evidence;
  files_.FailNever();
  Scrape(2, 5);
  EXPECT_NE(watch_->loss().value().evidence, unrecorded);
  Restart();
  EXPECT_TRUE(watch_->loss().has_value());
  EXPECT_FALSE(MayPrune());
}

TEST_F(DataWatchTest, EmptyRevisionMarksNeverRuleOutALoss) {
  StoreBackupAndMark();
  EXPECT_EQ(Check(5000), "ok");
  EXPECT_EQ(Check(200), "lost");
  dir_.Write(std::string(backup::kRevisionsName), "");
  EXPECT_EQ(Check(200), "unknown");
  EXPECT_EQ(Check(50), "lost") << "the backup is evidence enough";
  EXPECT_FALSE(backup::UpdateLossRecord(files_, dir_.path()).ok());
}

TEST_F(DataWatchTest, LossStaysUnknownAfterDamagedMarksAreReplaced) {
  StoreBackupAndMark();
  dir_.Write(std::string(backup::kRevisionsName), "");
  Restart();
  ASSERT_TRUE(backup::SaveRevisionMark(files_, dir_.path(), {kClusterId, 200, clock_.Now()}).ok());
  Restart();
  Scrape(200, 300);
  EXPECT_FALSE(watch_->unchecked().ok());
  EXPECT_EQ(Check(200), "unknown");
  ASSERT_TRUE(backup::AcceptLoss(files_, dir_.path(), false, clock_.Now()).ok());
  Scrape(201, 301);
  EXPECT_TRUE(watch_->unchecked().ok());
  EXPECT_EQ(Check(201), "ok");
}

TEST_F(DataWatchTest, NoFailedReadHidesALoss) {
  StoreBackupAndMark();
  for (int n = 1; n == 1 || files_.failed(); ++n) {
    files_.FailNth(n);
    EXPECT_NE(Check(200), "ok") << "operation " << n;
  }
}

TEST_F(DataWatchTest, MarksThatWereUnreadableAtTheStartAreComparedLater) {
  StoreBackupAndMark();
  files_.FailWhere(
      [](auto, const Files::Path& path) { return path.filename() == backup::kRevisionsName; });
  Restart();
  Scrape(200, 300);
  EXPECT_FALSE(watch_->unchecked().ok());
  files_.FailNever();
  Scrape(201, 301);
  EXPECT_TRUE(watch_->unchecked().ok());
  EXPECT_NE(Reported(), "");
}

class DivergedBackupsTest : public DataWatchTest {
 protected:
  // `puts` maps revisions to values.
  void TakeBackup(const std::map<std::int64_t, std::string>& puts, mvcc::Compaction compaction = {},
                  bool is_corrupt = false) {
    using warden::testing::RevisionKey;
    warden::testing::BoltBuckets buckets;
    for (const auto& [revision, value] : puts) {
      buckets["key"].values[RevisionKey(revision)] =
          warden::testing::KeyValue({std::to_string(revision), revision, revision, 1, value});
    }
    auto& meta = buckets["meta"].values;
    meta["scheduledCompactRev"] = RevisionKey(compaction.revision);
    if (compaction.is_finished) meta["finishedCompactRev"] = RevisionKey(compaction.revision);
    std::string file = warden::testing::BoltFile(buckets).bytes();
    file += warden::testing::Sha256(is_corrupt ? "other" : file);

    clock_.Advance(Seconds(60));
    backup::Manifest manifest = backup::MakeManifest(backup::MakeId(clock_.Now(), 1), file);
    manifest.cluster_id = kClusterId;
    manifest.revision = std::max(puts.rbegin()->first, compaction.revision);
    manifest.verification_level = 2;
    manifest.started = manifest.created = clock_.Now();
    dir_.Write(manifest.file, file);
    ASSERT_TRUE(backup::WriteManifest(files_, dir_.path(), manifest).ok());
  }
  bool RetentionRuns() { return backup::UpdateLossRecord(files_, dir_.path()).ok() && MayPrune(); }
};

TEST_F(DivergedBackupsTest, AnUnrecordedLossIsFoundAgainAfterARestart) {
  TakeBackup({{5000, "old"}});
  files_.FailWhere([](auto, const Files::Path&) { return true; });
  Scrape(1, 4);
  files_.FailNever();
  Restart();
  Scrape(9000, 9500);
  for (int member = 0; member < 3; ++member) TakeBackup({{5000, "new"}, {9000, "new"}});
  EXPECT_FALSE(RetentionRuns());
  Scrape(9001, 9501);
  EXPECT_EQ(watch_->loss().value().before.revision, 5000);

  ASSERT_TRUE(backup::AcceptLoss(files_, dir_.path(), false, clock_.Now()).ok());
  TakeBackup({{5000, "new"}, {9000, "new"}});
  EXPECT_TRUE(RetentionRuns());
}

TEST_F(DivergedBackupsTest, CompactionNeitherFakesNorHidesALoss) {
  TakeBackup({{10, "a"}, {20, "b"}, {30, "c"}});
  TakeBackup({{10, "a"}}, {40});
  EXPECT_TRUE(RetentionRuns());
  TakeBackup({{10, "a"}, {20, "b"}, {30, "c"}}, {40, false});
  EXPECT_TRUE(RetentionRuns()) << "this member is still compacting";
  TakeBackup({{50, "d"}}, {60});
  EXPECT_TRUE(RetentionRuns());
  TakeBackup({{55, "e"}}, {70});
  EXPECT_FALSE(RetentionRuns()) << "a compacted record cannot reappear";
}

TEST_F(DivergedBackupsTest, BitRotAndRecordedRestoresAreNoLoss) {
  TakeBackup({{10, "flipped"}}, {}, true);
  TakeBackup({{10, "a"}});
  EXPECT_TRUE(RetentionRuns());
  RecordRestore(kClusterId, 5);
  TakeBackup({{10, "b"}});
  EXPECT_TRUE(RetentionRuns());
}

TEST_F(DivergedBackupsTest, NoFailedReadLetsRetentionRun) {
  TakeBackup({{10, "old"}});
  TakeBackup({{10, "new"}});
  for (int n = 1; n == 1 || files_.failed(); ++n) {
    std::filesystem::remove(dir_.path() / backup::kLossName);
    files_.FailNth(n);
    EXPECT_FALSE(RetentionRuns()) << "operation " << n;
  }
}

// A member that has compacted its history, so only the current values can be read.
class CompactedReads final : public etcd::Reads {
 public:
  using Endpoint = config::Endpoint;
  etcd::RpcOutcome<std::optional<etcd::KeyEntry>> ReadKey(const Endpoint& /*endpoint*/,
                                                          const std::string& key,
                                                          const etcd::ReadAt& at,
                                                          const Deadline& /*deadline*/) override {
    etcd::RpcOutcome<std::optional<etcd::KeyEntry>> outcome;
    if (at.revision == etcd::ReadAt().revision) outcome.value.emplace(keys[key]);
    return outcome;
  }
  etcd::RpcOutcome<etcd::KeyCount> CountKeys(const Endpoint& /*endpoint*/,
                                             const etcd::ReadAt& /*at*/,
                                             const Deadline& /*deadline*/) override {
    return {};
  }
  etcd::RpcOutcome<bool> HasKey(const Endpoint& /*endpoint*/, const std::string& /*key*/,
                                const etcd::ReadAt& /*at*/, const Deadline& /*deadline*/) override {
    return {};
  }
  etcd::RpcOutcome<etcd::LeaseCount> CountLeases(const Endpoint& /*endpoint*/,
                                                 const Deadline& /*deadline*/) override {
    return {};
  }
  etcd::RpcOutcome<bool> AuthEnabled(const Endpoint& /*endpoint*/,
                                     const Deadline& /*deadline*/) override {
    return {};
  }

  std::map<std::string, std::optional<etcd::KeyEntry>> keys;
};

TEST_F(DataWatchTest, OnlyTheDataMatchesASnapshotToTheCluster) {
  constexpr std::int64_t kLast = warden::testing::kDatabaseRevision;
  const std::string database = warden::testing::MakeEtcdDatabase(16'384);
  CompactedReads reads;
  const auto compare_at = [&](std::int64_t revision) {
    const etcd::ClusterView view = MakeView(revision, 6000, kClusterId);
    return HasWritesOfSnapshot(dir_ / "a.db", kLast, view, reads, Seconds(5), {})
        .IgnoreError("a failure is compared as nullopt");
  };
  EXPECT_FALSE(compare_at(kLast).has_value()) << "the file is missing";
  dir_.Write("a.db", database + warden::testing::Sha256(database));
  EXPECT_EQ(compare_at(kLast), mvcc::Answer::kUnknown) << "rebuilt with other keys";
  reads.keys["/b/last"] = etcd::KeyEntry{"/b/last", "other", kLast, kLast, 1};
  EXPECT_EQ(compare_at(kLast), mvcc::Answer::kNo);
  reads.keys["/b/last"]->value = "v";
  EXPECT_EQ(compare_at(kLast), mvcc::Answer::kYes);
  EXPECT_EQ(compare_at(kLast + 1), mvcc::Answer::kYes);
  EXPECT_EQ(compare_at(kLast - 1), mvcc::Answer::kUnknown) << "rolled back";
}

TEST(HasWrites, NeedsOneUnchangedKeyAndNoContradiction) {
  const Writes writes = {{"a", "1", 5, 5, 1}, {"b", "2", 2, 6, 2}};
  const auto compare = [&](const Writes& present) {
    CompactedReads reads;
    for (const etcd::KeyEntry& entry : present) reads.keys[entry.key] = entry;
    return HasWrites(writes, reads, {}, {});
  };
  EXPECT_EQ(compare(writes), mvcc::Answer::kYes);
  EXPECT_EQ(compare({writes[0]}), mvcc::Answer::kYes) << "b may have been deleted since";
  EXPECT_EQ(compare({}), mvcc::Answer::kUnknown);
  EXPECT_EQ(compare({{"b", "newer", 2, 9, 3}}), mvcc::Answer::kUnknown);
  EXPECT_EQ(compare({writes[0], {"b", "other", 2, 6, 2}}), mvcc::Answer::kNo);
  EXPECT_EQ(compare({writes[0], {"b", "2", 2, 4, 2}}), mvcc::Answer::kNo);
}

}  // namespace
}  // namespace warden::health
