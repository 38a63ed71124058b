// A backup whose file or manifest is damaged on this machine, and its copy.
#include <gtest/gtest.h>

#include "exporter/backup/manifest_proof.h"
#include "exporter/offsite/fetch.h"
#include "tests/unit/offsite/copies.h"
#include "tests/unit/support/has_parts.h"

namespace warden::offsite {
namespace {

class RepairTest : public CopiesTest {
 protected:
  void Write(const backup::Manifest& backup, const std::string& content) {
    dir_.Write("backups/" + backup.file, content);
  }
  std::string Damaged(const backup::Manifest& backup) {
    std::string content = *posix_.ReadAll(source_.directory / backup.file, 1 << 24);
    content[content.size() / 2] ^= 1;
    return content;
  }
  backup::Manifest Here(const std::string& id) {
    const auto manifest = backup::ReadManifest(posix_, source_.directory, id);
    EXPECT_TRUE(manifest.ok()) << manifest.status().message();
    return manifest.ok() ? *manifest : backup::Manifest();
  }
};

TEST_F(RepairTest, KeepsTheManifestOfThisMachine) {
  const backup::Manifest backup = Store(1);
  ASSERT_TRUE(Copy().ok());
  const auto change = [](backup::Manifest& manifest) {
    manifest.notes = {"taken before the upgrade"};
    manifest.quarantined = "a drill found damage";
    manifest.holds = {{.by = "manual", .since = {}, .until = {}, .reason = "important"}};
  };
  ASSERT_TRUE(backup::ChangeManifest(posix_, source_.directory, backup.id, change).ok());
  Write(backup, Damaged(backup));
  const auto repaired = Fetch(backup.id);
  ASSERT_TRUE(repaired.ok()) << repaired.status().message();
  const backup::Manifest now = Here(backup.id);
  EXPECT_EQ(now.quarantined, "");
  EXPECT_EQ(now.fetched_from, "") << "the backup was taken here";
  ASSERT_EQ(now.notes.size(), 2U);
  EXPECT_EQ(now.notes[0], "taken before the upgrade");
  EXPECT_NE(now.notes[1].find("a drill found damage"), std::string::npos) << now.notes[1];
  ASSERT_EQ(now.holds.size(), 2U);
  EXPECT_EQ(now.holds[0].reason, "important");
  EXPECT_EQ(now.holds[1].until, clock_.Now() + kFetchedHold);
}

TEST_F(RepairTest, ReplacesAForgedManifest) {
  source_.manifest_key_file = dir_.Write("key", "0123456789abcdef");
  const DigestKeys keys = *DigestKeys::Read(source_.manifest_key_file);
  backup::Manifest backup = Store(1);
  backup::Sign(backup, keys);
  ASSERT_TRUE(backup::WriteManifest(posix_, source_.directory, backup).ok());
  ASSERT_TRUE(Copy().ok());
  const auto forge = [](backup::Manifest& manifest) { manifest.member_name = "another"; };
  ASSERT_TRUE(backup::ChangeManifest(posix_, source_.directory, backup.id, forge).ok());
  const auto repaired = Fetch(backup.id);
  ASSERT_TRUE(repaired.ok()) << repaired.status().message();
  EXPECT_EQ(Here(backup.id).member_name, backup.member_name);
  EXPECT_EQ(*backup::ProveStored(posix_, source_.directory, backup.id, keys),
            backup::ManifestProof::kProven);
}

// The file can still be good, and the manifest can have had a pin.
TEST_F(RepairTest, NeverDeletesTheFileOfALostManifest) {
  const backup::Manifest backup = Store(1);
  ASSERT_TRUE(Copy().ok());
  const std::filesystem::path manifest = source_.directory / backup::ManifestName(backup.id);
  for (const bool is_missing : {false, true}) {
    for (int n = 1;; ++n) {
      const std::string when = "operation " + std::to_string(n);
      dir_.Write("backups/" + backup::ManifestName(backup.id), "{");
      if (is_missing) std::filesystem::remove(manifest);
      // Leftovers of a failed cleanup would add operations, so that no `n` is the last.
      std::filesystem::remove_all(source_.directory / backup::kSpoolName);
      files_.FailNth(n);
      const auto fetched = Fetch(backup.id);
      const bool failed = files_.failed();
      files_.FailNever();
      const auto file = posix_.ReadAll(source_.directory / backup.file, 1 << 24);
      ASSERT_TRUE(file.ok()) << when;
      EXPECT_EQ(testing::Sha256Hex(*file), backup.sha256) << when;
      if (failed) continue;
      ASSERT_TRUE(fetched.ok()) << fetched.status().message();
      const std::vector<backup::Hold> holds = Here(backup.id).holds;
      ASSERT_EQ(holds.size(), 2U);
      EXPECT_FALSE(holds[1].until) << "the pin has no end";
      EXPECT_EQ(holds[1].by, "repair");
      break;
    }
  }
}

TEST_F(RepairTest, ReplacesNoGoodSnapshotByAnother) {
  const backup::Manifest backup = Store(1);
  ASSERT_TRUE(Copy().ok());
  std::filesystem::remove(source_.directory / backup::ManifestName(backup.id));
  const std::string other = *posix_.ReadAll(source_.directory / Store(2).file, 1 << 24);
  Write(backup, other);
  const Status refused = Fetch(backup.id).status();
  EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(refused.cause(), {backup.id}));
  EXPECT_EQ(*posix_.ReadAll(source_.directory / backup.file, 1 << 24), other);
}

// A repair can end between the file and the manifest.
TEST_F(RepairTest, NamesTheWayOutOfQuarantine) {
  const backup::Manifest backup = Store(1);
  ASSERT_TRUE(Copy().ok());
  const auto change = [](backup::Manifest& manifest) { manifest.quarantined = "damage"; };
  ASSERT_TRUE(backup::ChangeManifest(posix_, source_.directory, backup.id, change).ok());
  const Status refused = Fetch(backup.id).status();
  EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
  EXPECT_NE(refused.message().find("`etcd-warden backup release " + backup.id), std::string::npos)
      << refused.message();
}

TEST_F(RepairTest, SaysThatACopyWasReplaced) {
  const backup::Manifest sent = Send(1);
  const std::filesystem::path file = dir_ / "far" / (sent.file + ".zst");
  const std::string whole = *posix_.ReadAll(file, 1 << 24);
  for (const std::string& content : {whole + "x", whole.substr(1)}) {
    dir_.Write("far/" + file.filename().string(), content);
    const Status refused = Fetch(sent.id).status();
    EXPECT_EQ(refused.code(), Code::kDataLoss);
    EXPECT_TRUE(testing::HasParts(refused.message(), {" " + std::to_string(whole.size()) + " "}));
  }
}

}  // namespace
}  // namespace warden::offsite
