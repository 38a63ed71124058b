#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "exporter/base/record_store.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/host_files/protection.h"
#include "exporter/host_files/seal.h"
#include "exporter/host_files/store.h"
#include "exporter/offsite/files_collection.h"
#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::host_files {
namespace {

using offsite::FileVersion;
using offsite::FileVersions;
using std::chrono::days;
using std::chrono::hours;

TEST(FileRetention, PruningNeverChangesTheVersionOfARecoveryPoint) {
  for (unsigned seed = 0; seed < 10; ++seed) {
    std::mt19937 random(seed);
    FileVersions all;
    FileVersions kept;
    std::vector<backup::Brief> backups;
    WallTime now = testing::FakeClock().Now();
    for (int step = 0; step < 120; ++step) {
      now += hours(1 + random() % 70);
      if (random() % 2 == 0) {
        all.versions.push_back({.id = std::to_string(step),
                                .host = random() % 2 == 0 ? "a" : "b",
                                .since = now - Seconds(20),
                                .stored = now});
        kept.versions.push_back(all.versions.back());
      } else {
        backups.push_back({.id = "", .started = now, .created = now});
        std::ranges::shuffle(backups, random);
        if (backups.size() > 5) backups.pop_back();
      }
      for (const FileVersion& expired : kept.FindExpired(backups, days(1), now))
        std::erase_if(kept.versions, [&](const auto& each) { return each.id == expired.id; });
      for (const std::string& host : all.Hosts()) {
        for (const backup::Brief& backup : backups) {
          for (const WallTime point : {backup.created, backup.created + hours(54), now})
            ASSERT_EQ(kept.At(host, point)->id, all.At(host, point)->id) << "seed " << seed;
        }
      }
    }
    EXPECT_LT(kept.versions.size(), all.versions.size() / 2);
  }
}

class FileStoreTest : public ::testing::Test {
 protected:
  FileStoreTest() {
    cluster_.name = "prod";
    config::BackupConfig& backup = cluster_.backup.emplace();
    backup.directory = dir_ / "a";
    backup.retention.emplace();
    backup.files = {.sealed_directory = dir_.path()};
    config::DestinationConfig& far = backup.destinations.emplace_back();
    far.name = "far";
    far.remote = dir_ / "far";
    far.retention.emplace();
  }

  bool Store(const std::string& host, const std::string& content) {
    cluster_.backup->directory = dir_ / host;
    Sha256 digest;
    digest.Add(content);
    dir_.Write("prod.tar.age", content);
    const SealReport report{.version = {.host = host,
                                        .since = clock_.Now(),
                                        .size_bytes = content.size(),
                                        .sha256 = FormatHex(digest.Digest()),
                                        .has_api_server = true,
                                        .stamps = {content}},
                            .checked = clock_.Now(),
                            .overdue = clock_.Now() + hours(1)};
    EXPECT_TRUE(SaveRecord(env_.files, SealReportPath(cluster_), report).ok());
    return *StoreSealed(cluster_, env_);
  }

  // Without a listing, the credentials are write-only.
  void Copy(const std::optional<offsite::SizesByName>& listing = offsite::SizesByName()) {
    auto round = offsite::Round::Begin(offsite::CopySourceOf(cluster_),
                                       cluster_.backup->destinations.front(), {env_, instruments_},
                                       {.at = SteadyTime::max(), .stop = {}});
    round->listing = listing;
    round->copies = copies_;
    EXPECT_EQ(offsite::ConvergeFiles(*round, true).message(), "");
  }

  std::string Contents(const char* place) const {
    const Files::Path folder = dir_ / place / "files";
    std::vector<std::string> contents;
    for (const std::string& stem : *ListIds(env_.files, folder, ".age"))
      contents.push_back(*env_.files.ReadAll(folder / (stem + ".age"), 100));
    return Join(contents, " ");
  }

  Severity Protection() const {
    return WorstOf(CheckProtection(cluster_, env_.files, clock_.Now()));
  }

  testing::TempDir dir_;
  testing::FakeClock clock_;
  Env env_{.clock = clock_};
  metrics::Instruments instruments_;
  config::ClusterConfig cluster_;
  std::map<std::string, backup::Brief> copies_;
};

TEST_F(FileStoreTest, PrunesOnlyItsOwnVersionsThatNoCopyNeeds) {
  for (const std::string content : {"b1", "b2", "a1", "a2", "a3"}) {
    Store(content.substr(0, 1), content);
    if (content == "a2") copies_["x"].created = clock_.Now() + days(1);
    clock_.Advance(days(3650));
    if (content == "b2" || content == "a3") Copy();
  }
  ASSERT_TRUE(MaintainVersions(cluster_, env_).ok());
  EXPECT_EQ(Contents("a"), "a3");
  const std::string unreadable = backup::ManifestName(backup::MakeId(clock_.Now(), 1));
  Copy(offsite::SizesByName{{unreadable, 1}});
  EXPECT_EQ(Contents("far"), "b1 b2 a1 a2 a3");
  Copy();
  EXPECT_EQ(Contents("far"), "b1 b2 a2 a3");
}

TEST_F(FileStoreTest, IsProtectedOnlyWhileCopiedAndWatched) {
  clock_.Advance(days(3650));  // rclone's deadlines are compared with the real uptime
  Store("a", "one");
  EXPECT_EQ(Protection(), Severity::kWarning);
  Copy(std::nullopt);
  EXPECT_EQ(Protection(), Severity::kOk);
  clock_.Advance(hours(2));
  EXPECT_EQ(Protection(), Severity::kWarning);

  // With write-only credentials, no object is written twice.
  std::filesystem::remove_all(dir_ / "far/files");
  Store("a", "two");
  Copy(std::nullopt);
  EXPECT_EQ(Contents("far"), "two");
}

TEST_F(FileStoreTest, ReplacesADamagedCurrentVersion) {
  Store("a", "one");
  EXPECT_FALSE(Store("a", "one"));
  const auto stored = FileVersions::Read(env_.files, FolderOf(cluster_), {});
  dir_.Write("a/files/" + stored->versions.front().ArchiveName(), "bad");
  Store("a", "one");
  EXPECT_EQ(Contents("a"), "bad one");
}

TEST_F(FileStoreTest, LimitsTheVersionsOfABusyFile) {
  int stored = 0;
  for (int i = 0; i < 30; ++i) stored += Store("a", std::to_string(i)) ? 1 : 0;
  EXPECT_EQ(stored, 24);
  clock_.Advance(hours(1) + Seconds(1));
  EXPECT_TRUE(Store("a", "29"));
}

}  // namespace
}  // namespace warden::host_files
