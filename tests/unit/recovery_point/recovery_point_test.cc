// Tests the way from a request to an opened state, and the fields in which requests differ.
#include "exporter/recovery_point/recovery_point.h"

#include <gtest/gtest.h>

#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/verify.h"
#include "tests/unit/archive/recorded.h"
#include "tests/unit/recovery_point/backup_directory_fixture.h"
#include "tests/unit/support/has_parts.h"

namespace warden::recovery_point {
namespace {

class OpenTest : public BackupDirectoryFixture {
 protected:
  Result<RecoveryPoint> OpenInCluster(Request request) {
    request.cluster = &cluster_;
    return Open(request, Recovery());
  }
};

TEST_F(OpenTest, FindsABackupByItsIdByLatestAndByItsFile) {
  const backup::Manifest older = Store(1);
  const backup::Manifest newer = Store(2);
  EXPECT_EQ(OpenInCluster({.source = "latest"})->file.path(), PathOf(newer));
  EXPECT_EQ(OpenInCluster({.source = older.id})->file.path(), PathOf(older));
  const auto file = Open({.source = PathOf(older).string()}, Recovery());
  ASSERT_TRUE(file.ok()) << file.status().message();
  EXPECT_EQ(file->location.manifest->id, older.id);
  EXPECT_EQ(file->location.backup_dir, source_.directory);
  EXPECT_FALSE(file->location.is_backup);
}

TEST_F(OpenTest, RefusesRequestsThatCannotBeUsed) {
  const std::string file = PathOf(Store(1)).string();
  EXPECT_EQ(Open({.source = "latest"}, Recovery()).status().code(), Code::kInvalidArgument);
  EXPECT_EQ(OpenInCluster({.source = file, .destination = "far"}).status().code(),
            Code::kInvalidArgument);
  EXPECT_EQ(OpenInCluster({.source = "latest", .is_plain_file = true}).status().code(),
            Code::kNotFound);
  cluster_.backup.reset();
  EXPECT_EQ(OpenInCluster({.source = "latest"}).status().code(), Code::kInvalidArgument);
}

TEST_F(OpenTest, OpensABackupInQuarantineOnlyByItsFile) {
  const backup::Manifest backup = Store(1, 2, "drill 1 failed");
  for (const bool is_for_restore : {false, true}) {
    const Status refused =
        OpenInCluster({.source = backup.id, .is_for_restore = is_for_restore}).status();
    EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
    EXPECT_TRUE(refused.message().ends_with(PathOf(backup).string())) << refused.message();
    EXPECT_EQ(Contains(refused.message(), "backup fetch " + backup.id), is_for_restore);
  }
  EXPECT_TRUE(OpenInCluster({.source = PathOf(backup).string()}).ok());
}

TEST_F(OpenTest, WarnsOfANewerBackupUnlessAPlanDoes) {
  Store(1);
  const backup::Manifest newest = Store(2, 2, "odd");
  ASSERT_TRUE(OpenInCluster({.source = "latest", .is_for_restore = true}).ok());
  EXPECT_TRUE(progress_.notes.empty());
  ASSERT_TRUE(OpenInCluster({.source = "latest"}).ok());
  ASSERT_EQ(progress_.notes.size(), 1U);
  EXPECT_TRUE(testing::HasParts(progress_.notes[0], {"warning:", newest.id, "odd"}));
}

TEST_F(OpenTest, NotesAnUnreadableManifestOfAFileAlsoForKeys) {
  const backup::Manifest backup = Store(1);
  dir_.Write("backups/" + backup::ManifestName(backup.id), "{");
  ASSERT_TRUE(Open({.source = PathOf(backup).string(), .opens_keys = true}, Recovery()).ok());
  ASSERT_EQ(progress_.notes.size(), 1U);
  EXPECT_TRUE(testing::HasParts(
      progress_.notes.front(),
      {backup::ReadManifest(posix_, source_.directory, backup.id).error().cause()}));
}

TEST_F(OpenTest, FetchesALostBackupFromTheDestination) {
  const backup::Manifest sent = Send(1);
  EXPECT_EQ(OpenInCluster({.source = "latest"})->location.manifest->id, sent.id);
  EXPECT_EQ(*FindLatestCopy(posix_, source_.directory, "far", clock_.Now()), sent.id);
  const auto point = OpenInCluster({.source = "latest", .destination = "far"});
  ASSERT_TRUE(point.ok()) << point.status().message();
  EXPECT_EQ(testing::Sha256Hex(*posix_.ReadAll(point->file.path(), 1 << 20)), sent.sha256);
}

TEST_F(OpenTest, ReadsKeysAtTheTargetRevision) {
  Store(1);
  const auto value_at = [&](const RecoveryTarget& target) -> Result<std::optional<std::string>> {
    WARDEN_ASSIGN_OR_RETURN(
        const RecoveryPoint point,
        OpenInCluster({.source = "latest", .target = target, .opens_keys = true}));
    WARDEN_ASSIGN_OR_RETURN(const std::int64_t revision, point.FindRevision(Recovery()));
    return point.snapshot->ValueAt("/a/x", revision);
  };
  EXPECT_EQ(*value_at({}), "four");
  EXPECT_EQ(*value_at({.revision = 3}), "two");
  EXPECT_EQ(*value_at({.revision = 1}), std::nullopt);
  EXPECT_EQ(value_at({.revision = testing::kDatabaseRevision + 1}).status().code(),
            Code::kFailedPrecondition);
}

TEST_F(OpenTest, NeedsTheBackupDirectoryOnlyForATime) {
  auto point =
      OpenInCluster({.source = PathOf(Store(1)), .target = {.revision = 3}, .opens_keys = true});
  const Status unknown(Code::kInvalidArgument, "bad configuration");
  EXPECT_EQ(*point->FindRevision(Recovery(), unknown), 3);
  point->target = {.time = "2026-11-23T10:00:00Z"};
  EXPECT_EQ(point->FindRevision(Recovery(), unknown).status().message(), unknown.message());
}

class OpenArchiveTest : public OpenTest {
 protected:
  OpenArchiveTest() {
    history_.Play(20);
    base_ = writer_.AddBackup(history_, backup::kNow);
    history_.Play(20);
    writer_.Record(history_, *base_.revision - 1, 1);
    cluster_.backup->archive.emplace();
    clock_.Advance(Seconds(3'600));
  }

  archive::ArchiveWriter writer_{posix_, source_.directory};
  testing::History history_{1};
  backup::Manifest base_;
};

TEST_F(OpenArchiveTest, ReadingLatestLeavesNothingBehind) {
  // While it reads, a command notes the size of its scratch files there.
  const Files::Path spool = source_.directory / backup::kSpoolName;
  ASSERT_TRUE(posix_.MakeDirectories(spool).ok());
  const auto before = NamesIn(source_.directory);
  {
    const auto point = OpenInCluster({.source = "latest"});
    ASSERT_TRUE(point.ok()) << point.status().message();
    EXPECT_EQ(ReadStatus(*point, Recovery())->stock.revision, history_.last());
    EXPECT_EQ(NamesIn(source_.directory), before);
  }
  EXPECT_TRUE(NamesIn(spool).empty());
}

TEST_F(OpenArchiveTest, ARestoreMakesOneBackupOfItsTarget) {
  const Request request{
      .source = "latest", .target = {.revision = history_.last() - 1}, .is_for_restore = true};
  const auto point = OpenInCluster(request);
  ASSERT_TRUE(point.ok()) << point.status().message();
  EXPECT_EQ(point->location.manifest->revision, history_.last() - 1);
  EXPECT_FALSE(point->target.given());
  EXPECT_EQ(OpenInCluster(request)->location.manifest->id, point->location.manifest->id);
}

TEST_F(OpenArchiveTest, ARestoreReusesTheVerificationOnlyOfAnUnchangedAssembledFile) {
  const auto point = OpenInCluster({.source = "latest", .is_for_restore = true});
  ASSERT_TRUE(point.ok()) << point.status().message();
  const snapshot::Verification& known = *point->location.verified;
  const auto fresh = snapshot::VerifyFile(posix_, point->file.path(), {});
  ASSERT_TRUE(fresh.ok() && fresh->ok());
  EXPECT_EQ(known.state, fresh->state);
  EXPECT_EQ(known.sha256, fresh->sha256);
  EXPECT_EQ(known.database_sha256, fresh->database_sha256);
  EXPECT_EQ(known.size_bytes, fresh->size_bytes);
  EXPECT_EQ(known.database_bytes, fresh->database_bytes);
  writer_.Damage(point->file.path());
  EXPECT_FALSE(snapshot::VerifyFile(posix_, point->file.path(), {.known = &known})->ok());
}

TEST_F(OpenArchiveTest, ARestoreRefusesADamagedBaseOrSegment) {
  const Request request{
      .source = "latest", .target = {.revision = history_.last()}, .is_for_restore = true};
  Configure(false);
  writer_.Damage(PathOf(base_));
  EXPECT_EQ(OpenInCluster(request).status().code(), Code::kDataLoss);
  writer_.Damage(PathOf(base_));  // flips the bit back
  EXPECT_TRUE(OpenInCluster(request).ok());
  for (const std::string& name : NamesIn(source_.directory / "archive")) {
    if (name.ends_with(".seg.zst")) writer_.Damage(source_.directory / "archive" / name);
  }
  EXPECT_EQ(OpenInCluster(request).status().code(), Code::kDataLoss);
}

TEST_F(OpenArchiveTest, ABackupIdOpensExactlyThatBackupAndWarnsOfNewerData) {
  const auto named = OpenInCluster({.source = base_.id, .is_for_restore = true});
  ASSERT_TRUE(named.ok()) << named.status().message();
  EXPECT_EQ(named->file.path(), PathOf(base_));
  EXPECT_TRUE(archive::HasRisk(named->location.remarks, "archive"));
  const auto for_keys = OpenInCluster({.source = "latest", .prefers_backup = true});
  EXPECT_EQ(for_keys->file.path(), PathOf(base_));
  EXPECT_FALSE(for_keys->location.newer_values.empty());
}

}  // namespace
}  // namespace warden::recovery_point
