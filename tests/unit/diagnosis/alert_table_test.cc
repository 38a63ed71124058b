// The daemon and the shipped rules must agree about the alerts that report incidents.
#include "exporter/diagnosis/alert_table.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <string>

#include "exporter/base/json.h"
#include "exporter/diagnosis/cause_table.h"

namespace warden::diagnosis {
namespace {

Json DescribeAlert(const AlertDefinition& definition) {
  const auto delay = [&](bool is_critical) {
    return std::to_string(DefaultDelay(definition, is_critical).count()) + "s";
  };
  Json alert = {
      {"severity", definition.urgency == Urgency::kCritical ? "critical" : "warning"},
      {"delay", delay(false)},
      {"effect", definition.effect},
      {"first_step", FormatFirstStep({.alert = std::string(definition.name)}, "CLUSTER")}};
  if (definition.urgency == Urgency::kEscalating) alert["escalated_delay"] = delay(true);
  return alert;
}

TEST(AlertTable, IsWhatTheRulesAreGeneratedFrom) {
  Json tables = {{"comment", "Generated from exporter/diagnosis; see README.md."}};
  for (const AlertDefinition& definition : AlertTable())
    tables["alerts"][std::string(definition.name)] = DescribeAlert(definition);
  for (const CauseEntry& each : CauseTable()) {
    const CauseText& text = each.alert;
    if (text.code == kUnspecificCauseCode) continue;
    tables["causes"][std::string(each.name)] = {
        {"code", text.code}, {"words", text.words}, {"first_step", text.first_step}};
  }
  const std::string text = tables.dump(2) + "\n";

  const char* path = WARDEN_SOURCE_DIR "/alerts/diagnosis.json";
  // NOLINTNEXTLINE(concurrency-mt-unsafe): this test starts no threads
  if (std::getenv("WARDEN_UPDATE_GOLDEN") != nullptr) std::ofstream(path) << text;
  std::ifstream file(path);
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>(file), {}), text)
      << "Run this test with WARDEN_UPDATE_GOLDEN=1, and then alerts/generate.";
}

TEST(FormatFirstStep, SelectsTheClusterOnce) {
  const auto format = [](const Invocation& invocation) {
    return FormatFirstStep({.advice = Remedy("", invocation)}, "edge");
  };
  EXPECT_EQ(format({"status"}), "`etcd-warden status --cluster edge`");
  EXPECT_EQ(format({"defrag", {"--cluster"}}), "`etcd-warden defrag --cluster edge`");
  EXPECT_EQ(format({"doctor", {"--cluster", "edge"}}), "`etcd-warden doctor --cluster edge`");
  EXPECT_EQ(format({.command = "status", .runs_elsewhere = true}), "`etcd-warden status`");
}

TEST(FormatFirstStep, NamesTheMemberToRemove) {
  EXPECT_EQ(FormatFirstStep({.alert = "EtcdMemberUnstarted", .member_id = 0xa3}, "edge"),
            "start the member, or remove it with `etcd-warden member remove a3 --cluster edge`");
}

// NOLINTBEGIN(concurrency-mt-unsafe): this test starts no threads
TEST(FormatFirstStep, InTheChartUsesThePodUnlessTheApiServerMayBeDown) {
  setenv("ETCD_WARDEN_POD_COMMAND", "kubectl exec pod -- etcd-warden", 1);
  const auto format = [](const char* alert, const Invocation& invocation) {
    return FormatFirstStep({.advice = Remedy("", invocation), .alert = alert}, "edge");
  };
  EXPECT_EQ(format("EtcdQuorumLost", {"status"}),
            "`kubectl exec pod -- etcd-warden status --cluster edge`");
  EXPECT_EQ(format("EtcdQuorumLost", {"recover"}), "`etcd-warden recover --cluster edge`");

  setenv("ETCD_WARDEN_NODE_TOOLS", "/opt/tools", 1);
  EXPECT_EQ(format("EtcdAlarmNoSpace", {"defragment", {"--dry-run"}}),
            "`kubectl exec pod -- etcd-warden defragment --dry-run --cluster edge`");
  EXPECT_EQ(format("EtcdQuorumLost", {"status"}), "`sudo /opt/tools/etcd-warden status`");
  EXPECT_EQ(format("EtcdDataLost", {"recover", {"--dry-run"}}),
            "`sudo /opt/tools/recover --dry-run`");
  unsetenv("ETCD_WARDEN_POD_COMMAND");
  unsetenv("ETCD_WARDEN_NODE_TOOLS");
}
// NOLINTEND(concurrency-mt-unsafe)

}  // namespace
}  // namespace warden::diagnosis
