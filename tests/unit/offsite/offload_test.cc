#include "exporter/offsite/offload.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "exporter/backup/compress.h"
#include "exporter/backup/local_forms.h"
#include "exporter/base/text.h"
#include "exporter/offsite/copy_pins.h"
#include "exporter/offsite/file_versions.h"
#include "exporter/offsite/relocate.h"
#include "exporter/offsite/stranded.h"
#include "tests/unit/offsite/copies.h"
#include "tests/unit/support/process.h"
#include "tests/unit/support/thorough.h"

namespace warden::offsite {
namespace {

class OffloadTest : public CopiesTest {
 protected:
  void SetUp() override {
    KeepLast(2);
    Store(2);
    ASSERT_TRUE(Copy().ok());
  }
  auto Offloader() { return MakeOffloader(source_, {destination_}, MakeContext()); }
  Status Offload() { return Offloader()->Offload(old_.id, {}); }
  Status Compress() { return backup::CompressBackup({}, source_.directory, old_.id, {}); }
  Status FetchOldBackup() { return Fetch(old_.id).status(); }
  // The backup's state, as retention and the alerts see it.
  std::string State() {
    const auto listing = *backup::ReadSummary(posix_, source_.directory);
    const auto found = std::ranges::find(listing->backups, old_.id, &backup::Brief::id);
    if (found != listing->backups.end()) return backup::FormName(found->local.form);
    return std::ranges::any_of(listing->strangers, &backup::Stranger::damaged) ? "damaged" : "gone";
  }
  void FlipByte(const Files::Path& path) {
    std::string bytes = *posix_.ReadAll(path, 1 << 24);
    bytes[bytes.size() / 2] ^= 1;
    ASSERT_TRUE(WriteAtomically(posix_, path, bytes).ok());
  }
  config::BackupConfig Config() const {
    config::BackupConfig config;
    config.directory = source_.directory;
    config.destinations = {destination_};
    return config;
  }
  void Reload() { EXPECT_EQ(SetRemovedIndexesAside(Config(), posix_).message(), ""); }
  std::vector<std::string> Stranded() { return DescribeStranded(Config(), posix_); }
  bool HasIntactFile() { return IsIntact(source_, old_, posix_, Patience()); }

