// Fails each file operation and each RPC of `doctor` in turn. The verdict must stay the same, or
// say what could not be checked.
#include <gtest/gtest.h>

#include <set>

#include "exporter/backup/jobs.h"
#include "exporter/doctor/examine.h"
#include "exporter/doctor/setup.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/support/fail_each.h"
#include "tests/unit/support/fake_etcd.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::doctor {
namespace {

// Texts contain durations, so they are not compared.
std::multiset<std::string> SummarizeChecks(const Findings& checks, Severity least) {
  std::multiset<std::string> lines;
  for (const Finding& check : checks) {
    if (check.severity < least) continue;
    lines.insert(fmt::format("{} {} {} {}", SeverityName(check.severity), check.subject,
                             diagnosis::CauseName(check.cause), check.advice.Format()));
  }
  return lines;
}

void ExpectSameOrExplained(const Findings& before, const Findings& after) {
  const auto expected = SummarizeChecks(before, Severity::kOk);
  const auto found = SummarizeChecks(after, Severity::kOk);
  if (std::ranges::includes(expected, SummarizeChecks(after, Severity::kNotChecked))) {
    EXPECT_EQ(found, expected) << "the verdict changed, but no finding says why";
  }
  for (const Finding& problem : before) {
    if (problem.severity < Severity::kWarning) continue;
    Findings same = after;
    std::erase_if(same, [&](const Finding& each) { return each.subject != problem.subject; });
    EXPECT_TRUE(same.empty() || WorstOf(same) >= Severity::kNotChecked) << problem.found;
  }
}

enum class DoctorScenario { kHealthy, kOldBackup, kFailedJob, kFullDisk, kAlarm };

class DoctorFailures : public ::testing::TestWithParam<DoctorScenario> {
 protected:
  void SetUp() override {
    auto status = testing::MakeStatusResponse(1, 1, "3.6.1");
    if (GetParam() == DoctorScenario::kAlarm) status.add_errors("memberID:1 alarm:NOSPACE ");
    etcd_.SetStatus(status);
    auto list = testing::MakeMemberListResponse({1});
    list.mutable_members(0)->set_clienturls(0, etcd_.endpoint().url);
    list.mutable_members(0)->set_peerurls(0, etcd_.endpoint().url);
    etcd_.SetMembers(list);
    etcd_.SetSnapshot({{.remaining_bytes = 4096, .blob = std::string(4096, 'x'), .version = ""}});
    cluster_.endpoints = {etcd_.endpoint()};
    cluster_.member_metrics.enabled = false;
    const Files::Path directory = dir_ / "backups";
    cluster_.backup.emplace().directory = directory;
    ASSERT_TRUE(disk_.MakeDirectories(directory).ok());

    const std::string file = backup::SnapshotFile();
    backup::Manifest manifest = backup::MakeManifest(backup::IdOfBackup(1), file);
    manifest.cluster_id = status.header().cluster_id();
    manifest.created = SystemClock().Now() - Seconds(600);
    ASSERT_TRUE(WriteAtomically(disk_, directory / backup::SnapshotName(manifest.id), file).ok());
    ASSERT_TRUE(backup::WriteManifest(disk_, directory, manifest).ok());
    if (GetParam() == DoctorScenario::kOldBackup) cluster_.backup->objective = Seconds(60);
    if (GetParam() == DoctorScenario::kFullDisk) disk_.SetFreeBytes(1 << 20);
    if (GetParam() != DoctorScenario::kFailedJob) return;
    const backup::Job job{.id = backup::IdOfBackup(2),
                          .cluster = "prod",
                          .state = backup::JobState::kFailed,
                          .created = manifest.created,
                          .finished = manifest.created};
    ASSERT_TRUE(backup::JobStore::Open(disk_, directory / backup::kJobsName)->Save(job).ok());
  }
  Findings Examine(Files& files) {
    return ExamineCluster(cluster_, {true, false, Seconds(20), dir_ / "warden.yaml"},
                          {.files = files})
        .checks;
  }
  Findings ExamineWithoutFailure() {
    Findings checks = Examine(disk_);
    EXPECT_EQ(WorstOf(checks) < Severity::kWarning, GetParam() == DoctorScenario::kHealthy)
        << ::testing::PrintToString(SummarizeChecks(checks, Severity::kOk));
    return checks;
  }

  const testing::TempDir dir_;
  testing::FakeEtcd etcd_;
  testing::MemoryFiles disk_;
  config::ClusterConfig cluster_{.name = "prod"};
};

TEST_P(DoctorFailures, OfFilesNeverImproveTheVerdict) {
  const Findings before = ExamineWithoutFailure();
  const auto check = [&](Files& files) { ExpectSameOrExplained(before, Examine(files)); };
  EXPECT_GT(testing::FailEachRead(disk_, check), 10);
}

TEST_P(DoctorFailures, OfRpcsNeverImproveTheVerdict) {
  const Findings before = ExamineWithoutFailure();
  for (std::size_t i = 0; i < testing::kRpcCount; ++i) {
    const auto rpc = static_cast<testing::Rpc>(i);
    if (etcd_.Count(rpc) == 0) continue;
    for (const grpc::StatusCode code : {grpc::INTERNAL, grpc::PERMISSION_DENIED}) {
      SCOPED_TRACE(fmt::format("RPC {} fails with {}", i, static_cast<int>(code)));
      etcd_.Fail(rpc, {code, "injected"});
      ExpectSameOrExplained(before, Examine(disk_));
    }
    etcd_.Fail(rpc, grpc::Status::OK);
  }
}

INSTANTIATE_TEST_SUITE_P(Scenarios, DoctorFailures,
                         ::testing::Values(DoctorScenario::kHealthy, DoctorScenario::kOldBackup,
                                           DoctorScenario::kFailedJob, DoctorScenario::kFullDisk,
                                           DoctorScenario::kAlarm));

TEST(StoppedService, IsCheckedByItsFlagsOrReportedAsUnchecked) {
  testing::MemoryFiles disk;
  ASSERT_TRUE(disk.MakeDirectories("/etc/default").ok());
  ASSERT_TRUE(disk.MakeDirectories("/etc/systemd/system").ok());
  const char* unit =
      "[Service]\nEnvironmentFile=/etc/default/etcd-warden\nExecStart=/w serve $ARGS";
  ASSERT_TRUE(WriteAtomically(disk, "/etc/systemd/system/etcd-warden.service", unit).ok());
  ASSERT_TRUE(
      WriteAtomically(disk, "/etc/default/etcd-warden", "ARGS='--web.listen-address :9'").ok());
  const auto examine = [](Files& files) {
    const Status stopped(Code::kNotFound, "stopped");
    return CheckAccess({}, FindDaemonSetup(files, kInstalledConfig, stopped, "", "")->access);
  };
  const Findings before = examine(disk);
  EXPECT_EQ(before.at(0).subject, "readers");
  EXPECT_TRUE(testing::HasParts(before.at(0).found, {" :9 "}));
  testing::FailEachRead(disk, [&](Files& files) { ExpectSameOrExplained(before, examine(files)); });
}

}  // namespace
}  // namespace warden::doctor
