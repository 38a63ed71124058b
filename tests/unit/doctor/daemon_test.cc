#include "exporter/doctor/daemon.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_files.h"

namespace warden::doctor {
namespace {

constexpr WallTime kAsked{Seconds(1'795'428'900)};

std::string At(Seconds ago) {
  return std::to_string(std::chrono::floor<Seconds>(kAsked - ago).time_since_epoch().count()) +
         "\n";
}

std::string Metrics(const std::string& heartbeat, const std::string& start,
                    const std::string& more = "") {
  return "# HELP etcdwarden_webhook_requests_total Requests\n"
         "etcdwarden_webhook_last_heartbeat_timestamp_seconds " +
         heartbeat + "process_start_time_seconds " + start +
         "etcdwarden_webhook_requests_total{code=\"202\"} 7\n" + more;
}

TEST(DaemonCheck, IsContentWhileAlertsGetThrough) {
  const Finding well = JudgeWebhook(Metrics(At(Seconds(240)), At(Seconds(99'999))), kAsked);
  EXPECT_EQ(well.severity, Severity::kOk);
  EXPECT_TRUE(testing::HasParts(well.found, {"4 min"}));
  const Finding young = JudgeWebhook(Metrics("0\n", At(Seconds(240))), kAsked);
  EXPECT_EQ(young.severity, Severity::kNotChecked) << "nothing shows that alerts arrive";
}

TEST(DaemonCheck, MissesTheHeartbeat) {
  const Finding late = JudgeWebhook(Metrics(At(Seconds(1200)), At(Seconds(99'999))), kAsked);
  EXPECT_EQ(late.severity, Severity::kWarning);
  EXPECT_TRUE(testing::HasParts(late.found, {"20 min"}));
  const Finding never = JudgeWebhook(Metrics("0\n", At(Seconds(1200))), kAsked);
  EXPECT_EQ(never.severity, Severity::kWarning);
  EXPECT_NE(never.found, late.found);
  EXPECT_TRUE(testing::HasParts(never.found, {"20 min"}));
  EXPECT_EQ(JudgeWebhook(Metrics("1e300\n", At(Seconds(1200))), kAsked), never);
  EXPECT_TRUE(never.advice.Format().ends_with("EtcdWardenHeartbeatMissing"))
      << never.advice.Format();
}

TEST(DaemonCheck, TellsOfAlertsThatWereRefused) {
  const Finding check = JudgeWebhook(
      Metrics(At(Seconds(240)), At(Seconds(99'999)),
              "etcdwarden_webhook_requests_total{code=\"400\"} 2\n"
              "etcdwarden_webhook_requests_total{code=\"401\"} 0\n"
              "etcdwarden_webhook_decisions_total{decision=\"accepted\",etcd_cluster=\"a\"} 9\n"
              "etcdwarden_webhook_decisions_total{decision=\"rejected\",etcd_cluster=\"a\"} 1\n"
              "etcdwarden_webhook_decisions_total{decision=\"rejected\",etcd_cluster=\"b\"} 2\n"),
      kAsked);
  EXPECT_EQ(check.severity, Severity::kWarning);
  EXPECT_NE(check.found.find(": 2 with 400;"), std::string::npos) << check.found;
  EXPECT_TRUE(check.found.ends_with(": 3 rejected")) << check.found;
  EXPECT_TRUE(
      check.advice.Format().ends_with("EtcdWardenWebhookRejecting, EtcdWardenAlertsDropped"));
}

TEST(DaemonCheck, APodIsOnlyOkAfterARecentSuccessfulScrape) {
  const auto judge = [](const std::string& labels, int idle_seconds) {
    const DaemonReport report{
        .own_metrics = "etcdwarden_exporter_http_requests_total{" + labels + "} 4\n",
        .idle_since = kAsked - Seconds(idle_seconds)};
    return JudgePodScrapes(report, kAsked).severity;
  };
  EXPECT_EQ(judge(R"(code="200",handler="/metrics")", 20), Severity::kOk);
  EXPECT_EQ(judge(R"(code="200",handler="/metrics")", 600), Severity::kWarning);
  EXPECT_EQ(judge(R"(code="401",handler="/metrics")", 20), Severity::kNotChecked);
  EXPECT_EQ(judge(R"(code="200",handler="/-/ready")", 20), Severity::kNotChecked);
  EXPECT_EQ(judge(R"(code="200",handler="/-/ready")", 600), Severity::kWarning);
}

TEST(DaemonCheck, AnotherReplicaMayReceiveTheHeartbeat) {
  const std::string silent = Metrics("0\n", At(Seconds(1200)));
  EXPECT_EQ(JudgePodWebhook(silent, false, kAsked).severity, Severity::kWarning);
  EXPECT_EQ(JudgePodWebhook(silent, true, kAsked).severity, Severity::kNotChecked);
  const std::string rejected = silent + "etcdwarden_webhook_requests_total{code=\"401\"} 2\n";
  EXPECT_EQ(JudgePodWebhook(rejected, true, kAsked).severity, Severity::kWarning);
  const std::string well = Metrics(At(Seconds(60)), At(Seconds(1200)));
  EXPECT_EQ(JudgePodWebhook(well, true, kAsked).severity, Severity::kOk);
}

TEST(DaemonCheck, SeparatesAStoppedDaemonFromOneThatCannotBeAsked) {
  testing::MemoryFiles files;
  for (const auto& [code, severity] : {std::pair(Code::kNotFound, Severity::kWarning),
                                       std::pair(Code::kDeadlineExceeded, Severity::kWarning),
                                       std::pair(Code::kPermissionDenied, Severity::kNotChecked)}) {
    const auto daemon = FindDaemonSetup(files, "/own.yaml", Status(code, "why"), "", "");
    const Findings checks = ExamineDaemon({}, *daemon, {.files = files});
    EXPECT_EQ(checks.front().subject, "readers");
    EXPECT_EQ(checks.front().severity, Severity::kNotChecked) << "the default is only a guess";
    EXPECT_EQ(checks.back().severity, severity) << checks.back().found;
  }
}

TEST(DaemonCheck, DoesNotCallADaemonWithoutASocketStopped) {
  testing::MemoryFiles files;
  config::Config config;
  config.clusters.emplace_back().backup.emplace().directory = "/backups";
  ASSERT_TRUE(files.MakeDirectories("/backups").ok());
  const auto lock = files.Lock("/backups/.lock");
  const auto daemon = FindDaemonSetup(files, "/own.yaml", Status(Code::kNotFound, "why"), "", "");
  EXPECT_EQ(ExamineDaemon(config, *daemon, {.files = files}).back().severity,
            Severity::kNotChecked);
}

}  // namespace
}  // namespace warden::doctor
