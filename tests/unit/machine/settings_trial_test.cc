// Runs the real etcd from PATH. tests/long/upgrades compares the verdicts with real upgrades.
#include "exporter/machine/settings_trial.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "exporter/base/process.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::machine {
namespace {

using testing::HasParts;

class SettingsTrialTest : public ::testing::TestWithParam<TrialDepth> {
 protected:
  SettingsTrialTest() {
    etcd_.settings.flags = {{"name", "m1"},
                            {"data-dir", etcd_.data_dir.string()},
                            {"listen-peer-urls", "http://127.0.0.1:1"}};
  }

  SettingsVerdict Try() const { return TrySettings(etcd_, "etcd", GetParam(), Env{}); }

  testing::TempDir directory_;
  InstalledEtcd etcd_{.source = "etcd.service", .data_dir = directory_ / "data"};
};

TEST_P(SettingsTrialTest, GoodSettingsPassWithoutTouchingTheMembersFiles) {
  const auto socket = directory_.Write("client:1", "the member's socket");
  etcd_.settings.flags["listen-client-urls"] = "unix://" + socket.string();
  etcd_.settings.flags["advertise-client-urls"] = "http://127.0.0.1:2";
  etcd_.settings.flags["log-outputs"] = (directory_ / "etcd.log").string();
  const SettingsVerdict verdict = Try();
  EXPECT_EQ(verdict.unchecked.message(), "");
  EXPECT_TRUE(verdict.rejected.empty()) << verdict.rejected.front().message();
  EXPECT_FALSE(std::filesystem::exists(etcd_.data_dir));
  EXPECT_FALSE(std::filesystem::exists(directory_ / "etcd.log"));
  EXPECT_TRUE(std::filesystem::is_regular_file(socket));
}

TEST_P(SettingsTrialTest, AllRejectedSettingsAreReportedAtOnceWithTheirFiles) {
  etcd_.settings.flags["experimental-snapshot-count"] = "5";
  etcd_.settings.flags["no-such-flag"] = "secret";
  etcd_.settings.environment["ETCD_ELECTION_TIMEOUT"] = "60000";
  etcd_.settings_files = {
      directory_.Write("unit", "ExecStart=etcd --experimental-snapshot-count=5 --no-such-flag=x\n"),
      directory_.Write("env", "ETCD_ELECTION_TIMEOUT=60000\n")};
  const SettingsVerdict verdict = Try();
  ASSERT_EQ(verdict.rejected.size(), 3U) << verdict.unchecked.message();
  EXPECT_TRUE(HasParts(verdict.rejected[0].message(),
                       {etcd_.settings_files[0].string(), "with --snapshot-count"}));
  EXPECT_TRUE(HasParts(verdict.rejected[1].message(), {"remove --no-such-flag"}));
  EXPECT_EQ(verdict.rejected[1].message().find("secret"), std::string::npos);
  EXPECT_TRUE(HasParts(verdict.rejected[2].message(),
                       {"ETCD_ELECTION_TIMEOUT in " + etcd_.settings_files[1].string()}));
}

TEST_P(SettingsTrialTest, AProgramThatIsNoEtcdGivesNoVerdict) {
  const SettingsVerdict verdict = TrySettings(etcd_, "/bin/false", GetParam(), Env{});
  EXPECT_TRUE(verdict.rejected.empty());
  EXPECT_FALSE(verdict.unchecked.ok());
}

INSTANTIATE_TEST_SUITE_P(Depths, SettingsTrialTest,
                         ::testing::Values(TrialDepth::kSettings, TrialDepth::kServer));

TEST(OfflineProgram, CannotOpenAnIpSocket) {
  Command command;
  command.argv = {"bash", "-c", ": >/dev/udp/127.0.0.1/9"};
  command.is_offline = true;
  const Result<Ended> ended = RunProgram(command, Env{}.After(Seconds(30)));
  ASSERT_TRUE(ended.ok());
  EXPECT_TRUE(HasParts(ended->errors, {"not supported"}));
}

}  // namespace
}  // namespace warden::machine
