// Tests the thinning rules that depend on the current state. reclaim_plan_test.cc has the others.
#include "exporter/backup/housekeeper.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>

#include "exporter/backup/lineage.h"
#include "exporter/backup/loss_record.h"
#include "exporter/backup/scratch_note.h"
#include "exporter/backup/thinning.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/text.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/faulty_files.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/recording_logger.h"

namespace warden::backup {
namespace {

struct ScriptedOffloader final : Offloader {
  Result<OffloadCandidates> ListCandidates() const override { return candidates; }
  Status Offload(const std::string& id, const std::stop_token& /*stop*/) override {
    return on_offload(id);
  }

  OffloadCandidates candidates;
  std::function<Status(const std::string&)> on_offload;
};

struct ScriptedWindow final : ArchiveWindow {
  Result<std::vector<ArchiveCut>> ListCuts() override { return cuts; }
  Status CutBefore(const std::string& /*base*/) override {
    ++cuts_made;
    cuts = std::vector<ArchiveCut>();
    return {};
  }
  void BorrowRoom(std::uint64_t bytes) override { borrowed_bytes = bytes; }

  Result<std::vector<ArchiveCut>> cuts = std::vector<ArchiveCut>();
  std::uint64_t borrowed_bytes = 0;
  int cuts_made = 0;
};

// Six hourly backups, of which the two newest are indispensable and the oldest belongs to the
// spread.
class HousekeeperTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kFileBytes = 4096 + 32;
  static constexpr std::uint64_t kEnough = kFileBytes + disk::kMarginBytes;

  HousekeeperTest() {
    config_.disk = {.min_free = config::MinFree(), .when_full = config::WhenFull::kThin};
    EXPECT_TRUE(disk_.MakeDirectories(kDirectory).ok());
    for (int n = 0; n < 6; ++n) Store(n);
    member_.cluster_id = ReadManifest(disk_, kDirectory, ids_[0])->cluster_id;
    member_.revision = 100;
    member_.db_bytes = kFileBytes;
    files_.FailWhere([this](testing::FileOperation operation, const Files::Path& path) {
      const bool frees = operation == testing::FileOperation::kRemove && path.extension() == ".db";
      if (frees && !has_snapshots_) disk_.SetFreeBytes(*disk_.FreeBytes(kDirectory) + kFileBytes);
      return false;
    });
  }

  void Store(int n) {
    const std::string file = SnapshotFile(static_cast<std::uint32_t>(n));
    const WallTime time = clock_.Now() - std::chrono::hours(6 - n);
    Manifest manifest = MakeManifest(MakeId(time, 0), file);
    manifest.started = manifest.created = time;
    manifest.revision = 10 + n;
    manifest.verification_level = 2;
    manifest.trigger = {.kind = TriggerKind::kSchedule};
    EXPECT_TRUE(WriteSynced(disk_, kDirectory / manifest.file, file).ok());
    EXPECT_TRUE(WriteManifest(disk_, kDirectory, manifest).ok());
    ids_.push_back(manifest.id);
  }
  void Change(std::size_t n, const std::function<void(Manifest&)>& change) {
    ASSERT_TRUE(ChangeManifest(disk_, kDirectory, ids_.at(n), change).ok());
  }
  void LackRoomFor(std::uint64_t backups) { disk_.SetFreeBytes(kEnough - backups * kFileBytes); }
  Housekeeper MakeHousekeeper() {
    return Housekeeper({.env = {files_, clock_, log_},
                        .cluster = cluster_,
                        .directory = kDirectory,
                        .config = config_,
                        .sources = sources_,
                        .now = clock_.Now(),
                        .expects_quarantine = !member_.alarms.empty(),
                        .poll = Milliseconds(0)});
  }
  Status MakeRoom() { return MakeHousekeeper().MakeRoomForSnapshot(member_); }
  // The numbers of the backups that are left, such as "0345".
  std::string Remaining() {
    std::string numbers;
    for (std::size_t n = 0; n < ids_.size(); ++n) {
      if (ReadBackup(disk_, kDirectory, ids_[n]).ok()) numbers += std::to_string(n);
    }
    return numbers;
  }
  void Quarantine(std::size_t n) {
    Change(n, [](Manifest& backup) {
      backup.quarantined = "inconsistent";
      backup.quarantine_cause = QuarantineCause::kHashMismatch;
    });
  }
  // Lets the offloader remove the file, as the real one does.
  Status Offload(const std::string& id) {
    offloader_->candidates.ids.erase(id);
    return files_.Remove(kDirectory / SnapshotName(id));
  }