  const backup::Manifest old_ = Store(1);
  const Files::Path copy_ = dir_ / "far" / (old_.file + ".zst");
};

TEST_F(OffloadTest, TheDestinationKeepsTheCopyWhileTheBackupIsListed) {
  ASSERT_TRUE(Compress().ok());
  EXPECT_TRUE(Offloader()->ListCandidates()->ids.contains(old_.id));
  ASSERT_TRUE(Offload().ok());
  EXPECT_FALSE(Offloader()->ListCandidates()->ids.contains(old_.id));

  Store(3);
  std::filesystem::remove_all(source_.directory / backup::kCopiesName);
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(State(), "off-site");
  EXPECT_TRUE(std::filesystem::exists(copy_));

  backup::DeleteBackups(posix_, source_.directory, {old_.id}, [](const auto&) { return true; });
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(State(), "gone");
  EXPECT_FALSE(std::filesystem::exists(copy_));
}

TEST_F(OffloadTest, NeedsADestinationThatWillKeepTheCopy) {
  const auto expect_refusal = [&](const char* why) {
    EXPECT_TRUE(Offloader()->ListCandidates()->ids.empty()) << why;
    EXPECT_EQ(Offload().code(), Code::kFailedPrecondition) << why;
    EXPECT_EQ(State(), "plain") << why;
  };
  destination_.put_only = true;
  expect_refusal("put_only");
  destination_.put_only = false;
  destination_.retention.reset();
  expect_refusal("lifecycle rules");
  KeepLast(2);
  ASSERT_TRUE(TheStore().SaveClaims({}).ok());
  expect_refusal("another host's copy");
}

TEST_F(OffloadTest, ACopyForALostKeyIsUploadedAgainFirst) {
  const auto use_new_key = [&](const std::string& name) {
    ASSERT_EQ(testing::Run({"age-keygen", "-o", dir_ / name}).exit_code, 0);
    const std::string recipient = testing::Run({"age-keygen", "-y", dir_ / name}).output;
    destination_.age_recipients = {std::string(Trim(recipient))};
  };
  use_new_key("lost");
  const backup::Manifest backup = Store(3);
  ASSERT_TRUE(Copy().ok());
  use_new_key("current");

  EXPECT_TRUE(Offloader()->ListCandidates()->ids.contains(backup.id));
  EXPECT_FALSE(Offloader()->ListCandidates()->copied.contains(backup.id));
  ASSERT_EQ(Offloader()->Offload(backup.id, {}).message(), "");
  ASSERT_TRUE(Copy().ok());
  ASSERT_FALSE(std::filesystem::exists(source_.directory / backup.file));
  EXPECT_EQ(Fetch(backup.id, {.identity_file = dir_ / "current"}).status().message(), "");
  EXPECT_TRUE(IsIntact(source_, backup, posix_, Patience()));
}

TEST_F(OffloadTest, ABackupThatAwaitsItsUploadIsNotLeftToThinning) {
  const backup::Manifest backup = Store(3);
  EXPECT_TRUE(Offloader()->ListCandidates()->pending.contains(backup.id));
  EXPECT_EQ(Offloader()->Offload(backup.id, {}).code(), Code::kFailedPrecondition);
  EXPECT_TRUE(IsIntact(source_, backup, posix_, Patience()));
}

TEST_F(OffloadTest, PendingUploadsAreListedAlsoForADestinationThatTakesNoOffloads) {
  const std::set<std::string> pending = {Store(3).id};
  destination_.put_only = true;
  EXPECT_EQ(Offloader()->ListCandidates()->pending, pending);
  destination_.put_only = false;
  destination_.retention.reset();
  EXPECT_EQ(Offloader()->ListCandidates()->pending, pending);
  ASSERT_TRUE(Copy().ok());
  EXPECT_TRUE(Offloader()->ListCandidates()->pending.empty());
}

TEST_F(OffloadTest, BelowTheFloorAnUploadIsStreamedSoThatAnOffloadCanFollow) {
  source_.min_free = config::MinFree{.percent = 100};
  ASSERT_EQ(testing::Run({"age-keygen", "-o", dir_ / "key"}).exit_code, 0);
  const std::string recipient = testing::Run({"age-keygen", "-y", dir_ / "key"}).output;
  destination_.age_recipients = {std::string(Trim(recipient))};
  destination_.rclone_config = dir_.Write("rclone.conf", "[disk]\ntype = local\n");
  int number = 2;
  for (const std::string prefix : {"", "disk:"}) {
    destination_.name = "streamed" + std::to_string(++number);
    destination_.remote = prefix + (dir_ / destination_.name).string();
    const backup::Manifest backup = Store(number);
    files_.FailWhere([&](auto /*operation*/, const Files::Path& path) {
      EXPECT_FALSE(path.native().ends_with(".age") && posix_.Stat(path).ok() &&
                   path.native().find("/spool/") != std::string::npos);
      return false;
    });
    ASSERT_EQ(Copy().message(), "");
    ASSERT_EQ(Offloader()->Offload(backup.id, {}).message(), "");
    files_.FailNever();
    EXPECT_EQ(Fetch(backup.id, {.identity_file = dir_ / "key"}).status().message(), "");
    EXPECT_TRUE(IsIntact(source_, backup, posix_, Patience()));
  }
}

TEST_F(OffloadTest, ADamagedBackupIsNotStreamed) {
  source_.min_free = config::MinFree{.percent = 100};
  const backup::Manifest backup = Store(3);
  FlipByte(source_.directory / backup.file);
  EXPECT_EQ(Copy().code(), Code::kDataLoss);
  EXPECT_FALSE(std::filesystem::exists(dir_ / "far" / (backup.file + ".zst")));
}

TEST_F(OffloadTest, ReportsADestinationThatHasLostACopy) {
  ASSERT_TRUE(Offload().ok());
  EXPECT_FALSE(Offloader()->ListCandidates()->has_lost_copies);
  std::filesystem::remove(copy_);
  Copy().IgnoreError("the loss is checked below");
  EXPECT_TRUE(Offloader()->ListCandidates()->has_lost_copies);
}

TEST_F(OffloadTest, YieldsToAnUploadAndToANewPin) {
  {
    const auto lock = TheStore().Lock();
    EXPECT_EQ(Offload().code(), Code::kAborted);
  }
  files_.FailWhere([&](auto, const Files::Path& path) {
    return path.filename() == backup::kChangesLockName &&
           !backup::Pin(posix_, source_.directory, old_.id, {.by = "manual"}).ok();
  });
  EXPECT_EQ(Offload().code(), Code::kFailedPrecondition);
  EXPECT_EQ(State(), "plain");
}

TEST_F(OffloadTest, ADamagedCopyIsUploadedAgainInstead) {
  FlipByte(copy_);
  EXPECT_EQ(Offload().code(), Code::kDataLoss);
  EXPECT_TRUE(HasIntactFile());
  ASSERT_TRUE(Copy().ok());
  EXPECT_TRUE(Offload().ok());
}

TEST_F(OffloadTest, TheBackupIsLostUntilItsCopyReturns) {
  ASSERT_TRUE(Offload().ok());
  std::filesystem::rename(copy_, dir_ / "aside");
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(State(), "damaged");
  EXPECT_TRUE(TheStore().ReadLedger().lost.contains(old_.id));

  Store(3);
  std::filesystem::rename(dir_ / "aside", copy_);
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(State(), "off-site");
}

TEST_F(OffloadTest, BitRotAtTheDestinationIsALoss) {
  ASSERT_TRUE(Offload().ok());
  FlipByte(copy_);
  EXPECT_EQ(FetchOldBackup().code(), Code::kDataLoss);
  clock_.Advance(destination_.verify_interval);
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(State(), "damaged");
}

TEST_F(OffloadTest, AnOutageIsNotALoss) {
  ASSERT_TRUE(Offload().ok());
  std::filesystem::rename(dir_ / "far", dir_ / "unmounted");
  EXPECT_FALSE(Copy().ok());
  EXPECT_EQ(State(), "off-site");
}

TEST_F(OffloadTest, FollowsARenamedDestination) {
  ASSERT_TRUE(Offload().ok());
  Reload();
  EXPECT_EQ(State(), "off-site");
  destination_.name = "renamed";
  Reload();
  EXPECT_EQ(State(), "damaged");
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(State(), "off-site");
}

TEST_F(OffloadTest, AfterAMoveItIsReportedAsLeftBehindUntilTheLocationReturns) {
  ASSERT_TRUE(Offload().ok());
  const std::string before = std::exchange(destination_.remote, (dir_ / "moved").string());
  ASSERT_TRUE(Copy().ok());
  Reload();
  EXPECT_EQ(State(), "damaged");
  ASSERT_EQ(Stranded().size(), 1U);
  EXPECT_TRUE(Stranded().front().starts_with(before));

  destination_.remote = before;
  Reload();
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(State(), "off-site");
  EXPECT_TRUE(Stranded().empty());
}

TEST_F(OffloadTest, ASecondCopyKeepsItListed) {
  const config::DestinationConfig first = destination_;
  destination_.name = "second";
  destination_.remote = (dir_ / "second").string();
  ASSERT_TRUE(Copy().ok());
  destination_ = first;
  ASSERT_TRUE(Offload().ok());
  std::filesystem::remove(copy_);
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(State(), "off-site");
}

TEST_F(OffloadTest, ACopyWithoutALocalBackupCanBePinnedAndUnpinned) {
  RemoveLocal(old_);
  const auto change = [&](const std::optional<backup::Hold>& pin) {
    return ChangePinsOfCopy(source_, destination_, old_.id, pin, MakeContext(), Patience())
        .status()
        .message();
  };
  ASSERT_EQ(change(backup::Hold{.by = "manual", .since = clock_.Now()}), "");
  std::filesystem::remove_all(source_.directory / backup::kCopiesName);
  Store(3);
  Store(4);
  ASSERT_TRUE(Copy().ok());
  EXPECT_TRUE(std::filesystem::exists(copy_));

  ASSERT_EQ(change(std::nullopt), "");
  ASSERT_TRUE(Copy().ok());
  EXPECT_FALSE(std::filesystem::exists(copy_));
  EXPECT_NE(change(std::nullopt), "");
}

TEST_F(OffloadTest, ANewDestinationGetsTheBackupsThatHaveALocalFile) {
  ASSERT_TRUE(Offloader()->Offload(Known().front(), {}).ok());
  ASSERT_TRUE(Compress().ok());
  destination_.name = "second";
  destination_.remote = (dir_ / "second").string();
  destination_.compress = false;
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(Known(), Ids{old_.id});
  EXPECT_EQ(testing::Sha256Hex(*posix_.ReadAll(dir_ / "second" / old_.file, 1 << 24)), old_.sha256);
}

class RelocateTest : public OffloadTest {
 protected:
  // Leaves an offloaded backup and a pinned copy without a local backup at the old destination.
  void SetUp() override {
    OffloadTest::SetUp();
    ASSERT_TRUE(Offload().ok());
    pinned_ = Store(0);
    const auto pin = backup::Hold::Of(backup::PinKind::kOperator, clock_.Now(), {}, "audit");
    KeepLast(10);
    ASSERT_TRUE(Copy().ok());
    ASSERT_TRUE(backup::Pin(posix_, source_.directory, pinned_.id, pin).ok());
    ASSERT_TRUE(Copy().ok());
    RemoveLocal(pinned_);
    from_ = destination_;
    destination_.name = "new";
    destination_.remote = (dir_ / "new").string();
    KeepLast(1);
    ASSERT_TRUE(Copy().ok());
  }
  Result<Relocated> Relocate(bool is_preview = false) {
    return RelocateCopies(source_, from_, destination_, is_preview, MakeContext(), Patience());
  }

