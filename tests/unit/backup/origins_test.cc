// Facts that are kept next to a snapshot file are found again, for that file only.
#include "exporter/backup/origins.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "tests/unit/backup/backups.h"
#include "tests/unit/support/faulty_files.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/temp_dir.h"
#include "tests/unit/support/view_builder.h"

namespace warden::backup {
namespace {

using testing::FileOperation;
using testing::MakeList;

const std::string kDigest(64, 'a');
const std::string kOtherDigest(64, 'b');
const Files::Path kSaved = "/saved/s.db";

class OriginsTest : public ::testing::Test {
 protected:
  OriginsTest() { EXPECT_TRUE(disk_.MakeDirectories("/saved").ok()); }

  static snapshot::Origin OriginAt(WallTime taken) {
    return {.cluster_id = testing::kClusterId,
            .etcd_version = "3.5.19",
            .taken = taken,
            .members = MakeList(3)};
  }
  std::vector<std::string> Kept() {
    std::vector<std::string> names;
    for (const DirectoryEntry& entry : *disk_.List("/saved/.etcd-warden")) {
      names.push_back(entry.name);
    }
    return names;
  }

  testing::MemoryFiles disk_;
};

TEST_F(OriginsTest, AreFoundByTheDigestWhateverTheFileIsCalled) {
  ASSERT_TRUE(KeepOrigin(disk_, kSaved, kDigest, OriginAt(kNow)).ok());
  for (const char* name : {"/saved/s.db", "/saved/renamed.db", "/saved/s.db.gz"}) {
    const auto found = FindOrigin(disk_, name, kDigest);
    ASSERT_TRUE(found.ok()) << found.status().message();
    EXPECT_EQ(found->members, MakeList(3)) << name;
    EXPECT_EQ(found->cluster_id, testing::kClusterId);
    EXPECT_EQ(found->etcd_version, "3.5.19");
    EXPECT_EQ(found->taken, kNow);
  }
  // Another content under the same name, and the same elsewhere.
  EXPECT_TRUE(FindOrigin(disk_, kSaved, kOtherDigest)->members.empty());
  EXPECT_TRUE(FindOrigin(disk_, "/elsewhere/s.db", kDigest)->members.empty());
}

TEST_F(OriginsTest, AddOneHiddenDirectoryToWhatIsThere) {
  ASSERT_TRUE(KeepOrigin(disk_, kSaved, kDigest, OriginAt(kNow)).ok());
  ASSERT_TRUE(KeepOrigin(disk_, kSaved, kDigest, OriginAt(kNow + Seconds(1))).ok());
  EXPECT_EQ(Kept(), std::vector<std::string>{"20261123T101500000Z-" + kDigest + ".json"});
  EXPECT_EQ(disk_.List("/saved")->size(), 1U);
}

TEST_F(OriginsTest, StayBounded) {
  constexpr std::size_t kMore = 3;
  const auto digest_of = [](std::size_t n) {
    std::string digest = std::to_string(n);
    return std::string(64 - digest.size(), '0') + digest;
  };
  for (std::size_t n = 0; n < kOriginsKept + kMore; ++n) {
    const WallTime taken = kNow + Seconds(static_cast<std::int64_t>(n));
    ASSERT_TRUE(KeepOrigin(disk_, kSaved, digest_of(n), OriginAt(taken)).ok());
  }
  EXPECT_EQ(Kept().size(), kOriginsKept);
  EXPECT_TRUE(FindOrigin(disk_, kSaved, digest_of(kMore - 1))->members.empty());
  EXPECT_FALSE(FindOrigin(disk_, kSaved, digest_of(kMore))->members.empty());
}

// A mounted bucket has neither renames nor links, nor can its directories be synced.
TEST_F(OriginsTest, NeedNoMoreThanNewFiles) {
  ASSERT_TRUE(disk_.MakeDirectories("/saved/.etcd-warden").ok());
  testing::FaultyFiles share(disk_);
  share.FailWhere([](FileOperation operation, const Files::Path&) {
    return operation == FileOperation::kRename || operation == FileOperation::kSyncDirectory ||
           operation == FileOperation::kMakeDirectories;  // which fails once it is made
  });
  ASSERT_TRUE(KeepOrigin(share, kSaved, kDigest, OriginAt(kNow)).ok());
  EXPECT_EQ(FindOrigin(share, kSaved, kDigest)->members, MakeList(3));
}

// Another user may own the directory that root saves a snapshot to.
TEST_F(OriginsTest, FollowNoLink) {
  const testing::TempDir dir;
  PosixFiles files;
  const std::string name = "20261123T101500000Z-" + kOtherDigest + ".json";
  ASSERT_TRUE(files.MakeDirectories(dir / "elsewhere").ok());
  ASSERT_TRUE(files.MakeDirectories(dir / "saved").ok());
  dir.Write("elsewhere/" + name, "{}");
  std::filesystem::create_directory_symlink(dir / "elsewhere", dir / "saved/.etcd-warden");
  const Status kept = KeepOrigin(files, dir / "saved/s.db", kDigest, OriginAt(kNow));
  EXPECT_EQ(kept.code(), Code::kFailedPrecondition) << kept.message();
  EXPECT_EQ(files.List(dir / "elsewhere")->size(), 1U);
}

TEST_F(OriginsTest, DeleteOnlyMemberLists) {
  ASSERT_TRUE(disk_.MakeDirectories("/saved/.etcd-warden").ok());
  ASSERT_TRUE(WriteAtomically(disk_, "/saved/.etcd-warden/0.json", "{}").ok());
  for (std::size_t n = 0; n <= kOriginsKept; ++n) {
    const std::string digest = std::string(60, '0') + std::to_string(1000 + n);
    ASSERT_TRUE(KeepOrigin(disk_, kSaved, digest, OriginAt(kNow)).ok());
  }
  EXPECT_TRUE(disk_.Stat("/saved/.etcd-warden/0.json").ok());
}

TEST_F(OriginsTest, SayWhatCannotBeRead) {
  ASSERT_TRUE(KeepOrigin(disk_, kSaved, kDigest, OriginAt(kNow)).ok());
  const Files::Path path = "/saved/.etcd-warden/" + Kept().front();
  const std::string text = *disk_.ReadAll(path, 1 << 20);
  for (const std::string& wrong :
       {std::string(), text.substr(0, text.size() / 2), std::string("{}"), std::string("[]")}) {
    ASSERT_TRUE(WriteAtomically(disk_, path, wrong).ok());
    const auto found = FindOrigin(disk_, kSaved, kDigest);
    EXPECT_FALSE(found.ok()) << wrong;
    EXPECT_NE(found.status().message().find(path.string()), std::string::npos);
  }
}

// A backup that is restored by the name of its file, or by that of a copy.
TEST_F(OriginsTest, OfBackupsStandInTheirManifests) {
  const std::string file = SnapshotFile();
  Manifest manifest = MakeManifest(IdOfBackup(1), file);
  manifest.members = MakeList(3);
  const Files::Path path = "/saved/" + manifest.file;
  ASSERT_TRUE(
      WriteAtomically(disk_, "/saved/" + ManifestName(manifest.id), DumpJson(ToJson(manifest)))
          .ok());
  for (const std::string suffix : {"", ".zst"}) {
    const auto found = FindOrigin(disk_, path.string() + suffix, manifest.sha256);
    ASSERT_TRUE(found.ok()) << found.status().message();
    EXPECT_EQ(found->members, MakeList(3));
    EXPECT_EQ(found->taken, manifest.started);
  }
  EXPECT_TRUE(FindOrigin(disk_, path, kOtherDigest)->members.empty());
}

}  // namespace
}  // namespace warden::backup
