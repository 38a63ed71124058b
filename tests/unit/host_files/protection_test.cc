#include "exporter/host_files/protection.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <random>
#include <set>

#include "exporter/base/record_store.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/host_files/seal.h"
#include "exporter/host_files/store.h"
#include "exporter/offsite/files_collection.h"
#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::host_files {
namespace {

using std::chrono::minutes;

constexpr const char* kCorePod = "/etc/kubernetes/manifests/kube-apiserver.yaml";
constexpr const char* kOtherPod = "/etc/kubernetes/manifests/haproxy.yaml";

// Simulates `files seal` on a node, and runs the daemon's steps once a minute.
class ProtectionTest : public ::testing::Test {
 protected:
  ProtectionTest() {
    clock_.Advance(
        std::chrono::days(3650));  // rclone's deadlines are compared with the real uptime
    cluster_.name = "prod";
    config::BackupConfig& backup = cluster_.backup.emplace();
    backup.directory = dir_ / "backups";
    backup.retention.emplace();
    backup.files = {.sealed_directory = dir_.path()};
    config::DestinationConfig& far = backup.destinations.emplace_back();
    far.name = "far";
    far.remote = dir_ / "far";
  }

  void Seal() {
    std::vector<std::string> stamps(manifests_.begin(), manifests_.end());
    stamps.push_back(std::to_string(certificate_));
    const std::string archive = Join(stamps, " ");
    Sha256 digest;
    digest.Add(archive);
    dir_.Write("prod.tar.age", archive);
    SealReport report{.version = {.host = "cp",
                                  .since = clock_.Now(),
                                  .size_bytes = archive.size(),
                                  .sha256 = FormatHex(digest.Digest()),
                                  .has_api_server = manifests_.contains(kCorePod),
                                  .stamps = stamps,
                                  .omitted = omitted_},
                      .checked = clock_.Now(),
                      .overdue = clock_.Now() + minutes(2),
                      .manifests_changed = moved_};
    report.version.manifests.emplace(manifests_.begin(), manifests_.end());
    if (!report.version.has_api_server) report.version.missing_manifests = {kCorePod};
    ASSERT_TRUE(SaveRecord(env_.files, SealReportPath(cluster_), report).ok());
  }

  void Upload() {
    auto round = offsite::Round::Begin(offsite::CopySourceOf(cluster_),
                                       cluster_.backup->destinations.front(), {env_, instruments_},
                                       {.at = SteadyTime::max(), .stop = {}});
    round->listing.reset();
    ASSERT_EQ(offsite::ConvergeFiles(*round, true).message(), "");
  }

  // Returns the worst severity, including that between sealing and storing.
  Severity Run(int count) {
    Severity worst = Severity::kOk;
    for (int i = 0; i < count; ++i) {
      clock_.Advance(minutes(1));
      if (seals_) Seal();
      worst = std::max(worst, Check().severity);
      if (stores_ && *StoreSealed(cluster_, env_) && uploads_) Upload();
      EXPECT_EQ(RecordProtection(cluster_, env_).message(), "");
    }
    return worst;
  }

  void Move(const char* manifest) {
    if (manifests_.erase(manifest) == 0) manifests_.insert(manifest);
    moved_ = clock_.Now();
  }

  Finding Check() const { return CheckProtection(cluster_, env_.files, clock_.Now()).at(0); }
  offsite::FileVersions Stored() const {
    return *offsite::FileVersions::Read(env_.files, FolderOf(cluster_), {});
  }

  void ExpectWarningAfterGrace() {
    EXPECT_EQ(Run(9), Severity::kOk);
    Run(4);
    EXPECT_EQ(Check().severity, Severity::kWarning);
    EXPECT_FALSE(Check().advice.empty());
  }

