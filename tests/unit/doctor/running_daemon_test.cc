#include "exporter/doctor/running_daemon.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <future>

#include "exporter/base/act_as_owner.h"
#include "exporter/base/env.h"
#include "exporter/base/host.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::doctor {
namespace {

class DaemonSocket : public ::testing::Test {
 protected:
  // The daemon identifies itself by `label` in place of its address.
  std::unique_ptr<LocalServer> Serve(const Files::Path& file, const std::string& label) const {
    return *ServeReports(file, cluster_, [label](const std::optional<std::string>& name) {
      return DaemonReport{.listen_address = label, .readings = Json(name.value_or("itself"))};
    });
  }
  Result<DaemonReport> Ask(const Files::Path& file, DaemonTopic topic = DaemonTopic::kCluster) {
    return AskDaemon(file, cluster_, topic, Env().After(Seconds(20)));
  }

  const testing::TempDir dir_;
  const Files::Path file_ = dir_.Write("a.yaml", "");
  config::ClusterConfig cluster_{.name = "prod"};
};

TEST_F(DaemonSocket, BelongsToOneConfiguration) {
  const Files::Path deep = dir_ / std::string(200, 'd');
  std::filesystem::create_directory(deep);
  std::filesystem::create_directory_symlink(deep, dir_ / "link");
  auto first = Serve(file_, "first");
  const auto second = Serve(deep / "a.yaml", "second");
  EXPECT_EQ(Ask(file_)->readings, "prod");
  EXPECT_EQ(Ask(file_, DaemonTopic::kItself)->readings, "itself");
  EXPECT_EQ(Ask(std::filesystem::relative(file_))->listen_address, "first");
  EXPECT_EQ(Ask(dir_ / "link/a.yaml")->listen_address, "second");
  std::filesystem::create_symlink(file_, dir_ / "link.yaml");
  EXPECT_EQ(Ask(dir_ / "link.yaml")->listen_address, "first");
  first.reset();
  EXPECT_EQ(Ask(file_).status().code(), Code::kNotFound);
}

TEST_F(DaemonSocket, IsFoundByTheEndpointWithoutAConfiguration) {
  cluster_.endpoints.emplace_back().url = "unix://" + (dir_ / "etcd").string();
  const auto server = Serve("", "exporter");
  EXPECT_EQ(Ask("")->listen_address, "exporter");
  cluster_.endpoints.front().url += "2";
  EXPECT_EQ(Ask("").status().code(), Code::kNotFound);
}

TEST_F(DaemonSocket, IsTrustedOnlyIfItsUserOwnsTheFiles) {
  if (!IsRoot()) GTEST_SKIP() << "only root can act as others";
  constexpr unsigned kOtherUser = 54321;
  const Files::Path owned = dir_.Write("owned", "");
  ASSERT_EQ(::chown(owned.c_str(), kOtherUser, kOtherUser), 0);
  std::unique_ptr<LocalServer> other;
  {
    const Result<ActAsOwner> acting = ActAsOwner::Of(owned);
    ASSERT_TRUE(acting.ok());
    other = Serve(file_, "other");
  }
  EXPECT_EQ(Ask(file_).status().code(), Code::kPermissionDenied);
  auto own = Serve(file_, "own");
  EXPECT_EQ(Ask(file_)->listen_address, "own");
  own.reset();
  cluster_.backup.emplace().directory = owned;
  EXPECT_EQ(Ask(file_)->listen_address, "other");
}

TEST_F(DaemonSocket, GivesUpOnADaemonThatHangs) {
  std::promise<void> release;
  const auto server = ServeReports(file_, cluster_, [wait = release.get_future().share()](auto&) {
    wait.wait();
    return DaemonReport();
  });
  const auto report =
      AskDaemon(file_, cluster_, DaemonTopic::kItself, Env().After(Milliseconds(50)));
  EXPECT_EQ(report.status().code(), Code::kDeadlineExceeded);
  release.set_value();
}

TEST(LocalSocket, ComesBackAfterItsDirectoryIsEmptied) {
  const testing::TempDir dir("/tmp");
  const auto echo = [](const std::string& request) { return request; };
  auto server = *LocalServer::Start(dir / "s", echo);
  ASSERT_TRUE(std::filesystem::remove(dir / "s"));
  const Deadline deadline = Env().After(Seconds(20));
  while (!LocalClient().Connect(dir / "s").ok() && SystemClock().Steady() < deadline.at)
    Pause(Milliseconds(50), deadline.stop);
  const LocalClient client;
  ASSERT_TRUE(client.Connect(dir / "s").ok());
  EXPECT_EQ(*client.Ask("hello", deadline), "hello");
  EXPECT_EQ(std::filesystem::status(dir / "s").permissions(), std::filesystem::perms(0600));
  server.reset();
  EXPECT_FALSE(std::filesystem::exists(dir / "s"));
}

TEST(LocalSocket, IsPrivateAndLimitsRequests) {
  const testing::TempDir dir("/tmp");
  const auto reply = [](const std::string& /*request*/) { return std::string(4 << 20, 'x'); };
  EXPECT_FALSE(LocalServer::Start(dir / std::string(200, 's'), reply).ok());
  auto server = *LocalServer::Start(dir / "s", reply);
  EXPECT_EQ(std::filesystem::status(dir / "s").permissions(), std::filesystem::perms(0600));
  std::filesystem::create_symlink(dir / "s", dir / "link");
  EXPECT_FALSE(LocalClient().Connect(dir / "link").ok());
  const auto ask = [&](std::size_t bytes) {
    const LocalClient client;
    EXPECT_EQ(*client.Connect(dir / "s"), EffectiveUser());
    const auto response = client.Ask(std::string(bytes, 'r'), Env().After(Seconds(20)));
    return response.ok() ? response->size() : 0;
  };
  EXPECT_EQ(ask(1 << 20), 0U);
  EXPECT_EQ(ask(10), 4U << 20);
  server.reset();
  EXPECT_FALSE(std::filesystem::exists(dir / "s"));
}

}  // namespace
}  // namespace warden::doctor
