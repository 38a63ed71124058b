// Tests the summary of a real directory against ListBackups, which reads every manifest.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "exporter/backup/summary_cache.h"
#include "exporter/base/text.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::backup {
namespace {

class CountingFiles final : public PosixFiles {
 public:
  Result<std::string> ReadAll(const Path& path, std::size_t bytes_max) override {
    manifests_read += path.extension() == ".json" ? 1 : 0;
    return PosixFiles::ReadAll(path, bytes_max);
  }
  int manifests_read = 0;
};

class SummaryTest : public ::testing::Test {
 protected:
  SummaryTest() {
    for (std::size_t hour = 0; hour < kManyBackups + 20; ++hour) Add();
  }

  void Write(const Manifest& manifest) const {
    dir_.Write(ManifestName(manifest.id), DumpJson(ToJson(manifest), 2) + "\n");
  }
  void Add() {
    const WallTime created = kNow + std::chrono::hours(all_.size());
    Manifest& manifest = all_.emplace_back(MakeManifest(MakeId(created, 7), snapshot_));
    manifest.created = created;
    dir_.Write(manifest.file, snapshot_);
    Write(manifest);
  }
  static std::string Describe(const Summary& summary) {
    std::string text;
    for (Brief brief : summary.backups) {
      brief.inode = brief.version = 0;
      text += EncodeBriefs({brief});
    }
    for (const Stranger& each : summary.strangers) text += each.name + each.reason;
    return text + summary.newest_good->id + std::to_string(summary.stored_bytes);
  }
  bool IsRight(SummaryCache& cache, Freshness freshness) const {
    PosixFiles files;
    return Describe(**cache.Read(freshness)) ==
           Describe(*Summarize(*ListBackups(files, dir_.path())));
  }

  testing::TempDir dir_;
  CountingFiles files_;
  const std::string snapshot_ = SnapshotFile(1, 64);
  std::vector<Manifest> all_;
  SummaryCache cache_{files_, dir_.path(), Stored::kBackups};
};

TEST_F(SummaryTest, ReadsOnlyManifestsThatHaveChanged) {
  const SummaryPtr first = *cache_.Read(Freshness::kFiles);
  files_.manifests_read = 0;
  EXPECT_EQ(*cache_.Read(Freshness::kFiles), first);
  EXPECT_EQ(files_.manifests_read, 0);
  Add();
  EXPECT_TRUE(IsRight(cache_, Freshness::kNames));
  EXPECT_EQ(files_.manifests_read, 2) << "for its brief, and as the newest backup";
}

TEST_F(SummaryTest, NoticesManualChanges) {
  ASSERT_TRUE(IsRight(cache_, Freshness::kRecent));
  std::filesystem::resize_file(dir_ / all_.back().file, 10);
  EXPECT_TRUE(IsRight(cache_, Freshness::kRecent)) << "the newest backup is cut short";
  std::filesystem::remove(dir_ / all_[3].file);
  std::filesystem::remove(dir_ / ManifestName(all_[4].id));
  dir_.Write("notes.txt", "");
  all_[5].holds.push_back({.by = "manual", .reason = "keep"});
  ASSERT_TRUE(WriteManifest(files_, dir_.path(), all_[5]).ok());
  EXPECT_TRUE(IsRight(cache_, Freshness::kNames));
  std::filesystem::resize_file(dir_ / all_[6].file, 10);
  std::ofstream(dir_ / ManifestName(all_[7].id)) << "{";
  EXPECT_TRUE(IsRight(cache_, Freshness::kFiles));
}

TEST_F(SummaryTest, TheNextProcessReadsTheCacheFileInsteadOfTheManifests) {
  EXPECT_TRUE(cache_.Maintain());
  all_[5].quarantined = "a drill has found damage";
  ASSERT_TRUE(WriteManifest(files_, dir_.path(), all_[5]).ok());
  files_.manifests_read = 0;
  SummaryCache next(files_, dir_.path(), Stored::kBackups);
  EXPECT_TRUE(IsRight(next, Freshness::kNames));
  EXPECT_EQ(files_.manifests_read, 2);
}

TEST_F(SummaryTest, ADamagedFileIsNotUsed) {
  cache_.Maintain();
  std::string bytes = *files_.ReadAll(dir_ / std::string(kSummaryName), 1 << 20);
  bytes[bytes.size() / 2] ^= 1;
  for (const std::string& damaged : {bytes, bytes.substr(0, 1000), std::string("x")}) {
    dir_.Write(std::string(kSummaryName), damaged);
    SummaryCache next(files_, dir_.path(), Stored::kBackups);
    EXPECT_TRUE(IsRight(next, Freshness::kNames));
  }
}

TEST_F(SummaryTest, AManifestIsLoadedOnlyIfItStillDescribesTheListedBackup) {
  const Brief listed = (*ReadSummary(files_, dir_.path()))->backups.back();
  EXPECT_EQ(LoadManifest(files_, dir_.path(), listed)->sha256, all_[0].sha256);
  all_[0].quarantined = "other data";
  Write(all_[0]);
  EXPECT_EQ(LoadManifest(files_, dir_.path(), listed).status().code(), Code::kDataLoss);
}

}  // namespace
}  // namespace warden::backup
