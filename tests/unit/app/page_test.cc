// The status page over HTTP: its headers, its files, who gets which look.
#include <gtest/gtest.h>

#include <thread>

#include "exporter/page/assets.h"
#include "exporter/page/page.h"
#include "tests/unit/app/page_fixture.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/transcript.h"

namespace warden::app {
namespace {

std::string HeadingOn(const std::string& page) {
  const std::size_t tag = page.find("<h1>");
  if (tag == std::string::npos) return "";
  const std::size_t begin = page.find('>', tag) + 1;
  return page.substr(begin, page.find("</h1>", begin) - begin);
}

TEST_F(PageTest, ShowsEveryClusterWithoutAnybodyLoggedIn) {
  Serve();
  const HttpReply reply = Get(port_, "/");
  EXPECT_EQ(reply.code, 200);
  EXPECT_EQ(reply.headers.at("content-type"), "text/html; charset=utf-8");
  testing::Transcribe(HeadingOn(reply.body));
  EXPECT_TRUE(Has(reply.body, "docs/EtcdClusterUnreachable?"));
  EXPECT_TRUE(Has(reply.body, "docs/EtcdBackupMissing?"));
  const std::string jobs = Get(port_, "/jobs").body;
  EXPECT_TRUE(Has(jobs, "Alertmanager"));
  EXPECT_FALSE(Has(jobs, ">Received<")) << "there is no table of alerts";
  EXPECT_FALSE(Has(reply.body, "method=\"post\""));
  testing::Transcribe(HeadingOn(Get(port_, "/?cluster=watched").body));
}

TEST_F(PageTest, ForbidsWhatDoesNotBelongToIt) {
  Serve();
  const HttpReply reply = Get(port_, "/");
  EXPECT_EQ(reply.headers.at("content-security-policy"), page::kContentSecurityPolicy);
  EXPECT_EQ(reply.headers.at("referrer-policy"), "same-origin");
  EXPECT_EQ(reply.headers.at("x-content-type-options"), "nosniff");
  EXPECT_EQ(reply.headers.at("cache-control"), "no-store");
  EXPECT_FALSE(Get(port_, "/metrics").headers.contains("content-security-policy"));
}

TEST_F(PageTest, EveryViewRequiresTheLoginAndSetsThePolicy) {
  ServeWithUsers();
  for (const page::ViewInfo& each : page::kViews) {
    const std::string path = "/" + std::string(each.path);
    EXPECT_EQ(Get(port_, path).code, 401) << path;
    for (const char* query : {"", "?cluster=prod", "?cluster=watched"}) {
      const HttpReply reply = GetAs(kAlice, path + query);
      ASSERT_EQ(reply.code, 200) << path << query;
      EXPECT_EQ(reply.headers.at("content-security-policy"), page::kContentSecurityPolicy);
    }
  }
  EXPECT_EQ(GetAs(kAlice, "/backups?cluster=moon").code, 404);
}

TEST_F(PageTest, HeadersOfTheWebConfigurationWin) {
  Serve("http_server_config:\n  headers:\n    Content-Security-Policy: \"default-src 'self'\"\n");
  const HttpReply reply = Get(port_, "/");
  EXPECT_EQ(reply.headers.at("content-security-policy"), "default-src 'self'");
  EXPECT_EQ(reply.headers.at("referrer-policy"), "same-origin");
}

TEST_F(PageTest, ItsFilesMayBeKeptForEver) {
  Serve();
  const std::string page = Get(port_, "/").body;
  for (const page::Asset& asset : page::Assets()) {
    EXPECT_TRUE(Has(page, "\"" + page::PathOf(asset) + "\"")) << asset.name;
    const HttpReply reply = Get(port_, "/" + page::PathOf(asset));
    EXPECT_EQ(reply.code, 200);
    EXPECT_EQ(reply.body, asset.body);
    EXPECT_EQ(reply.headers.at("content-type"), asset.content_type);
    EXPECT_TRUE(Has(reply.headers.at("cache-control"), "immutable"));
  }
  EXPECT_EQ(Get(port_, "/static/page.css").code, 404);
  EXPECT_EQ(Get(port_, "/static/../etc/passwd").code, 404);
  EXPECT_EQ(Get(port_, "/static/").code, 404);
}

TEST_F(PageTest, StandsBehindAPrefix) {
  RouteOptions options;
  options.address = *MakePublicAddress("/warden", "https://ops.example/tools/warden");
  Serve("", options);
  EXPECT_EQ(Get(port_, "/").code, 302);
  EXPECT_EQ(Get(port_, "/warden/").code, 200);
  EXPECT_EQ(Get(port_, "/warden/backups").code, 200);
  EXPECT_EQ(Get(port_, "/warden/" + page::PathOf(page::Script())).code, 200);
  EXPECT_EQ(Get(port_, "/warden/api/v1/status").code, 200);
  EXPECT_EQ(Get(port_, "/api/v1/status").code, 404);
}

TEST_F(PageTest, ProgramsGetTheSame) {
  Serve();
  const auto json = ParseJson(Get(port_, "/api/v1/status").body);
  ASSERT_TRUE(json.ok());
  EXPECT_EQ(json->at("all_right"), false);
  ASSERT_EQ(json->at("clusters").size(), 2U);
  EXPECT_EQ(json->at("clusters")[0]["state"], "down");
  const auto one = ParseJson(Get(port_, "/api/v1/status?cluster=watched").body);
  ASSERT_EQ(one->at("clusters").size(), 1U);
  EXPECT_EQ(one->at("clusters")[0]["name"], "watched");
  EXPECT_EQ(Get(port_, "/api/v1/status?cluster=moon").code, 404);
}

TEST_F(PageTest, TellsWhatBecameOfAlerts) {
  Serve();
  EXPECT_EQ(Post(port_, "/api/v1/alerts/webhook", NotificationOf({"f1", "f2"}, "Etcd<b>Down"),
                 {{"Authorization", "Bearer t0ken"}})
                .code,
            202);
  const std::string page = Get(port_, "/jobs?cluster=prod").body;
  EXPECT_TRUE(testing::HasParts(page, {"<caption", " 2 ", "Alertmanager", ">Received<"}));
  EXPECT_TRUE(Has(page, "Etcd&lt;b&gt;Down"));
  EXPECT_TRUE(Has(page, "<span class=\"mark ok\">accepted</span>"));
  EXPECT_TRUE(Has(page, "<span class=\"mark busy\">queued</span>")) << "its job";
}

TEST_F(PageTest, TheHeartbeatLeavesRoomForOtherAlerts) {
  Serve();
  const HttpReply reply = Post(port_, "/api/v1/alerts/webhook", NotificationOf({"f1"}, "Watchdog"),
                               {{"Authorization", "Bearer t0ken"}});
  EXPECT_EQ(reply.code, 200) << reply.body;
  EXPECT_TRUE(runtime_->recent_alerts().NewestFirst().empty());
}

TEST(RecentAlerts, KeepsTheNewest) {
  RecentAlerts alerts;
  for (std::size_t n = 0; n < RecentAlerts::kKept + 10; ++n) {
    alerts.Add({.alertname = std::to_string(n)});
  }
  const auto kept = alerts.NewestFirst();
  ASSERT_EQ(kept.size(), RecentAlerts::kKept);
  EXPECT_EQ(kept.front().alertname, "59");
  EXPECT_EQ(kept.back().alertname, "10");
}

TEST_F(PageTest, ShowsWhatIsInTheCatalogue) {
  Serve();
  AddBackup(1);
  const std::string page = Get(port_, "/backups?cluster=prod&page=-x").body;
  EXPECT_TRUE(Has(page, "id=\"backup-prod-" + backup::IdOfBackup(1) + "\"")) << page;
  EXPECT_TRUE(Has(page, "alert EtcdMemberDown"));
}

TEST_F(PageTest, OneLookServesAllWhoAskWithinIt) {
  Start();
  PageLooks looks;
  const PageLooks::Look first = looks.Get(*runtime_);
  ASSERT_NE(first, nullptr);
  EXPECT_EQ(looks.Get(*runtime_), first);
  looks.Forget();
  const PageLooks::Look second = looks.Get(*runtime_);
  EXPECT_NE(second, first);
  EXPECT_EQ(second->clusters.size(), 2U);
}

TEST_F(PageTest, ALookIsOfOneConfiguration) {
  Start();
  host_->Start();
  PageLooks looks;
  const PageLooks::Look first = looks.Get(*runtime_);
  dir_.Write("warden.yaml", Config() + "# changed\n");
  ASSERT_TRUE(host_->Reload().ok());
  EXPECT_NE(looks.Get(*host_->runtime()), first);
}

TEST_F(PageTest, PagesTakeNoPlaceThatAScrapeNeeds) {
  Start();
  PageLooks looks;
  std::vector<Permits::Permit> scrapes;
  while (auto permit = runtime_->Admit()) scrapes.push_back(std::move(permit));
  EXPECT_EQ(looks.Get(*runtime_), nullptr) << "there is no place";
  scrapes.pop_back();
  const PageLooks::Look look = looks.Get(*runtime_);
  ASSERT_NE(look, nullptr);
  scrapes.push_back(runtime_->Admit());
  EXPECT_NE(scrapes.back(), nullptr) << "the look has given its place back";
  EXPECT_EQ(looks.Get(*runtime_), look) << "what is known needs no place";
}

TEST_F(PageTest, ManyWhoAskAtOnceCauseOneLook) {
  Start();
  PageLooks looks;
  const PageLooks::Look first = looks.Get(*runtime_);
  std::vector<PageLooks::Look> found(8);
  {
    std::vector<std::jthread> threads;
    for (PageLooks::Look& each : found) {
      threads.emplace_back([&] { each = looks.Get(*runtime_); });
    }
  }
  for (const PageLooks::Look& each : found) EXPECT_EQ(each, first);
}

TEST_F(PageTest, SaysSoWhileTooMuchIsGoingOn) {
  Serve();
  std::vector<Permits::Permit> scrapes;
  while (auto permit = runtime_->Admit()) scrapes.push_back(std::move(permit));
  const HttpReply page = Get(port_, "/");
  EXPECT_EQ(page.code, 503);
  EXPECT_EQ(page.headers.at("retry-after"), "1");
  EXPECT_NE(HeadingOn(page.body), "") << page.body;
  EXPECT_EQ(Get(port_, "/api/v1/status").code, 503);
  EXPECT_EQ(Get(port_, "/-/healthy").code, 200);
}

}  // namespace
}  // namespace warden::app
