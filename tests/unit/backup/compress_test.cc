#include "exporter/backup/compress.h"

#include <gtest/gtest.h>

#include "exporter/backup/local_forms.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/snapshot/stored_file.h"
#include "tests/unit/backup/fault_worlds.h"

namespace warden::backup {
namespace {

class CompressTest : public ::testing::Test {
 protected:
  Status Compress(Files& files) const {
    return CompressBackup({.files = files}, kDirectory, backup_.id, {});
  }
  Status Delete(Files& files) const {
    return DeleteBackups(files, kDirectory, {backup_.id}, [](const auto&) { return true; }).failure;
  }
  bool IsRestorable(Files& files) const {
    const auto file = snapshot::OpenStoredFile(files, plain_);
    return ReadBackup(files, kDirectory, backup_.id).ok() && file.ok() &&
           CheckSha256(**file, backup_, {}).ok();
  }
  Ids Suffixes(Files& files) const {
    Ids suffixes;
    const auto entries = files.List(kDirectory);
    for (const DirectoryEntry& entry : *entries) {
      if (entry.name.starts_with(backup_.id))
        suffixes.push_back(entry.name.substr(backup_.id.size()));
    }
    std::ranges::sort(suffixes);
    return suffixes;
  }
  void Restart(Files& files, const std::string& when) {
    EXPECT_TRUE(Catalogue::Open(files, kDirectory, log_).ok()) << when;
    EXPECT_TRUE(ListBackups(files, kDirectory)->strangers.empty()) << when;
    EXPECT_FALSE(Has(Suffixes(files), ".db.zst.partial")) << when;
  }

