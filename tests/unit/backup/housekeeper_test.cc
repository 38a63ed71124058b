// Tests the thinning rules that depend on the current state. reclaim_plan_test.cc has the others.
#include "exporter/backup/housekeeper.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>

#include "exporter/backup/lineage.h"
#include "exporter/backup/loss_record.h"
#include "exporter/backup/thinning.h"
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

  Result<std::vector<ArchiveCut>> cuts = std::vector<ArchiveCut>();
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
                        .find_live_trouble = [this] { return live_trouble_; },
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
  void ExpectNothingIsGivenUp() {
    window_->cuts = std::vector<ArchiveCut>{{.base = ids_[5], .bytes = 10}};
    LackRoomFor(1);
    const std::string before = Remaining();
    EXPECT_EQ(MakeHousekeeper().PreviewSnapshot(member_, {}).code(), Code::kResourceExhausted);
    EXPECT_EQ(MakeRoom().code(), Code::kFailedPrecondition);
    EXPECT_FALSE(MakeHousekeeper().KeepHeadroom(true).ok());
    EXPECT_EQ(Remaining(), before);
    EXPECT_EQ(window_->cuts_made, 0);
  }
  void ExpectThinningResumes() {
    const std::size_t before = Remaining().size();
    EXPECT_EQ(MakeRoom().message(), "");
    EXPECT_EQ(Remaining().size(), before - 1);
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
  std::string live_trouble_;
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

TEST_F(HousekeeperTest, DuringACorruptAlarmOnlyQuarantinedSnapshotsAreDeleted) {
  member_.alarms = {{.member_id = 1, .type = etcd::AlarmType::kCorrupt}};
  live_trouble_ = "corrupt";
  for (const std::size_t n : {4U, 5U}) {
    Change(n, [](Manifest& backup) {
      backup.quarantined = "corrupt";
      backup.quarantine_cause = QuarantineCause::kCorruptAlarm;
    });
  }
  LackRoomFor(1);
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "01235");
  ExpectNothingIsGivenUp();
  live_trouble_.clear();
  ExpectThinningResumes();
}

TEST_F(HousekeeperTest, AHashMismatchLastsUntilABackupShowsAgreement) {
  Change(5, [](Manifest& backup) { backup.attestation.votes = {{1, true}, {2, false}}; });
  clock_.Advance(std::chrono::hours(12));
  ExpectNothingIsGivenUp();
  Store(6);
  Change(6, [](Manifest& backup) { backup.members = {{.id = 1}, {.id = 2}}; });
  ExpectNothingIsGivenUp();
  Change(6, [](Manifest& backup) {
    backup.verification_level = 3;
    backup.attestation.votes = {{1, true}, {2, true}};
  });
  ExpectThinningResumes();
}

TEST_F(HousekeeperTest, ARestorePausesThinningForADay) {
  const RestoredCluster restore{
      .cluster_id = 7, .from = member_.cluster_id, .plan_id = "plan", .at = clock_.Now()};
  ASSERT_TRUE(AddRestored(disk_, kDirectory, restore).ok());
  clock_.Advance(std::chrono::hours(23));
  ExpectNothingIsGivenUp();
  clock_.Advance(std::chrono::hours(1));
  ExpectThinningResumes();
}

TEST_F(HousekeeperTest, MassDeletionsPlansAndAdoptionsPauseThinning) {
  for (const PinKind kind : {PinKind::kMassDeletion, PinKind::kNearDeletion, PinKind::kAssembled,
                             PinKind::kRestorePlan, PinKind::kOldHistory}) {
    SCOPED_TRACE(RulesOf(kind).name);
    Change(5, [&](Manifest& backup) { backup.holds = {Hold::Of(kind, clock_.Now(), {}, "")}; });
    ExpectNothingIsGivenUp();
  }
  clock_.Advance(std::chrono::days(1));
  ExpectThinningResumes();
}

TEST_F(HousekeeperTest, NothingIsThinnedWhileAMassDeletionIsNotPinned) {
  window_->cuts = Status(Code::kFailedPrecondition, "not pinned yet");
  LackRoomFor(1);
  EXPECT_FALSE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "012345");
}

TEST_F(HousekeeperTest, CompressionContinuesDuringDataLossAndCoversQuarantinedSnapshots) {
  config_.disk.compress = true;
  Change(1, [](Manifest& backup) { backup.quarantined = "corrupt"; });
  ASSERT_TRUE(SaveLossRecord(disk_, kDirectory, {.loss = {{.evidence = "wiped"}}}).ok());
  EXPECT_EQ(MakeHousekeeper().CompressOlderBackups().message(), "");
  for (const std::size_t n : {0U, 1U}) {
    EXPECT_EQ(ReadBackup(disk_, kDirectory, ids_[n])->local.form, LocalForm::kCompressed);
  }
}