  backup::Manifest pinned_;
  config::DestinationConfig from_;
};

TEST_F(RelocateTest, CopiesEveryBackupWithItsPins) {
  EXPECT_EQ(Relocate(true)->copied, 2U);
  EXPECT_EQ(Stranded().size(), 1U);
  const auto done = Relocate();
  ASSERT_TRUE(done.ok()) << done.status().message();
  EXPECT_EQ(done->copied, 2U);
  EXPECT_TRUE(done->failures.empty());
  EXPECT_EQ(Relocate()->copied, 0U);
  EXPECT_TRUE(Stranded().empty());

  std::filesystem::remove_all(dir_ / "far");
  std::filesystem::remove_all(source_.directory / backup::kCopiesName);
  Reload();
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(State(), "off-site");
  EXPECT_TRUE(Fetch(old_.id).ok());
  EXPECT_TRUE(Fetch(pinned_.id).ok());
}

TEST_F(RelocateTest, CopiesTheControlPlaneFiles) {
  const std::string archive = "encrypted";
  const FileVersion version{.id = old_.id,
                            .host = "node",
                            .size_bytes = archive.size(),
                            .sha256 = testing::Sha256Hex(archive)};
  std::filesystem::create_directory(dir_ / "far/files");
  dir_.Write("far/files/" + version.RecordName(), version.FormatSigned({}));
  const auto relocate = [&] {
    return RelocateFileVersions(source_, from_, destination_, false, MakeContext(), Patience());
  };
  dir_.Write("far/files/" + version.ArchiveName(), "damaged");
  EXPECT_EQ(relocate().status().code(), Code::kDataLoss);
  EXPECT_TRUE(NamesIn(dir_ / "new/files").empty());

  dir_.Write("far/files/" + version.ArchiveName(), archive);
  EXPECT_EQ(*relocate(), 1U);
  EXPECT_EQ(*relocate(), 0U);
  EXPECT_EQ(FileVersions::Read(posix_, dir_ / "new/files", {})->versions.size(), 1U);
  EXPECT_EQ(*posix_.ReadAll(dir_ / "new/files" / version.ArchiveName(), 100), archive);
}

TEST_F(RelocateTest, ReportsADamagedCopyAndDoesNotSpreadIt) {
  FlipByte(copy_);
  const auto done = Relocate();
  EXPECT_EQ(done->copied, 1U);
  EXPECT_EQ(done->failures.size(), 1U);
  EXPECT_FALSE(std::filesystem::exists(dir_ / "new" / copy_.filename()));
  EXPECT_EQ(Stranded().size(), 1U);
}

TEST_F(RelocateTest, NeverPutsAPlainCopyWhereCopiesAreEncrypted) {
  destination_.age_recipients = {"age1unused"};
  EXPECT_EQ(Relocate()->failures.size(), 2U);
  EXPECT_FALSE(std::filesystem::exists(dir_ / "new" / copy_.filename()));
}

TEST_F(OffloadTest, FetchRepairsADamagedCompressedBackup) {
  ASSERT_TRUE(Compress().ok());
  EXPECT_EQ(Fetch(old_.id).status().code(), Code::kAlreadyExists);
  const Files::Path compressed = source_.directory / copy_.filename();
  FlipByte(compressed);
  ASSERT_TRUE(Fetch(old_.id).ok());
  EXPECT_TRUE(HasIntactFile());
  EXPECT_FALSE(std::filesystem::exists(compressed));
}

TEST_F(OffloadTest, ACrashAtAnyStepLeavesARestorableBackup) {
  for (int step = 1, left = 0; left <= 0; step += testing::FaultStep(2)) {
    // Only the steps under the lock for changes touch the backup.
    left = step;
    bool is_changing = false;
    files_.FailWhere([&](auto, const Files::Path& path) {
      if (path.filename() == backup::kChangesLockName) is_changing = true;
      if (path.filename() == backup::kSpoolName) is_changing = false;
      return left <= 0 || (is_changing && --left == 0);
    });
    if (Offload().ok()) FetchOldBackup().IgnoreError("it is meant to fail");
    files_.FailNever();

    ASSERT_TRUE(backup::Catalogue::Open(posix_, source_.directory, log_).ok()) << step;
    ASSERT_TRUE(State() == "plain" || (State() == "off-site" && FetchOldBackup().ok())) << step;
    ASSERT_TRUE(HasIntactFile()) << step;
    ASSERT_TRUE(backup::Unpin(posix_, source_.directory, old_.id).ok());
  }
}

}  // namespace
}  // namespace warden::offsite
