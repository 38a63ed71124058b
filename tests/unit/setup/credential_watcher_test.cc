#include "exporter/setup/credential_watcher.h"

#include <gtest/gtest.h>

#include "tests/unit/support/certificates.h"

namespace warden::setup {
namespace {

class CredentialWatcherTest : public ::testing::Test {
 protected:
  CredentialWatcherTest() {
    ca_.Issue("client");
    ca_.Issue("renewed");
    directory_.Write("token", "old");
    service_.config_file = directory_.Write("config.yaml", R"(clusters:
  - name: prod
    endpoints: ["https://127.0.0.1:1"]
    tls: {cert_file: copy-client.crt, key_file: copy-client.key}
)");
    for (const std::string name : {"client.crt", "client.key", "token"}) {
      Copy(name, "copy-" + name);
      service_.credentials.push_back({directory_ / name, directory_ / ("copy-" + name)});
    }
  }

  void Copy(const std::string& from, const std::string& to) {
    directory_.Write(to, testing::ReadText(directory_ / from));
  }

  // Runs a fresh watcher, and returns how often it has requested a restart.
  int Watch(int polls = 3, const Status& outcome = {}) {
    CredentialWatcher watcher(files_, service_, directory_ / "marker");
    int restarts = 0;
    for (int i = 0; i < polls; ++i) {
      last_ = watcher.Poll(SystemClock().Now(), [&] {
        ++restarts;
        return outcome;
      });
    }
    return restarts;
  }

  testing::TempDir directory_;
  testing::CertificateAuthority ca_{directory_};
  PosixFiles files_;
  doctor::InstalledService service_;
  Status last_;
};

TEST_F(CredentialWatcherTest, IgnoresIdenticalRewritesAndTokens) {
  Copy("copy-client.crt", "client.crt");
  directory_.Write("token", "rotated");
  EXPECT_EQ(Watch(), 0);
  EXPECT_TRUE(last_.ok());
}

TEST_F(CredentialWatcherTest, WaitsUntilTheKeyMatchesAndTheFilesHaveSettled) {
  Copy("renewed.crt", "client.crt");
  EXPECT_EQ(Watch(), 0);
  EXPECT_FALSE(last_.ok());
  std::filesystem::remove(directory_ / "client.key");
  EXPECT_EQ(Watch(), 0);
  std::filesystem::create_symlink("renewed.key", directory_ / "client.key");
  EXPECT_EQ(Watch(1), 0);
  EXPECT_EQ(Watch(2), 1);
}

TEST_F(CredentialWatcherTest, WaitsUntilTheCertificateIsValid) {
  ca_.Issue("client", {.not_before_seconds = 3600});
  EXPECT_EQ(Watch(), 0);
}

TEST_F(CredentialWatcherTest, DoesNotRestartAServiceThatCannotStart) {
  ca_.Issue("client");
  std::filesystem::remove(directory_ / "token");
  EXPECT_EQ(Watch(), 0);
  directory_.Write("token", "old");
  directory_.Write("config.yaml", "clusters: [");
  EXPECT_EQ(Watch(), 0);
}

TEST_F(CredentialWatcherTest, RestartsOncePerRenewalEvenIfTheCopiesStayOld) {
  ca_.Issue("client");
  EXPECT_EQ(Watch(), 1);
  EXPECT_EQ(Watch(), 0);
  ca_.Issue("client");
  EXPECT_EQ(Watch(), 1);
}

TEST_F(CredentialWatcherTest, RetriesARejectedRestart) {
  ca_.Issue("client");
  EXPECT_EQ(Watch(3, {Code::kUnavailable, "busy"}), 2);
}

}  // namespace
}  // namespace warden::setup