  testing::MemoryFiles disk_;
  testing::FaultyFiles files_{disk_};
  testing::FakeClock clock_;
  testing::RecordingLogger log_;
  const std::string cluster_ = "prod";
  config::BackupConfig config_;
  std::shared_ptr<ScriptedOffloader> offloader_ = std::make_shared<ScriptedOffloader>();
  std::shared_ptr<ScriptedWindow> window_ = std::make_shared<ScriptedWindow>();
  ReclaimSources sources_{.offloader = offloader_, .archive = window_};
  etcd::MemberStatus member_;
  std::vector<std::string> ids_;
  bool has_snapshots_ = false;
};

TEST_F(HousekeeperTest, ThinningMakesRoomAndRaisesTheAlert) {
  LackRoomFor(2);
  EXPECT_TRUE(MakeHousekeeper().PreviewSnapshot(member_, {}).ok());
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "0345");
  EXPECT_EQ(Thinning::Load(disk_, kDirectory)->last(), clock_.Now());
}

TEST_F(HousekeeperTest, APreviewDoesNotPredictARefusalThatUnmeasuredStepsCouldPrevent) {
  const auto preview = [&] { return MakeHousekeeper().PreviewSnapshot(member_, {}).code(); };
  LackRoomFor(5);
  EXPECT_EQ(preview(), Code::kResourceExhausted);
  config_.archive.emplace();
  EXPECT_EQ(preview(), Code::kUnknown);
  config_.disk.when_full = config::WhenFull::kRefuse;
  EXPECT_EQ(preview(), Code::kResourceExhausted);
  config_.disk.compress = true;
  EXPECT_EQ(preview(), Code::kUnknown);
  disk_.SetFreeBytes(0);  // not even an empty directory would leave enough
  EXPECT_EQ(preview(), Code::kResourceExhausted);
  EXPECT_EQ(Remaining(), "012345");
}

TEST_F(HousekeeperTest, ARefusalSaysHowMuchSpaceIsNeeded) {
  LackRoomFor(5);
  EXPECT_EQ(MakeRoom().message(), "only " + FormatBytes(4 * kFileBytes) +
                                      " may be given up, so free at least " +
                                      FormatBytes(kFileBytes));
  EXPECT_EQ(Remaining(), "012345");
}

TEST_F(HousekeeperTest, RoomIsAlsoMadeForTheArchiveUntilTheNextBackup) {
  LackRoomFor(0);
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "012345");
  config_.archive.emplace();
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "02345");
}

TEST_F(HousekeeperTest, BetweenBackupsNothingIsGivenUpAndTheArchiveBorrowsTheRoom) {
  config_.destinations.emplace_back();
  window_->cuts = std::vector<ArchiveCut>{{.base = ids_[5], .bytes = 4 * kFileBytes}};
  LackRoomFor(1);
  EXPECT_TRUE(MakeHousekeeper().OffloadForHeadroom().ok());
  MakeHousekeeper().LendRoomToArchive();
  EXPECT_EQ(Remaining(), "012345");
  EXPECT_EQ(window_->cuts_made, 0);
  EXPECT_EQ(window_->borrowed_bytes, 7 * kFileBytes);

  config_.disk.when_full = config::WhenFull::kRefuse;
  MakeHousekeeper().LendRoomToArchive();
  EXPECT_EQ(window_->borrowed_bytes, 0U);
}

