#include "exporter/recover/backup_setup.h"

#include <gtest/gtest.h>

namespace warden::recover {
namespace {

using SetupCommands = std::vector<std::string>;

SetupCommands ListSetupCommands(std::string_view workload, std::optional<std::uint64_t> replaced) {
  const NextStep step = SuggestBackupSetup(workload, {"--destination", "/copies"}, replaced);
  SetupCommands commands;
  step.text.Format(
      [&](const Invocation& each) { return commands.emplace_back(FormatInvocation(each)); });
  if (!step.command.empty()) commands.push_back(step.command);
  return commands;
}

TEST(BackupSetupTest, PointsAStatefulSetToTheChartInsteadOfInit) {
  const SetupCommands expected{"etcd-warden help statefulset"};
  EXPECT_EQ(ListSetupCommands("statefulset/etcd", std::nullopt), expected);
  EXPECT_EQ(ListSetupCommands("statefulset/etcd", 1U), expected);
}

TEST(BackupSetupTest, PointsHostsAndContainersToInit) {
  const std::string init = "sudo etcd-warden init --destination /copies";
  for (const char* workload : {"", "container/statefulset"}) {
    EXPECT_EQ(ListSetupCommands(workload, std::nullopt), SetupCommands{init});
    EXPECT_EQ(ListSetupCommands(workload, 0x1234567890abcdefU),
              SetupCommands{init + " --adopt --replaces 1234567890abcdef"});
  }
}

}  // namespace
}  // namespace warden::recover
