#include "exporter/doctor/backups.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <string>

#include "exporter/backup/jobs.h"
#include "exporter/doctor/destinations.h"
#include "exporter/offsite/rclone_errors.h"
#include "exporter/offsite/store.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/offsite/put_only_store.h"
#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/faulty_files.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/recording_logger.h"
#include "tests/unit/support/temp_dir.h"
#include "tests/unit/support/transcript.h"

namespace warden::doctor {
namespace {

using backup::kNow;

class BackupCheck : public ::testing::Test {
 protected:
  BackupCheck() {
    cluster_.backup.emplace();
    cluster_.backup->directory = "/backups/prod";
    EXPECT_TRUE(disk_.MakeDirectories("/backups/prod").ok());
  }
  Findings Check(Seconds after, std::uint64_t database_bytes = 0) {
    const testing::FakeClock clock(kNow + after);
    testing::RecordingLogger log;
    collector::CertificateFiles certificates{config::TlsConfig()};
    const health::Sources sources{.config = cluster_,
                                  .files = files_,
                                  .clock = clock,
                                  .log = log,
                                  .certificates = certificates};
    return CheckCatalogue(sources, health::GatherBackups(sources, health::ReadDisk(sources)),
                          database_bytes);
  }
  // "severity subject" of each.
  std::string Verdicts(std::uint64_t database_bytes = 0) {
    std::string text;
    for (const Finding& check : Check(Seconds(0), database_bytes)) {
      text += std::string(SeverityName(check.severity)) + " " + check.subject + "; ";
    }
    return text;
  }
  void Publish(int n) {
    const std::string file = backup::SnapshotFile();
    const std::string id = backup::IdOfBackup(n);
    const Files::Path& directory = cluster_.backup->directory;
    ASSERT_TRUE(WriteAtomically(disk_, directory / backup::SnapshotName(id), file).ok());
    ASSERT_TRUE(backup::WriteManifest(disk_, directory, backup::MakeManifest(id, file)).ok());
  }
  // A run an hour from now that took no backup, since another warden does.
  void Skip() {
    const backup::Job job{.id = backup::IdOfBackup(2),
                          .cluster = "prod",
                          .state = backup::JobState::kSkipped,
                          .trigger = {.kind = backup::TriggerKind::kSchedule,
                                      .tick = FormatTime(kNow + Seconds(3600))},
                          .created = kNow,
                          .finished = kNow + Seconds(3600)};
    const auto jobs = backup::JobStore::Open(disk_, cluster_.backup->directory / backup::kJobsName);
    ASSERT_TRUE(jobs->Save(job).ok());
  }