  testing::RecordingLogger log_;
  testing::MemoryFiles disk_;
  const Manifest backup_ = StoreVerified(disk_, kDirectory, 1);
  const Files::Path plain_ = kDirectory / backup_.file;
  const Files::Path compressed_ = kDirectory / (backup_.file + ".zst");
};

TEST_F(CompressTest, ListingsShowTheFormAndTheRealSize) {
  const auto cache = SummaryCache::Of(disk_, kDirectory);
  EXPECT_EQ((*cache->Read(Freshness::kRecent))->stored_bytes, backup_.size_bytes);
  const Files::Path manifest = kDirectory / ManifestName(backup_.id);
  const std::string text = *disk_.ReadAll(manifest, kManifestBytesMax);

  ASSERT_TRUE(Compress(disk_).ok());

  EXPECT_EQ(*disk_.ReadAll(manifest, kManifestBytesMax), text);
  const std::uint64_t bytes = disk_.Stat(compressed_)->size_bytes;
  for (const auto& listing :
       {Summarize(*ListBackups(disk_, kDirectory)), *ReadSummary(disk_, kDirectory)}) {
    EXPECT_EQ(listing->stored_bytes, bytes);
    EXPECT_EQ(listing->backups.at(0).local.form, LocalForm::kCompressed);
  }
}

TEST_F(CompressTest, TheBackupSurvivesEveryFileError) {
  const FaultLoop loop{.prepare = [](Files& files) { StoreVerified(files, kDirectory, 1); },
                       .act = [&](Files& files) { return Compress(files); },
                       .check =
                           [&](Files& files, bool ok, const std::string& when) {
                             EXPECT_TRUE(IsRestorable(files)) << when;
                             Restart(files, when);
                             EXPECT_TRUE(ok || Compress(files).ok()) << when;
                             EXPECT_EQ(Suffixes(files), Ids({".db.zst", ".json"})) << when;
                             EXPECT_TRUE(IsRestorable(files)) << when;
                           }};
  EXPECT_GE(loop.RunAll(), 5);
}

TEST_F(CompressTest, AnInterruptedDeletionLeavesAllOrNothing) {
  const FaultLoop loop{.prepare =
                           [&](Files& files) {
                             StoreVerified(files, kDirectory, 1);
                             ASSERT_TRUE(Compress(files).ok());
                           },
                       .act = [&](Files& files) { return Delete(files); },
                       .check =
                           [&](Files& files, bool ok, const std::string& when) {
                             Restart(files, when);
                             EXPECT_TRUE(Suffixes(files).empty() || (!ok && IsRestorable(files)))
                                 << when;
                           }};
  EXPECT_GE(loop.RunAll(), 3);
}

TEST_F(CompressTest, ReadersFindTheBackupWheneverItIsCompressed) {
  for (int step = 1, left = 0; left <= 0; ++step) {
    testing::MemoryFiles disk;
    StoreVerified(disk, kDirectory, 1);
    testing::FaultyFiles reader(disk);
    left = step;
    reader.FailWhere([&](auto, const auto&) { return --left == 0 && !Compress(disk).ok(); });
    EXPECT_TRUE(ListBackups(reader, kDirectory)->strangers.empty()) << step;
    EXPECT_TRUE(IsRestorable(reader)) << step;
  }
}

TEST_F(CompressTest, AConcurrentDeletionLeavesNothing) {
  testing::FaultyFiles files(disk_);
  files.FailWhere([&](testing::FileOperation operation, const auto&) {
    return operation == testing::FileOperation::kLock && !Delete(disk_).ok();
  });
  EXPECT_EQ(Compress(files).code(), Code::kNotFound);
  EXPECT_EQ(Suffixes(disk_), Ids());
}

TEST_F(CompressTest, KeepsThePlainFileIfItCannotFinish) {
  std::stop_source stop;
  stop.request_stop();
  const Env stopped{.files = disk_, .stop = stop.get_token()};
  EXPECT_EQ(CompressBackup(stopped, kDirectory, backup_.id, {}).code(), Code::kCancelled);

  ASSERT_TRUE(WriteAtomically(disk_, plain_, std::string(backup_.size_bytes, 'x')).ok());
  EXPECT_EQ(Compress(disk_).code(), Code::kDataLoss);

  disk_.SetFreeBytes(disk::kMarginBytes);
  EXPECT_EQ(Compress(disk_).code(), Code::kResourceExhausted);
  EXPECT_EQ(Suffixes(disk_), Ids({".db", ".json"}));
}

// Both files exist after a crash or `zstd -d`, and the compressed one may have rotted since.
TEST_F(CompressTest, ALeftoverCompressedFileIsVerifiedBeforeThePlainOneGoes) {
  const std::string snapshot = *disk_.ReadAll(plain_, 1 << 20);
  ASSERT_TRUE(Compress(disk_).ok());
  const std::string intact = *disk_.ReadAll(compressed_, 1 << 20);
  std::string flipped = intact;
  ++flipped[12];
  for (const std::string& leftover : {intact, flipped, intact.substr(0, 30), std::string()}) {
    ASSERT_TRUE(WriteAtomically(disk_, plain_, snapshot).ok());
    ASSERT_TRUE(WriteAtomically(disk_, compressed_, leftover).ok());
    EXPECT_TRUE(Compress(disk_).ok());
    EXPECT_EQ(Suffixes(disk_), Ids({".db.zst", ".json"}));
    EXPECT_TRUE(IsRestorable(disk_)) << leftover.size();
  }
}

TEST_F(CompressTest, ATruncatedFileIsDamaged) {
  ASSERT_TRUE(Compress(disk_).ok());
  ASSERT_TRUE(
      WriteAtomically(disk_, compressed_, disk_.ReadAll(compressed_, 1 << 20)->substr(0, 30)).ok());
  const auto listing = ListBackups(disk_, kDirectory);
  EXPECT_TRUE(listing->backups.empty());
  EXPECT_TRUE(listing->strangers.at(0).damaged);
}

TEST_F(CompressTest, DeletionKeepsAFileThatAUserCompressed) {
  ASSERT_TRUE(WriteAtomically(disk_, compressed_, "a zstd file without a seek table").ok());
  ASSERT_TRUE(Delete(disk_).ok());
  EXPECT_EQ(Suffixes(disk_), Ids({".db.zst"}));
  EXPECT_FALSE(ListBackups(disk_, kDirectory)->strangers.at(0).damaged);
}

}  // namespace
}  // namespace warden::backup