// The cut pins the newest backup, which then no longer counts toward `keep_last`.
TEST_F(HousekeeperTest, TheArchiveIsNotCutForABaseThatWouldJoinTheSpread) {
  config_.retention = {.rules = {{.keep_last = 1}}, .keep_verified_min = 1};
  Change(4, [](Manifest& backup) { backup.holds.push_back({.kind = PinKind::kArchiveBase}); });
  window_->cuts = std::vector<ArchiveCut>{{.base = ids_[5], .bytes = 1, .released = {ids_[4]}}};
  clock_.Advance(std::chrono::hours(22) + Seconds(1));
  LackRoomFor(5);
  EXPECT_FALSE(MakeRoom().ok());
  EXPECT_EQ(window_->cuts_made, 0);
  EXPECT_EQ(Remaining(), "012345");
}

TEST_F(HousekeeperTest, DuringACorruptAlarmOnlyQuarantinedSnapshotsAreDeleted) {
  member_.alarms = {{.member_id = 1, .type = etcd::AlarmType::kCorrupt}};
  Quarantine(5);
  LackRoomFor(1);
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "01234");
  LackRoomFor(1);
  EXPECT_EQ(MakeHousekeeper().PreviewSnapshot(member_, {}).code(), Code::kResourceExhausted);
  EXPECT_FALSE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "01234");
  member_.alarms.clear();
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "0234");
}

TEST_F(HousekeeperTest, TheSnapshotAfterABadOneOnlyTakesItsPlace) {
  config_.archive.emplace();
  Quarantine(5);
  LackRoomFor(1);
  MakeHousekeeper().LendRoomToArchive();
  EXPECT_LT(window_->borrowed_bytes, kFileBytes);
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "01234");
}

TEST_F(HousekeeperTest, TroubleProtectsItsBackupAndPausesNothing) {
  const RestoredCluster restore{
      .cluster_id = 7, .from = member_.cluster_id, .plan_id = "plan", .at = clock_.Now()};
  ASSERT_TRUE(AddRestored(disk_, kDirectory, restore).ok());
  window_->cuts = Status(Code::kUnknown, "the archive is unreadable");
  Change(1, [&](Manifest& backup) {
    for (const PinKind kind : {PinKind::kMassDeletion, PinKind::kRestorePlan}) {
      backup.holds.push_back(Hold::Of(kind, clock_.Now(), clock_.Now() + Seconds(60), ""));
    }
  });
  LackRoomFor(1);
  EXPECT_EQ(MakeRoom().message(), "");
  EXPECT_EQ(Remaining(), "01345");
}

TEST_F(HousekeeperTest, DuringDataLossNothingExpiresAndLaterBackupsGoFirst) {
  config_.retention = {.rules = {{.keep_last = 1}}, .keep_verified_min = 2};
  const diagnosis::DataMark before{.cluster_id = member_.cluster_id,
                                   .revision = 500,
                                   .at = clock_.Now() - std::chrono::minutes(210)};
  ASSERT_TRUE(
      SaveLossRecord(disk_, kDirectory, {.loss = {{.before = before, .evidence = "wiped"}}}).ok());
  LackRoomFor(1);
  EXPECT_EQ(MakeRoom().message(), "");
  EXPECT_EQ(Remaining(), "01245");
}

TEST_F(HousekeeperTest, PinnedAndNewestBackupsAreCompressedBeforeHistoryGoes) {
  config_.disk.compress = true;
  Quarantine(1);
  for (const std::size_t n : {2U, 3U}) {
    Change(n, [&](Manifest& backup) {
      backup.holds = {Hold::Of(PinKind::kAssembled, clock_.Now(), {}, "")};
      if (n == 2) backup.holds.push_back(Hold::Of(PinKind::kMassDeletion, clock_.Now(), {}, ""));
    });
  }
  const auto plain = [&] {
    std::string numbers;
    for (std::size_t n = 0; n < ids_.size(); ++n) {
      if (disk_.Stat(kDirectory / SnapshotName(ids_[n])).ok()) numbers += std::to_string(n);
    }
    return numbers;
  };
  std::set<std::string> tried;
  EXPECT_EQ(MakeHousekeeper().CompressBackups(tried).message(), "");
  EXPECT_EQ(plain(), "35");

  member_.db_bytes = 4 * kFileBytes;
  disk_.SetFreeBytes(kEnough + 2 * kFileBytes + kFileBytes / 2);
  EXPECT_EQ(MakeRoom().message(), "");
  EXPECT_EQ(plain(), "");
  EXPECT_EQ(Remaining(), "012345");
}

