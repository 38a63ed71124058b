#include "exporter/doctor/setup.h"

#include <gtest/gtest.h>

#include "exporter/doctor/members.h"
#include "tests/unit/support/temp_dir.h"
#include "tests/unit/support/transcript.h"
#include "tests/unit/support/view_builder.h"

namespace warden::doctor {
namespace {

TEST(CheckConfigFile, AcceptsAValidFileAndReportsTheLineOfAnError) {
  const testing::TempDir directory;
  const std::string valid = "clusters:\n  - name: prod\n    endpoints: [http://127.0.0.1:1]\n";
  const ConfigReport good = CheckConfigFile(directory.Write("good.yaml", valid), SystemClock());
  EXPECT_TRUE(good.is_usable);
  EXPECT_EQ(good.clusters, 1U);
  const std::string file = directory.Write("bad.yaml", valid + "    colour: red\n");
  const ConfigReport bad = CheckConfigFile(file, SystemClock());
  EXPECT_FALSE(bad.is_usable);
  EXPECT_TRUE(bad.messages.at(0).starts_with(file + ":4")) << bad.messages.at(0);
}

TEST(LoadDaemonSetup, ReportsWhetherOtherHostsCanReachTheDaemon) {
  const Result<DaemonSetup> local = LoadDaemonSetup("127.0.0.1:9", "");
  ASSERT_TRUE(local.ok());
  EXPECT_EQ(local->served.address, "127.0.0.1:9");
  EXPECT_FALSE(local->access.is_on_network);
  const Result<DaemonSetup> open = LoadDaemonSetup(":9", "");
  ASSERT_TRUE(open.ok());
  EXPECT_TRUE(open->access.is_on_network);
  EXPECT_FALSE(open->access.keeps_strangers_out);
  EXPECT_FALSE(LoadDaemonSetup("no port", "").ok());
}

TEST(FindDaemonSetup, FailsForAMissingWebConfigOnlyIfAFlagSpecifiesIt) {
  const testing::TempDir directory;
  const std::string missing = directory / "web.yaml";
  const DaemonReport report{.listen_address = ":9", .web_config_file = missing};
  const auto daemon = FindDaemonSetup(MachineFiles(), "", report, "", "");
  EXPECT_EQ(WorstOf(CheckAccess({}, daemon->access)), Severity::kUnknown);
  EXPECT_FALSE(FindDaemonSetup(MachineFiles(), "", report, "", missing).ok());
}

TEST(InitialClusterState, RulesOutAnEmptyClusterOnlyIfItIsExisting) {
  machine::InstalledEtcd etcd{.name = "m1",
                              .peer_urls = testing::MakeMember(1).peer_urls,
                              .initial_cluster = "m1=a,m2=b,m3=c"};
  const auto check = [&] {
    return CheckSettings(upkeep::FindLocalMembers(testing::MakeList(3), {etcd})).at(0);
  };
  EXPECT_EQ(check().severity, Severity::kNote);
  testing::Transcribe(check().found);
  etcd.joins = true;
  EXPECT_EQ(check().severity, Severity::kOk);
}

}  // namespace
}  // namespace warden::doctor