  testing::TempDir dir_;
  testing::FakeClock clock_;
  Env env_{.clock = clock_};
  metrics::Instruments instruments_;
  config::ClusterConfig cluster_;
  std::set<std::string> manifests_ = {kCorePod, kOtherPod};
  std::vector<std::string> omitted_;
  WallTime moved_;
  int certificate_ = 0;
  bool seals_ = true;
  bool stores_ = true;
  bool uploads_ = true;
};

TEST_F(ProtectionTest, AServiceThatNeverStartsIsFirstUncheckedAndThenAWarning) {
  EXPECT_EQ(Check().severity, Severity::kNotChecked);
  seals_ = false;
  EXPECT_EQ(Run(10), Severity::kNotChecked);
  EXPECT_EQ(Run(2), Severity::kWarning);
}

TEST_F(ProtectionTest, StoppedSealingIsReportedWithItsLastRun) {
  Run(1);
  const WallTime last_run = clock_.Now();
  seals_ = false;
  std::filesystem::remove(SealReportPath(cluster_));  // as systemd does, and a reboot
  ExpectWarningAfterGrace();
  EXPECT_EQ(Check().since, last_run);
  seals_ = true;
  EXPECT_EQ(Run(1), Severity::kOk);
}

TEST_F(ProtectionTest, FurtherChangesDoNotExtendTheGracePeriod) {
  Run(1);
  uploads_ = false;
  for (int minute = 1; minute < 14; ++minute) {
    ++certificate_;
    EXPECT_EQ(Run(1), minute <= 10 ? Severity::kOk : Severity::kWarning) << minute;
  }
}

TEST_F(ProtectionTest, AChangeThatIsNotStoredIsReported) {
  Run(1);
  stores_ = false;
  ++certificate_;
  ExpectWarningAfterGrace();
}

TEST_F(ProtectionTest, AnOmissionIsReportedAndRecorded) {
  Run(1);
  omitted_ = {"/etc/haproxy is not mounted"};
  ExpectWarningAfterGrace();
  EXPECT_FALSE(Stored().versions.back().IsComplete());
  omitted_.clear();
  Run(1);
  EXPECT_EQ(Check().severity, Severity::kOk);
  EXPECT_TRUE(Stored().versions.back().IsComplete());
}

TEST_F(ProtectionTest, ALostCopyGetsNoGracePeriod) {
  Run(1);
  cluster_.backup->destinations.front().remote = dir_ / "empty";
  EXPECT_EQ(Check().severity, Severity::kWarning);
  cluster_.backup->destinations.clear();
  EXPECT_EQ(Check().severity, Severity::kOk);
}

TEST_F(ProtectionTest, OnlyOtherPodsCanBeRemovedForGood) {
  Run(1);
  Move(kOtherPod);
  EXPECT_EQ(Run(75), Severity::kOk);
  EXPECT_TRUE(Stored().versions.back().IsComplete());
  EXPECT_FALSE(Stored().versions.back().HasManifest(kOtherPod));
  Move(kCorePod);
  Run(59);
  ExpectWarningAfterGrace();
}

TEST_F(ProtectionTest, RetentionKeepsVersionsThatSupplyMissingManifests) {
  uploads_ = false;
  cluster_.backup->destinations.clear();
  Run(1);
  std::mt19937 random(1);
  for (int step = 0; step < 20; ++step) {
    Move(random() % 2 == 0 ? kCorePod : kOtherPod);
    certificate_ += static_cast<int>(random() % 2);
    ASSERT_EQ(Run(2), Severity::kOk) << Check().found;

    offsite::FileVersions kept = Stored();
    for (const auto& expired : kept.FindExpired({}, {}, clock_.Now() + std::chrono::days(30)))
      std::erase_if(kept.versions, [&](const auto& each) { return each.id == expired.id; });
    const offsite::FileVersion newest = kept.versions.back();
    EXPECT_EQ(newest.IsComplete(), newest.manifests->size() == 2);
    std::set<std::string> found(newest.manifests->begin(), newest.manifests->end());
    for (const auto& donor : kept.FindDonors(newest))
      found.insert(donor.manifests->begin(), donor.manifests->end());
    EXPECT_EQ(found.size(), 2U) << step;
  }
}

TEST(FileVersions, AnOlderRecordWithoutItsApiServerIsIncomplete) {
  const offsite::FileVersions stored{
      .versions = {{.id = "1", .host = "cp", .has_api_server = true},
                   {.id = "2", .host = "cp", .stored = WallTime(Seconds(1))},
                   {.id = "3", .host = "etcd"}}};
  const offsite::FileVersion moved = stored.OfHost("cp").back();
  EXPECT_FALSE(moved.IsComplete());
  EXPECT_EQ(stored.FindDonors(moved).at(0).id, "1");
  EXPECT_TRUE(stored.OfHost("etcd").back().IsComplete());
}

}  // namespace
}  // namespace warden::host_files