  config::ClusterConfig cluster_{.name = "prod"};
  testing::MemoryFiles disk_;
  testing::FaultyFiles files_{disk_, Code::kPermissionDenied};
};

TEST_F(BackupCheck, IsContentWithAGoodBackup) {
  Publish(1);
  EXPECT_EQ(Verdicts(), "ok backup directory; ok backups; ");
  cluster_.backup->objective = Seconds(1);
  const Findings checks = Check(Seconds(3600));
  EXPECT_EQ(checks.back().severity, Severity::kError);
  EXPECT_TRUE(testing::HasParts(checks.back().advice.Format(), {"EtcdBackupTooOld"}));
}

TEST_F(BackupCheck, SaysThatAnotherWardenHasTheNewest) {
  Skip();
  const Finding check = Check(Seconds(3600)).back();
  EXPECT_EQ(check.severity, Severity::kNote);
  testing::Transcribe(check.found);
  Publish(1);
  EXPECT_EQ(Check(Seconds(3600)).back().severity, Severity::kOk);
}

TEST_F(BackupCheck, LeavesNothingInTheDirectory) {
  EXPECT_EQ(Verdicts(), "ok backup directory; warning backups; ");
  EXPECT_TRUE(disk_.List("/backups/prod")->empty());
  cluster_.backup->directory = "/backups/new/deeper";
  EXPECT_EQ(Verdicts(), "ok backup directory; warning backups; ");
  EXPECT_EQ(disk_.List("/backups")->size(), 1U) << "and makes none";
}

TEST_F(BackupCheck, NoticesADirectoryThatCannotBeWritten) {
  files_.FailWhere([](testing::FileOperation operation, const Files::Path& /*path*/) {
    return operation == testing::FileOperation::kCreate;
  });
  EXPECT_EQ(Verdicts(), "error backup directory; warning backups; ");
}

TEST_F(BackupCheck, WantsRoomForMoreThanOneBackupAboveTheFloor) {
  constexpr std::uint64_t kGigabyte = 1'000'000'000;
  const std::string warning = "ok backup directory; warning room for backups; warning backups; ";
  disk_.SetFreeBytes(10 * kGigabyte);
  EXPECT_EQ(Verdicts(2 * kGigabyte), "ok backup directory; ok room for backups; warning backups; ");
  EXPECT_EQ(Verdicts(3 * kGigabyte), warning);
  EXPECT_EQ(Verdicts(11 * kGigabyte),
            "ok backup directory; error room for backups; warning backups; ");
  cluster_.backup->disk.min_free = {.percent = 15};
  EXPECT_EQ(Verdicts(1), warning);
}

TEST_F(BackupCheck, WarnsOfRetentionThatWillNotFitAndShowsTheSettingsForThisHost) {
  disk_.SetFreeBytes(3'400'000'000);
  cluster_.backup->retention = {.rules = {{.keep_last = 24, .daily = 7, .weekly = 4}}};
  const auto check = [&](std::size_t index) { return Check(Seconds(0), 140'000'000).at(index); };
  EXPECT_EQ(check(2).severity, Severity::kWarning);
  EXPECT_TRUE(testing::HasParts(check(2).found, {"4.8 GB", "73 GB"}));
  EXPECT_TRUE(testing::HasParts(check(3).advice.Format(), {"min_free: etcd,"}));
  ASSERT_TRUE(disk_.MakeDirectories("/var/lib/kubelet").ok());
  EXPECT_TRUE(testing::HasParts(check(3).advice.Format(), {"min_free: [etcd, 15%],"}));

  cluster_.backup->disk.compress = true;
  EXPECT_EQ(check(2).severity, Severity::kNote) << "it fits today, but not at the quota";
}

TEST_F(BackupCheck, PointsOutAFloorThatConflictsWithTheKubelet) {
  const auto check = [&](int percent) {
    cluster_.backup->disk.min_free = {.etcd_reserve = true, .percent = percent};
    const Findings checks = Check(Seconds(0), 1);
    const auto found = std::ranges::find(checks, "disk floor", &Finding::subject);
    return found == checks.end() ? Finding() : *found;
  };
  EXPECT_EQ(check(17).severity, Severity::kWarning) << "also in a pod, which sees no kubelet";
  EXPECT_TRUE(testing::HasParts(check(17).advice.Format(), {"[etcd, 15%]"}));
  EXPECT_EQ(check(15).severity, Severity::kOk);
  EXPECT_EQ(check(30).severity, Severity::kOk);

  ASSERT_TRUE(disk_.MakeDirectories("/var/lib/kubelet").ok());
  const auto configure = [&](std::string_view text) {
    ASSERT_TRUE(WriteAtomically(disk_, "/var/lib/kubelet/config.yaml", text).ok());
  };
  configure("imageGCHighThresholdPercent: 70");
  EXPECT_EQ(check(17).severity, Severity::kOk);
  configure("evictionHard: {nodefs.available: 20%}");
  EXPECT_TRUE(testing::HasParts(check(17).advice.Format(), {"[etcd, 20%]"}));
  EXPECT_EQ(check(20).severity, Severity::kOk);
  configure("evictionHard: {");
  EXPECT_EQ(check(15).severity, Severity::kNotChecked);
}

TEST_F(BackupCheck, PointsOutTheFloorOfADedicatedDiskOnZfs) {
  cluster_.backup->disk.min_free = {.percent = 1};
  ASSERT_TRUE(disk_.MakeDirectories("/proc/self").ok());
  for (const std::string type : {"ext4", "zfs"}) {
    const std::string table = "2 1 0:9 / /backups rw - " + type + " pool rw\n";
    ASSERT_TRUE(WriteAtomically(disk_, "/proc/self/mountinfo", table).ok());
    EXPECT_EQ(Verdicts(1).find("warning disk floor") != std::string::npos, type == "zfs");
  }
}

TEST(BackupPolicy, NamesWhatIsMissing) {
  config::ClusterConfig cluster{.name = "prod"};
  EXPECT_TRUE(
      testing::HasParts(CheckBackupPolicy(cluster, true).front().advice.Format(), {"`backup`"}));
  cluster.backup.emplace();
  EXPECT_EQ(CheckBackupPolicy(cluster, true).size(), 4U);
  EXPECT_EQ(WorstOf(CheckBackupPolicy(cluster, true)), Severity::kNote);
  EXPECT_EQ(WorstOf(CheckBackupPolicy(cluster, false)), Severity::kWarning) << "nobody takes any";
  cluster.backup->schedules.emplace_back();
  cluster.backup->retention.emplace();
  cluster.backup->destinations.emplace_back();
  cluster.backup->drill.emplace();
  EXPECT_TRUE(CheckBackupPolicy(cluster, false).empty());
}

TEST(BackupPolicy, OnlyARecentManualBackupShowsThatACronJobRuns) {
  const auto has_job = [](backup::TriggerKind trigger, Seconds age) {
    backup::Listing listing;
    listing.backups = {backup::MakeManifest(backup::IdOfBackup(1), backup::SnapshotFile())};
    listing.backups.front().trigger.kind = trigger;
    backup::Subject catalog;
    catalog.listing = backup::Summarize(listing);
    catalog.objective = Seconds(3600);
    catalog.now = listing.backups.front().created + age;
    return HasRecentManualBackup(catalog);
  };
  EXPECT_TRUE(has_job(backup::TriggerKind::kManual, Seconds(3000)));
  EXPECT_FALSE(has_job(backup::TriggerKind::kManual, Seconds(4000)));
  EXPECT_FALSE(has_job(backup::TriggerKind::kSchedule, Seconds(60))) << "it was removed since";
  EXPECT_FALSE(HasRecentManualBackup({}));
}

class DestinationCheck : public ::testing::Test {
 protected:
  DestinationCheck() { cluster_.backup.emplace(); }
  Finding CheckOne(const config::DestinationConfig& destination) {
    cluster_.backup->destinations = {destination};
    return CheckDestinations(cluster_, options_, {.files = files_}).front();
  }

  config::ClusterConfig cluster_{.name = "prod"};
  PosixFiles files_;
  DestinationCheckOptions options_{.timeout = Seconds(60)};
  const testing::TempDir dir_;
};

TEST_F(DestinationCheck, WritesReadsAndRemoves) {
  const std::string there = (dir_ / "copies").string();
  std::filesystem::create_directory(there);
  const Finding good = CheckOne({.name = "nas", .remote = there});
  EXPECT_EQ(good.severity, Severity::kOk) << good.found;
  EXPECT_TRUE(std::filesystem::is_empty(there));
}

TEST_F(DestinationCheck, MakesNoDirectoryWhereADiskMayHaveToBeMounted) {
  const std::string there = (dir_ / "mnt").string();
  const Finding absent = CheckOne({.name = "nas", .remote = there});
  EXPECT_EQ(absent.severity, Severity::kWarning) << absent.found;
  EXPECT_FALSE(std::filesystem::exists(there));
}

TEST_F(DestinationCheck, SeesThatADiskIsNotMounted) {
  cluster_.backup->directory = dir_ / "backups";
  backup::Manifest copy = backup::MakeManifest(backup::IdOfBackup(1), backup::SnapshotFile());
  copy.stored = {.file = copy.file, .compression = "none", .encryption = "none"};
  ASSERT_TRUE(offsite::DestinationStore(files_, dir_ / "backups", "nas").Record(copy).ok());
  const std::string there = (dir_ / "mnt").string();
  std::filesystem::create_directory(there);
  const Finding check = CheckOne({.name = "nas", .remote = there});
  EXPECT_EQ(check.severity, Severity::kError);
  EXPECT_TRUE(testing::HasParts(check.found, {" 1 "}));
}

TEST_F(DestinationCheck, SaysWhyACopyWouldFail) {
  const Finding unknown = CheckOne({.name = "s3", .remote = "nowhere:bucket"});
  EXPECT_EQ(unknown.severity, Severity::kError);
  EXPECT_TRUE(testing::HasParts(unknown.found, {"nowhere", "rclone"}));
  // Where the directory should be is a file.
  const Finding blocked = CheckOne({.name = "nas", .remote = dir_.Write("file", "").string()});
  EXPECT_EQ(blocked.severity, Severity::kError) << blocked.found;
}

TEST_F(DestinationCheck, UploadsWithWriteOnlyCredentialsAndReportsReadingAsUntested) {
  const testing::PutOnlyStore store;
  const Finding check = CheckOne(
      {.name = "s3",
       .remote = "s3://bucket/etcd",
       .rclone_config = dir_.Write("c", "[s3]\ntype=s3\naccess_key_id=k\nsecret_access_key=s\n"),
       .put_only = true,
       .storage = {.endpoint = "http://127.0.0.1:" + std::to_string(store.port())}});
  EXPECT_EQ(check.severity, Severity::kNotChecked) << check.found;
  EXPECT_NE(store.object(), "");
  EXPECT_EQ(check.found.find("write-only"), std::string::npos) << "only a listing was refused";
}

TEST_F(DestinationCheck, UsesOnlyTheEnvironmentOfTheService) {
  const config::DestinationConfig destination{.name = "nas",
                                              .remote = "nas:" + dir_.path().string()};
  options_.environment = CurrentVariables();
  EXPECT_EQ(CheckOne(destination).severity, Severity::kError);
  options_.environment->emplace("RCLONE_CONFIG_NAS_TYPE", "local");
  options_.environment->emplace("RCLONE_PROGRESS", "true");
  EXPECT_EQ(CheckOne(destination).severity, Severity::kOk);

  const Files::Path old = dir_.Write("rclone", "#!/bin/sh\necho rclone v1.53.3\n");
  std::filesystem::permissions(old, std::filesystem::perms::owner_all);
  (*options_.environment)["PATH"] = dir_.path();
  EXPECT_TRUE(testing::HasParts(CheckOne(destination).found, {"v1.53.3", "1.60"}));
}

TEST_F(DestinationCheck, RejectsAKeyFileThatLacksTheSigningKey) {
  cluster_.backup->manifest_key_file = dir_.Write("own", "the key of the service");
  const offsite::RecoveryKit kit{.keys = *DigestKeys::Read(dir_.Write("k", "an unrelated key"))};
  options_.kit = &kit;
  EXPECT_EQ(CheckOne({.name = "nas", .remote = dir_.path()}).severity, Severity::kError);
}

TEST(DrillCheck, LooksForAnEtcdThatIsNewEnough) {
  config::ClusterConfig cluster{.name = "prod"};
  cluster.backup.emplace();
  const Deadline deadline{.at = SystemClock().Steady() + Seconds(20), .stop = {}};
  EXPECT_TRUE(CheckDrills(cluster, "3.4.23", deadline).empty()) << "no drills are configured";
  cluster.backup->drill.emplace();
  const testing::TempDir dir;
  const Files::Path old = dir.Write("etcd", "#!/bin/sh\necho 'etcd Version: 3.5.21'\n");
  std::filesystem::permissions(old, std::filesystem::perms::owner_all);
  cluster.backup->drill->etcd = {old};
  EXPECT_EQ(CheckDrills(cluster, "3.4.23", deadline).front().severity, Severity::kOk);
  EXPECT_TRUE(testing::HasParts(CheckDrills(cluster, "3.4.23", deadline).front().found,
                                {old.string(), "3.5.21"}));
  EXPECT_EQ(CheckDrills(cluster, "3.6.1", deadline).front().severity, Severity::kWarning);
}

TEST(DestinationAdvice, MentionsPermissionsOnlyIfAccessWasDenied) {
  const auto advise = [](ErrorReason reason) {
    const Status tried(Code::kPermissionDenied, "permission denied", {}, reason);
    return AdviseOnFailedTry(tried, {.name = "s3", .remote = "s3:bucket"}).Format();
  };
  EXPECT_EQ(advise({}), "");
  EXPECT_TRUE(testing::HasParts(advise(offsite::kRemoteAccessDenied), {"s3:bucket", "put_only"}));
  for (const ErrorReason reason : {offsite::kRemoteUnreachable, offsite::kRemoteCredentialsMissing,
                                   offsite::kRemoteCredentialsRejected}) {
    EXPECT_NE(advise(reason).find("rclone.conf"), std::string::npos) << reason.name;
    EXPECT_EQ(advise(reason).find("put_only"), std::string::npos) << reason.name;
  }
}

TEST(DestinationAdvice, OffersALongerTimeoutForASlowStore) {
  const Status timeout(Code::kDeadlineExceeded, "rclone: the program did not finish in time");
  EXPECT_TRUE(testing::HasParts(AdviseOnFailedTry(timeout, {.remote = "s3:bucket"}).Format(),
                                {"reachable", "--command-timeout"}));
}

}  // namespace
}  // namespace warden::doctor
