#include "exporter/workload/containers.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "exporter/workload/client.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::workload {
namespace {

class ContainersTest : public ::testing::Test {
 protected:
  // The fake engine responds to every call with the container as it was last set.
  std::unique_ptr<Workload> Open() {
    const auto engine = directory_.Write("engine", "#!/bin/sh\ncat \"$0.json\"\n");
    std::filesystem::permissions(engine, std::filesystem::perms::owner_all);
    return OpenContainers(files_,
                          GroupContainers(files_, engine, ParsedJson::array({container_})).at(0));
  }

  void SetState(const std::string& status, int restarts) {
    container_["State"]["Status"] = status;
    container_["RestartCount"] = restarts;
    directory_.Write("engine.json", ParsedJson::array({container_}).dump());
  }

  testing::TempDir directory_;
  PosixFiles files_;
  ParsedJson container_ = *ParseJson(R"({
    "Name": "/a", "Path": "etcd", "Args": ["--data-dir=/etcd/data"], "State": {"Pid": 0},
    "Mounts": [{"Type": "volume", "Source": "/volumes/a", "Destination": "/etcd"}]})");
};

TEST_F(ContainersTest, WarnsIfTheDataOrTheWalIsOutsideTheVolumes) {
  EXPECT_TRUE(Open()->CheckStorage().empty());
  container_["Args"].push_back("--wal-dir=/wal");
  EXPECT_EQ(Open()->CheckStorage().size(), 1U);
  container_["Args"] = {"--data-dir=/elsewhere"};
  EXPECT_EQ(Open()->CheckStorage().size(), 1U);
}

TEST_F(ContainersTest, WarnsIfEtcdMayNotUseItsVolume) {
  container_["Args"] = ParsedJson::array();
  EXPECT_EQ(WorstOf(Open()->CheckStorage()), Severity::kWarning);
  container_["Args"].push_back("--data-dir=data.etcd");
  EXPECT_EQ(WorstOf(Open()->CheckStorage()), Severity::kWarning);
}

TEST_F(ContainersTest, AdviceToRecreateAContainerLinksToTheStepsThatKeepItsData) {
  for (const bool is_removed_on_exit : {false, true}) {
    container_["HostConfig"] = {{"AutoRemove", is_removed_on_exit}, {"NetworkMode", "bridge"}};
    const Status refusal = Open()->StartHelper("container/a", /*is_preview=*/true, {}).status();
    EXPECT_NE(refusal.remedy().Format().find("help compose"), std::string::npos);
  }
}

TEST(WorkloadClient, ReportsTheErrorOfACommandInAPod) {
  const Client shell({"sh"});
  const auto failed = shell.Run(
      {"-c", "exec >&2; echo disk full; echo command terminated with exit code 1; exit 1"});
  EXPECT_TRUE(failed.status().cause().ends_with("disk full")) << failed.status().message();
}

TEST_F(ContainersTest, ATmpfsIsNoVolumeEvenIfTheDataDirectoryIsUnknown) {
  container_["Args"] = ParsedJson::array();
  container_["Mounts"][0]["Type"] = "tmpfs";
  EXPECT_EQ(Open()->CheckStorage().size(), 1U);
}

TEST_F(ContainersTest, OnlyAnExitOrANewCrashLoopEndsAStart) {
  const auto containers = Open();
  const auto has_ended = [&](const std::string& status, int restarts) {
    SetState(status, restarts);
    const auto state =
        containers->Execute(machine::Control::kDescribeExit, "container/a", false, {});
    return state.ok() && !state->empty();
  };
  SetState("restarting", 40);
  ASSERT_TRUE(containers->Execute(machine::Control::kStart, "container/a", false, {}).ok());

  EXPECT_FALSE(has_ended("restarting", 41));
  EXPECT_FALSE(has_ended("running", 50));
  EXPECT_TRUE(has_ended("restarting", 50));
  EXPECT_TRUE(has_ended("exited", 40));
}

TEST_F(ContainersTest, ARestartedContainerIsDownUntilEtcdStartsAgain) {
  SetState("running", 3);
  directory_.Write("engine.json", "panic: invalid database\nrunning the start script\n");
  EXPECT_EQ(Open()->ListDown().size(), 1U);
  directory_.Write("engine.json", "panic: invalid database\nready to serve client requests\n");
  EXPECT_TRUE(Open()->ListDown().empty());
}

TEST_F(ContainersTest, AUserWithoutAnAccountIsInTheRootGroup) {
  EXPECT_EQ(*machine::FindContainerAccount(files_, "54321"), (FileOwner{54321, 0}));
  EXPECT_EQ(*machine::FindContainerAccount(files_, "54321:7"), (FileOwner{54321, 7}));
  EXPECT_EQ(machine::FindContainerAccount(files_, "no-such-user").status().code(), Code::kNotFound);
}

}  // namespace
}  // namespace warden::workload
