#include "exporter/doctor/setup.h"

#include <gtest/gtest.h>

#include "tests/unit/support/temp_dir.h"

namespace warden::doctor {
namespace {

TEST(CheckConfigFile, AcceptsAValidFileAndNamesThePlaceOfAnError) {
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

TEST(LoadDaemonSetup, TellsWhetherOtherMachinesReachTheDaemon) {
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

}  // namespace
}  // namespace warden::doctor