TEST_F(HousekeeperTest, ARefusedOffloadNeverFallsThroughToADeletionOrACut) {
  offloader_->candidates.ids = {ids_[1]};
  window_->cuts = std::vector<ArchiveCut>{{.base = ids_[5], .bytes = kFileBytes}};
  for (const Code code : {Code::kUnavailable, Code::kFailedPrecondition, Code::kDataLoss,
                          Code::kAborted, Code::kResourceExhausted}) {
    offloader_->on_offload = [&](const std::string& /*id*/) { return Status(code, "refused"); };
    LackRoomFor(1);
    EXPECT_FALSE(MakeRoom().ok());
    EXPECT_EQ(Remaining(), "012345");
    EXPECT_EQ(window_->cuts_made, 0);
  }
}

TEST_F(HousekeeperTest, OneBadCopyDoesNotStopOtherOffloads) {
  offloader_->candidates.ids = {ids_[1], ids_[2]};
  std::string offloaded;
  offloader_->on_offload = [&](const std::string& id) {
    if (id == ids_[1]) return Status(Code::kDataLoss, "the copy is damaged");
    offloaded = id;
    return Status();
  };
  LackRoomFor(1);
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(offloaded, ids_[2]);
}

TEST_F(HousekeeperTest, RoomThatIsTakenDuringAnOffloadIsMadeAgainButNotByThinning) {
  offloader_->on_offload = [&](const std::string& id) {
    offloader_->candidates.ids.erase(id);
    constexpr std::uint64_t kWrittenMeanwhile = 10;
    const bool is_first = id == ids_[1];
    disk_.SetFreeBytes(*disk_.FreeBytes(kDirectory) + kFileBytes -
                       (is_first ? kWrittenMeanwhile : 0));
    return Status();
  };
  offloader_->candidates.ids = {ids_[1], ids_[2]};
  LackRoomFor(1);
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_GE(*disk_.FreeBytes(kDirectory), kEnough);

  offloader_->candidates.ids = {ids_[1]};
  LackRoomFor(1);
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "012345");
}

TEST_F(HousekeeperTest, ABackupThatIsPinnedAfterPlanningStays) {
  offloader_->candidates.ids = {ids_[1]};
  offloader_->on_offload = [&](const std::string& /*id*/) {
    return Pin(disk_, kDirectory, ids_[2], {.by = "manual"}).status();
  };
  LackRoomFor(2);
  EXPECT_FALSE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "012345");
  EXPECT_EQ(Thinning::Load(disk_, kDirectory)->last(), std::nullopt);
}

TEST_F(HousekeeperTest, ChangesThatNoBackupHasAreDroppedOnlyForANewBackup) {
  window_->cuts = std::vector<ArchiveCut>{
      {.base = "", .bytes = 100 * kFileBytes, .drops_unsaved_changes = true}};
  LackRoomFor(10);
  EXPECT_TRUE(MakeHousekeeper().KeepHeadroom(false).ok());
  EXPECT_TRUE(MakeHousekeeper().KeepHeadroom(true).ok());
  EXPECT_EQ(window_->cuts_made, 0);
  EXPECT_TRUE(MakeRoom().ok());
  EXPECT_EQ(window_->cuts_made, 1);
}

TEST_F(HousekeeperTest, TheFileThatARestoreIsAssemblingDoesNotShortenTheArchive) {
  window_->cuts = std::vector<ArchiveCut>{{.base = ids_[5], .bytes = 100 * kFileBytes}};
  const Files::Path partial = kDirectory / (IdOfBackup(1) + ".db.partial");
  ASSERT_TRUE(WriteSynced(disk_, partial, std::string(3 * kFileBytes, 'x')).ok());
  LackRoomFor(1);
  EXPECT_TRUE(MakeHousekeeper().KeepHeadroom(false).ok());
  EXPECT_EQ(window_->cuts_made, 0);
}

TEST_F(HousekeeperTest, WhereDeletingFreesNothingOnlyOneBackupIsLost) {
  has_snapshots_ = true;
  LackRoomFor(2);
  for (int attempt = 0; attempt < 3; ++attempt) EXPECT_FALSE(MakeRoom().ok());
  EXPECT_EQ(Remaining(), "02345");

  // The file system's snapshots have expired.
  has_snapshots_ = false;
  LackRoomFor(1);
  ExpectThinningResumes();
}

}  // namespace
}  // namespace warden::backup
