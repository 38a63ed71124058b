#include "exporter/offsite/local_remote.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/variables.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::offsite {
namespace {

constexpr const char* kRemotes = R"(
[disk]
type = local
[nas]
type = alias
remote = /var/lib/nas
[secret]
type = crypt
remote = nas:encrypted
[server]
type = sftp
[wrapped]
type = crypt
remote = server:/backups
[inline]
type = chunker
remote = :local,links=true:/srv
[both]
type = union
upstreams = server:etcd "/mnt/a b" /mnt/old:ro
[loop]
type = alias
remote = loop:
)";

class LocalRemoteTest : public ::testing::Test {
 protected:
  Result<std::vector<Files::Path>> Resolve(const std::string& remote) {
    config::DestinationConfig destination;
    destination.remote = remote;
    destination.rclone_config = directory_.Write("rclone.conf", kRemotes);
    destination.environment = CurrentVariables();
    destination.environment->emplace("RCLONE_CONFIG_VARIABLE_TYPE", "local");
    return ListLocalDirectories(destination, Env().After(Seconds(60)));
  }

  testing::TempDir directory_;
};

TEST_F(LocalRemoteTest, FollowsWrappersToTheirDirectories) {
  const std::map<std::string, std::vector<Files::Path>> expected = {
      {"/mnt/share", {"/mnt/share"}},
      {"disk:/srv/prod", {"/srv/prod"}},
      {"nas:prod", {"/var/lib/nas/prod"}},
      {"secret:prod", {"/var/lib/nas/encrypted/prod"}},
      {"inline:prod", {"/srv/prod"}},
      {"both:prod", {"/mnt/a b/prod"}},
      {"variable:/srv", {"/srv"}},
      {"wrapped:prod", {}},
      {"s3://bucket/prod", {}}};
  for (const auto& [remote, directories] : expected) {
    const auto found = Resolve(remote);
    ASSERT_TRUE(found.ok()) << remote << ": " << found.error().message();
    EXPECT_EQ(*found, directories) << remote;
  }
}

TEST_F(LocalRemoteTest, RefusesALoop) {
  EXPECT_EQ(Resolve("loop:prod").status().code(), Code::kInvalidArgument);
}

}  // namespace
}  // namespace warden::offsite
