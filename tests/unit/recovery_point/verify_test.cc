// Tests the verification of backups, directories and files with real damage.
#include "exporter/recovery_point/verify.h"

#include <gtest/gtest.h>

#include <map>

#include "exporter/backup/quarantine.h"
#include "exporter/recovery_point/verify_destination.h"
#include "tests/unit/recovery_point/backup_directory_fixture.h"
#include "tests/unit/support/has_parts.h"

namespace warden::recovery_point {
namespace {

class VerifyTest : public BackupDirectoryFixture {
 protected:
  bool IsOk(const std::vector<std::string>& names) {
    config::ClusterConfig cluster;
    cluster.backup.emplace().directory = source_.directory;
    return VerifyBackups(cluster, names, Recovery())->ok;
  }
  // Gives the backup another valid snapshot of the same size.
  void Replace(const backup::Manifest& backup) {
    const std::string database = testing::MakeEtcdDatabase(16UL * 1024, 99);
    dir_.Write("backups/" + backup.file, database + testing::Sha256(database));
  }
  Status Release(const backup::Manifest& backup) {
    return backup::ReleaseFromQuarantine(posix_, source_.directory, backup,
                                         {.reason = "bad memory"}, clock_);
  }
  backup::Manifest Stored(const backup::Manifest& backup) {
    return *backup::ReadManifest(posix_, source_.directory, backup.id);
  }
};

TEST_F(VerifyTest, VerifyingADestinationDoesNotClearItsLosses) {
  Send(1);
  const std::string lost = backup::IdOfBackup(2);
  ASSERT_TRUE(TheStore().SaveLedger({.lost = {{lost, "is missing"}}}).ok());
  // A manifest without a local record makes the check read all manifests.
  dir_.Write("far/" + backup::ManifestName(backup::IdOfBackup(3)), "{}");
  const auto verified = VerifyCopies(cluster_, destination_, {.reads_all = true}, Recovery());
  EXPECT_EQ(verified.value().inspection.value().unknown, 1U);
  EXPECT_TRUE(TheStore().ReadLedger().lost.contains(lost));
}

TEST_F(VerifyTest, QuarantineFailsOnlyABackupThatIsNamed) {
  Store(1);
  const backup::Manifest quarantined = Store(2, 2, "odd");
  EXPECT_TRUE(IsOk({}));
  EXPECT_TRUE(IsOk({"latest"}));
  EXPECT_FALSE(IsOk({quarantined.id}));
  Replace(quarantined);
  EXPECT_FALSE(IsOk({}));
}

TEST_F(VerifyTest, LatestFailsIfANewerBackupIsDamaged) {
  const backup::Manifest older = Store(1);
  Truncate(Store(2));
  EXPECT_TRUE(IsOk({older.id}));
  EXPECT_TRUE(progress_.notes.empty());
  EXPECT_FALSE(IsOk({"latest"}));
  EXPECT_FALSE(IsOk({}));
  EXPECT_EQ(progress_.notes.size(), 2U);
}

TEST_F(VerifyTest, ComparesTheFilesOfADirectoryWithTheirManifests) {
  const backup::Manifest good = Store(1);
  const backup::Manifest replaced = Store(2);
  const backup::Manifest quarantined = Store(3, 2, "odd");
  Replace(replaced);
  dir_.Write("backups/notes.txt", "not a snapshot");
  std::map<std::string, bool> results;
  const auto left_out =
      VerifyFiles({.path = source_.directory}, Recovery(),
                  [&](const VerifiedFile& file) { results[file.path.filename()] = file.ok(); });
  ASSERT_TRUE(left_out.ok()) << left_out.status().message();
  EXPECT_EQ(results, (std::map<std::string, bool>{
                         {good.file, true}, {replaced.file, false}, {quarantined.file, false}}));
  ASSERT_EQ(left_out->size(), 1U);
  EXPECT_EQ(*left_out, (LeftOut{{left_out->begin()->first, {"notes.txt"}}}));
}

TEST_F(VerifyTest, DescribesOnlyAWholeFile) {
  const backup::Manifest backup = Store(1);
  const auto point = Open({.source = PathOf(backup), .is_plain_file = true}, Recovery());
  ASSERT_TRUE(point.ok()) << point.status().message();
  const auto status = ReadStatus(*point, Recovery());
  ASSERT_TRUE(status.ok()) << status.status().message();
  EXPECT_EQ(status->stock.revision, testing::kDatabaseRevision);
  EXPECT_EQ(status->window.first_used(), 2);
  EXPECT_EQ(status->window.newest, 4242);
  Truncate(backup);
  EXPECT_EQ(ReadStatus(*point, Recovery()).status().code(), Code::kDataLoss);
}

TEST_F(VerifyTest, ReleasesOnlyAWholeBackupFromQuarantine) {
  EXPECT_EQ(Release(Store(1)).code(), Code::kFailedPrecondition);
  const backup::Manifest damaged = Store(2, 2, "drill 1 failed");
  Replace(damaged);
  EXPECT_EQ(Release(damaged).code(), Code::kDataLoss);
  EXPECT_EQ(Stored(damaged).quarantined, "drill 1 failed");
  const backup::Manifest good = Store(3, 2, "drill 2 failed");
  backup::Manifest other = good;
  other.quarantined = "an earlier reason";
  EXPECT_EQ(Release(other).code(), Code::kAborted);
  other = good;
  other.attestation.verdict = snapshot::Verdict::kMismatch;
  EXPECT_EQ(Release(other).code(), Code::kFailedPrecondition);
  EXPECT_TRUE(Release(good).ok());
  EXPECT_EQ(Stored(good).quarantined, "");
  EXPECT_TRUE(testing::HasParts(Stored(good).notes.back(), {"bad memory", "drill 2 failed"}));
}

}  // namespace
}  // namespace warden::recovery_point
