// The verdict of `status` never improves because an input fails.
#include "exporter/health/checkup.h"

#include <gtest/gtest.h>

#include "tests/unit/support/fail_each.h"
#include "tests/unit/support/incident.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::health {
namespace {

namespace support = warden::testing;

class StatusCheckup : public ::testing::Test {
 protected:
  StatusCheckup() {
    config_.name = "prod";
    config_.member_metrics.enabled = false;  // so that nothing is dialled
    config_.backup.emplace().directory = directory_.path();
  }

  diagnosis::Verdict Check(Files& files = MachineFiles()) const {
    const auto ask = [this](const Deadline&) { return daemon_; };
    return Checkup(config_, ask, files, MachineClock(), Env().After(Seconds(30))).Finish(view_);
  }

  support::TempDir directory_;
  config::ClusterConfig config_;
  etcd::ClusterView view_ = support::MakeView();
  Result<Json> daemon_ = Status(Code::kNotFound, "no daemon runs");
};

TEST_F(StatusCheckup, AFailedReadKeepsTheVerdictOrIsReported) {
  for (const bool is_lost : {false, true}) {
    backup::LossRecord record;
    if (is_lost) record.loss = {{support::kClusterId, 9000}, {support::kClusterId, 1}, "lost"};
    ASSERT_TRUE(backup::SaveLossRecord(MachineFiles(), directory_.path(), record).ok());
    const diagnosis::Verdict baseline = Check();
    ASSERT_EQ(baseline.IsHealthy(), !is_lost);
    const int reads = support::FailEachRead(MachineFiles(), [&](Files& files) {
      const diagnosis::Verdict verdict = Check(files);
      const bool is_reported =
          FirstProblem(verdict.findings).find(directory_.path().string()) != std::string::npos;
      EXPECT_TRUE(verdict.findings == baseline.findings || is_reported);
      EXPECT_LE(verdict.IsHealthy(), baseline.IsHealthy());
    });
    EXPECT_GT(reads, 0);
  }
}

TEST_F(StatusCheckup, AUserWhoMayNotReadTheBackupsStillSucceeds) {
  struct DeniedFiles : PosixFiles {
    Result<std::string> ReadAll(const Path& /*path*/, std::size_t /*bytes_max*/) override {
      return Status(Code::kPermissionDenied, "denied", {}, kAccessDenied);
    }
  } files;
  const diagnosis::Verdict verdict = Check(files);
  EXPECT_TRUE(verdict.IsHealthy());
  EXPECT_EQ(verdict.unchecked.back().subject, "data");
}

TEST_F(StatusCheckup, AFailedCallKeepsTheVerdictOrIsReported) {
  std::vector<etcd::ClusterView> scenarios(8, view_);
  support::FailStatus(scenarios[1].endpoints[0]);
  support::FailRead(scenarios[2].endpoints[1]);
  support::ReportError(scenarios[3], "memberID:1 alarm:NOSPACE");
  scenarios[4].endpoints[2].status.value->cluster_id = support::kForeignClusterId;
  scenarios[5].endpoints[2].status.value->revision += 50'000;
  scenarios[6].endpoints[2].member_list->value = support::MakeList(4);
  scenarios[7].endpoints.resize(1);
  for (const etcd::ClusterView& scenario : scenarios) {
    SCOPED_TRACE(&scenario - scenarios.data());
    view_ = scenario;
    const diagnosis::Verdict baseline = Check();
    support::FailEachRpc(scenario, [&](const etcd::ClusterView& view) {
      view_ = view;
      const diagnosis::Verdict verdict = Check();
      EXPECT_LE(verdict.IsHealthy(), baseline.IsHealthy());
      EXPECT_LE(verdict.voters_working, baseline.voters_working);
      const bool is_reported = !verdict.IsHealthy() || verdict.unchecked != baseline.unchecked;
      EXPECT_TRUE(verdict.findings == baseline.findings || is_reported);
    });
  }
}

TEST_F(StatusCheckup, UsesOnlyReadingsOfTheSameClusterAndClock) {
  const auto share = [](std::uint64_t cluster_id, Seconds taken) {
    return WriteRecord(diagnosis::SharedReadings{.taken = SteadyTime(taken),
                                                 .cluster_id = cluster_id,
                                                 .mismatched = {support::kMemberIds[2]}});
  };
  daemon_ = share(support::kClusterId, {});
  EXPECT_TRUE(Check().Has(Cause::kDataDiffers));
  EXPECT_TRUE(Check().unchecked.empty());
  for (const Json& response : {share(support::kForeignClusterId, {}),
                               share(support::kClusterId, Seconds(7200)), Json::object()}) {
    daemon_ = response;
    EXPECT_FALSE(Check().Has(Cause::kDataDiffers));
    EXPECT_EQ(Check().unchecked.size(), 1U);
  }
}

TEST_F(StatusCheckup, ReportsEachUnreachableMemberOnceAndDropsResolvedFailures) {
  support::Incident seen;
  for (etcd::EndpointView& endpoint : seen.view.endpoints) support::FailStatus(endpoint);
  seen.Pass(Seconds(15));
  daemon_ = WriteRecord(diagnosis::SharedReadings{
      .cluster_id = support::kClusterId, .members = seen.members, .trends = seen.history});
  EXPECT_LT(WorstOf(Check().findings), Severity::kWarning);
  support::FailStatus(view_.endpoints[2]);
  EXPECT_EQ(WorstOf(Check().findings), Severity::kWarning);
  view_.started = seen.view.started + config_.limits.member_down_critical;
  EXPECT_EQ(WorstOf(Check().findings), Severity::kError) << "the daemon knows when it went down";
  view_ = seen.view;
  const diagnosis::Verdict verdict = Check();
  ASSERT_EQ(verdict.members.size(), 3U);
  for (const etcd::Member& member : seen.members)
    EXPECT_EQ(std::ranges::count(verdict.findings, member.id, &Finding::member_id), 1);
}

}  // namespace
}  // namespace warden::health
