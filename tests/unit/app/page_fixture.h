// A server with a status page, and users who may log in to it.
#pragma once

#include <memory>
#include <string>

#include "exporter/app/page_routes.h"
#include "exporter/app/routes.h"
#include "tests/unit/app/runtime_fixture.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/support/bcrypt.h"
#include "tests/unit/support/http_client.h"

namespace warden::app {

using testing::Get;
using testing::HttpHeaders;
using testing::HttpReply;
using testing::Post;

// alice with the password wonder, and bob with tools.
inline const std::string kAlice = "Basic YWxpY2U6d29uZGVy";
inline const std::string kBob = "Basic Ym9iOnRvb2xz";

class PageTest : public RuntimeTest {
 protected:
  void Serve(const std::string& web_config = "", const RouteOptions& options = {}) {
    Start();
    http::Options http{.listen_addresses = {"127.0.0.1:0"}};
    if (!web_config.empty()) http.web_config_file = dir_.Write("web.yml", web_config);
    auto server = http::StartServer(http, MakeRoutes(*host_, options),
                                    MakeObserver(runtime_->instruments(), options, log_), log_);
    ASSERT_TRUE(server.ok()) << server.error().message();
    server_ = *std::move(server);
    port_ = server_->ports().at(0);
  }
  void ServeWithUsers() {
    Serve("basic_auth_users:\n  alice: " + testing::Bcrypt("wonder") +
          "\n  bob: " + testing::Bcrypt("tools") + "\n");
  }
  HttpReply GetAs(const std::string& user, const std::string& path) const {
    return Get(port_, path, {{"Authorization", user}});
  }
  // A backup in the catalogue of prod.
  void AddBackup(int n) {
    const std::string file = backup::SnapshotFile();
    const backup::Manifest manifest = backup::MakeManifest(backup::IdOfBackup(n), file);
    dir_.Write("backups/" + manifest.file, file);
    dir_.Write("backups/" + backup::ManifestName(manifest.id), DumpJson(ToJson(manifest)));
  }

  std::unique_ptr<http::Server> server_;  // ends before the host
  int port_ = 0;
};

inline bool Has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

}  // namespace warden::app
