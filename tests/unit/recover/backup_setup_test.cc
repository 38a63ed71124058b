#include "exporter/recover/backup_setup.h"

#include <gtest/gtest.h>

#include "tests/unit/support/memory_files.h"

namespace warden::recover {
namespace {

using SetupCommands = std::vector<std::string>;

SetupCommands ListSetupCommands(Files& files, std::string_view workload,
                                std::optional<std::uint64_t> replaced) {
  const NextStep step = SuggestBackupSetup(files, workload, {"--destination", "/copies"}, replaced);
  SetupCommands commands;
  step.text.Format(
      [&](const Invocation& each) { return commands.emplace_back(FormatInvocation(each)); });
  if (!step.command.empty()) commands.push_back(step.command);
  return commands;
}

TEST(BackupSetupTest, PointsAStatefulSetToTheChartInsteadOfInit) {
  testing::MemoryFiles files;
  const SetupCommands expected{"etcd-warden help statefulset"};
  EXPECT_EQ(ListSetupCommands(files, "statefulset/etcd", std::nullopt), expected);
  EXPECT_EQ(ListSetupCommands(files, "statefulset/etcd", 1U), expected);
}

TEST(BackupSetupTest, PointsHostsAndContainersToInit) {
  testing::MemoryFiles files;
  const std::string init = "sudo etcd-warden init --destination /copies";
  for (const char* workload : {"", "container/statefulset"}) {
    EXPECT_EQ(ListSetupCommands(files, workload, std::nullopt), SetupCommands{init});
    EXPECT_EQ(ListSetupCommands(files, workload, 0x1234567890abcdefU),
              SetupCommands{init + " --adopt --replaces 1234567890abcdef"});
  }
}

TEST(BackupSetupTest, DoesNotSuggestInitBesideAPod) {
  testing::MemoryFiles files;
  const Files::Path lock = "/var/lib/etcd-warden/prod/.lock";
  ASSERT_TRUE(files.MakeDirectories(lock.parent_path()).ok());
  ASSERT_TRUE(WriteAtomically(files, lock, "").ok());
  ASSERT_TRUE(files.MakeDirectories("/etc").ok());
  ASSERT_TRUE(WriteAtomically(files, "/etc/passwd", "etcd-warden:x:77:77::/:/bin/false\n").ok());
  const SetupCommands init{"sudo etcd-warden init --destination /copies"};
  const SetupCommands help{"etcd-warden help kubernetes"};

  EXPECT_EQ(ListSetupCommands(files, "", std::nullopt), init) << "backups that nobody uses";
  {
    const auto held = files.Lock(lock);
    EXPECT_EQ(ListSetupCommands(files, "", std::nullopt), help) << "a running pod";
  }
  ASSERT_TRUE(files.MakeDirectories("/var/lib/kubelet/pods/1/containers/etcd-warden").ok());
  EXPECT_EQ(ListSetupCommands(files, "", std::nullopt), help) << "a stopped pod";
  // In MemoryFiles, UID 0 owns every file.
  ASSERT_TRUE(WriteAtomically(files, "/etc/passwd", "etcd-warden:x:0:0::/:/bin/false\n").ok());
  EXPECT_EQ(ListSetupCommands(files, "", std::nullopt), init) << "the service's own backups";
}

}  // namespace
}  // namespace warden::recover