TEST_F(HousekeeperTest, BackupsThatAwaitTheirUploadGoOnlyOnceTheNewestIsTooOld) {
  config_.objective = std::chrono::hours(3);
  offloader_->candidates.pending = {ids_.begin(), ids_.end()};
  LackRoomFor(1);
  EXPECT_FALSE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "012345");
  clock_.Advance(std::chrono::hours(3));
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "02345");
}

TEST_F(HousekeeperTest, WhileTheDestinationIsDownABackupWithACopyGoesFirst) {
  offloader_->candidates = {.ids = {ids_[3]}, .copied = {ids_[3]}};
  Code code = Code::kAborted;
  offloader_->on_offload = [&](const std::string& /*id*/) { return Status(code, "refused"); };
  LackRoomFor(1);
  EXPECT_FALSE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "012345") << "our own upload keeps the destination busy";
  code = Code::kUnavailable;
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "01245");
}

TEST_F(HousekeeperTest, OneBadCopyDoesNotStopOtherOffloads) {
  offloader_->candidates.ids = {ids_[1], ids_[2]};
  offloader_->on_offload = [&](const std::string& id) {
    return id == ids_[1] ? Status(Code::kDataLoss, "the copy is damaged") : Offload(id);
  };
  LackRoomFor(1);
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(offloader_->candidates.ids, std::set{ids_[1]});
  EXPECT_EQ(Thinning::Load(disk_, kDirectory)->last(), std::nullopt);
}

TEST_F(HousekeeperTest, ABackupThatIsPinnedMeanwhileStays) {
  offloader_->candidates.ids = {ids_[1]};
  offloader_->on_offload = [&](const std::string& id) {
    EXPECT_TRUE(Pin(disk_, kDirectory, ids_[2], {.by = "manual"}).ok());
    return Offload(id);
  };
  LackRoomFor(2);
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_NE(Remaining().find("245"), std::string::npos) << Remaining();
}

TEST_F(HousekeeperTest, OurOwnTemporaryFilesCostNoHistoryUntilTheNewestBackupIsTooOld) {
  const auto expect_refusal = [&] {
    LackRoomFor(1);
    EXPECT_FALSE(MakeRoom().ok());
    EXPECT_EQ(Remaining(), "012345");
  };
  for (const Files::Path name : {"spool/far/package", "scratch/drill/db", "x.db.partial"}) {
    ASSERT_TRUE(disk_.MakeDirectories((kDirectory / name).parent_path()).ok());
    ASSERT_TRUE(WriteSynced(disk_, kDirectory / name, std::string(kFileBytes, 'x')).ok());
    expect_refusal();
    ASSERT_TRUE(disk_.Remove(kDirectory / name).ok());
  }
  ASSERT_TRUE(disk_.MakeDirectories(ScratchDirectory()).ok());
  const auto reader = NoteScratchFiles(disk_, kDirectory, kFileBytes);
  expect_refusal();
  clock_.Advance(std::chrono::days(1));
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(Remaining().size(), 5U);
}

TEST_F(HousekeeperTest, WhereDeletingFreesNothingOnlyOneBackupADayIsLost) {
  has_snapshots_ = true;
  LackRoomFor(2);
  for (int attempt = 0; attempt < 3; ++attempt) EXPECT_FALSE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "02345");

  // It was another program's writes that hid the freed space.
  has_snapshots_ = false;
  disk_.SetFreeBytes(kEnough - 2 * kFileBytes);
  EXPECT_FALSE(MakeRoom().ok());
  clock_.Advance(std::chrono::days(1));
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(Remaining().size(), 3U);
}

TEST_F(HousekeeperTest, EvenATinyCutShowsThatDeletingFreesNothing) {
  has_snapshots_ = true;
  disk_.SetFreeBytes(kEnough - 100);
  for (int attempt = 0; attempt < 3; ++attempt) {
    window_->cuts = std::vector<ArchiveCut>{{.base = ids_[5], .bytes = 100}};
    EXPECT_FALSE(MakeRoom().ok());
  }
  EXPECT_EQ(window_->cuts_made, 1);
}

}  // namespace
}  // namespace warden::backup
