#include "exporter/webhook/notification.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "exporter/base/json.h"
#include "tests/unit/support/golden_text.h"

namespace warden::webhook {
namespace {

Json GoodAlert() {
  return Json{{"status", "firing"},
              {"labels", {{"alertname", "EtcdDown"}, {"etcd_cluster", "prod"}}},
              {"annotations", {{"summary", "a member is down"}}},
              {"startsAt", "2026-11-23T10:14:00.123456789Z"},
              {"endsAt", "0001-01-01T00:00:00Z"},
              {"generatorURL", "http://prometheus/graph"},
              {"fingerprint", "c0ffee0123456789"}};
}

Json GoodBody() {
  return Json{{"version", "4"},
              {"groupKey", "{}:{alertname=\"EtcdDown\"}"},
              {"truncatedAlerts", 0},
              {"status", "firing"},
              {"receiver", "etcd-warden"},
              {"groupLabels", Json::object()},
              {"commonLabels", Json::object()},
              {"commonAnnotations", Json::object()},
              {"externalURL", "http://alertmanager"},
              {"alerts", Json::array({GoodAlert()})}};
}

TEST(ParseNotification, RestoresTheAlertBehindATrigger) {
  Json body = GoodBody();
  Json& labels = body["alerts"][0]["labels"];
  labels = {{"alertname", "WardenBackupTrigger"},
            {"source_alertname", "EtcdQuorumLost"},
            {"severity", "none"},
            {"source_severity", "critical"},
            {"source_team", "dba"},
            {"namespace", "etcd-warden"},
            {"etcd_cluster", "prod"}};
  const config::Labels original = {{"alertname", "EtcdQuorumLost"},
                                   {"severity", "critical"},
                                   {"team", "dba"},
                                   {"etcd_cluster", "prod"}};
  EXPECT_EQ(ParseNotification(DumpJson(body))->alerts.at(0).labels, original);

  labels["alertname"] = "Other";
  EXPECT_EQ(ParseNotification(DumpJson(body))->alerts.at(0).Label("alertname"), "Other");
}

TEST(ParseNotification, TakesWhatAlertmanagerPosts) {
  const auto notification = ParseNotification(DumpJson(GoodBody()));
  ASSERT_TRUE(notification.ok()) << notification.error().message();
  ASSERT_EQ(notification->alerts.size(), 1U);
  const Alert& alert = notification->alerts[0];
  EXPECT_TRUE(alert.firing);
  EXPECT_EQ(alert.Label("alertname"), "EtcdDown");
  EXPECT_EQ(alert.Label("etcd_cluster"), "prod");
  EXPECT_EQ(alert.Label("nothing"), "");
  EXPECT_EQ(alert.fingerprint, "c0ffee0123456789");
  EXPECT_EQ(alert.starts_at, "2026-11-23T10:14:00.123456789Z");
  EXPECT_EQ(notification->truncated_alerts, 0U);
}

struct Good {
  std::string pointer;
  Json value;
};

TEST(ParseNotification, TakesWhatIsUnusualButRight) {
  Json full = Json::array();
  for (std::size_t i = 0; i < kAlertsMax; ++i) full.push_back(GoodAlert());
  const std::vector<Good> cases = {{"/alerts", Json::array()},
                                   {"/alerts", full},
                                   {"/alerts/0/status", "resolved"},
                                   {"/alerts/0/labels", Json::object()},
                                   {"/alerts/0/endsAt", 17},
                                   {"/alerts/0/startsAt", "0001-01-01T00:00:00Z"},
                                   {"/alerts/0/startsAt", "2026-11-23T12:14:00.5+02:00"},
                                   {"/alerts/0/news", {{"deep", {1, 2, 3}}}},
                                   {"/news", {{"deep", {1, 2, 3}}}},
                                   {"/truncatedAlerts", "many"},
                                   {"/truncatedAlerts", -5},
                                   {"/truncatedAlerts", nullptr},
                                   {"/status", nullptr}};
  for (const Good& c : cases) {
    Json body = GoodBody();
    body[Json::json_pointer(c.pointer)] = c.value;
    const auto notification = ParseNotification(DumpJson(body));
    EXPECT_TRUE(notification.ok()) << c.pointer << ": " << notification.status().message();
    if (notification.ok()) {
      EXPECT_EQ(notification->truncated_alerts, 0U) << c.pointer;
    }
  }
}

TEST(ParseNotification, TakesWhatGrafanaPosts) {
  Json body = GoodBody();
  body["version"] = "1";
  body["orgId"] = 1;
  body["state"] = "alerting";
  body["alerts"][0]["values"] = nullptr;
  body["alerts"][0]["startsAt"] = "2026-12-21T22:12:07.926+01:00";
  const auto notification = ParseNotification(DumpJson(body));
  ASSERT_TRUE(notification.ok()) << notification.error().message();
  EXPECT_EQ(notification->alerts[0].Label("alertname"), "EtcdDown");
}

TEST(ParseNotification, KnowsAnAlertThatIsATest) {
  const auto is_test = [](const Json& labels) {
    Json body = GoodBody();
    body["alerts"][0]["labels"] = labels;
    return ParseNotification(DumpJson(body))->alerts[0].IsTest();
  };
  EXPECT_FALSE(is_test({{"alertname", "EtcdDown"}}));
  EXPECT_FALSE(is_test({{"alertname", "EtcdDown"}, {"test", "false"}}));
  EXPECT_TRUE(is_test({{"alertname", "EtcdDown"}, {"test", "true"}}));
  EXPECT_TRUE(is_test({{"alertname", "TestAlert"}, {"instance", "Grafana"}}));
}

TEST(ParseNotification, CountsTruncatedAlerts) {
  Json body = GoodBody();
  body["truncatedAlerts"] = 7;
  EXPECT_EQ(ParseNotification(DumpJson(body))->truncated_alerts, 7U);
}

struct Bad {
  std::string pointer;
  Json value;
};

TEST(ParseNotification, SaysWhatIsNoNotification) {
  std::string messages;
  const std::vector<Bad> cases = {
      {"/version", nullptr},
      {"/version", 4},
      {"/version", "3"},
      {"/version", ""},
      {"/version", "4\n" + std::string(100, 'x')},
      {"/alerts", nullptr},
      {"/alerts", Json::object()},
      {"/alerts", "x"},
      {"/alerts/0", nullptr},
      {"/alerts/0", "x"},
      {"/alerts/0/status", nullptr},
      {"/alerts/0/status", "FIRING"},
      {"/alerts/0/labels", nullptr},
      {"/alerts/0/labels", Json::array()},
      {"/alerts/0/labels/a\nb", 1},
      {"/alerts/0/labels/alertname", nullptr},
      {"/alerts/0/fingerprint", nullptr},
      {"/alerts/0/fingerprint", 5},
      {"/alerts/0/fingerprint", ""},
      {"/alerts/0/startsAt", nullptr},
      {"/alerts/0/startsAt", 5},
      {"/alerts/0/startsAt", "now"},
      {"/alerts/0/startsAt", "2026-11-23T10:14:00." + std::string(70'000, '0') + "Z"}};
  for (const Bad& c : cases) {
    Json body = GoodBody();
    body[Json::json_pointer(c.pointer)] = c.value;
    const auto notification = ParseNotification(DumpJson(body));
    ASSERT_FALSE(notification.ok()) << c.pointer;
    EXPECT_EQ(notification.error().code(), Code::kInvalidArgument) << c.pointer;
    messages += notification.error().message() + "\n";
  }
  testing::ExpectGoldenText("webhook/invalid-fields", messages);
}

TEST(ParseNotification, NamesTheAlertAtFault) {
  Json body = GoodBody();
  body["alerts"].push_back(GoodAlert());
  body["alerts"].push_back(Json::object());
  EXPECT_TRUE(ParseNotification(DumpJson(body)).error().message().starts_with("alerts[2].status"));
}

TEST(ParseNotification, CountsWhatIsTooMuchAsTruncated) {
  Json body = GoodBody();
  for (std::size_t i = 0; i < kAlertsMax; ++i) body["alerts"].push_back(GoodAlert());
  body["truncatedAlerts"] = 3;
  const auto notification = ParseNotification(DumpJson(body));
  ASSERT_TRUE(notification.ok()) << notification.error().message();
  EXPECT_EQ(notification->alerts.size(), kAlertsMax);
  EXPECT_EQ(notification->truncated_alerts, 4U);
  EXPECT_TRUE(notification->is_over_limit);
}

std::string Repeat(const std::string& text, std::size_t times) {
  std::string all;
  for (std::size_t i = 0; i < times; ++i) all += text;
  return all;
}

TEST(ParseNotification, RefusesWhatIsNoJsonObject) {
  std::string messages;
  constexpr std::size_t kMillion = 1'000'000;
  const std::string good = DumpJson(GoodBody());
  const std::vector<std::string> bodies = {"",
                                           "version=4",
                                           good + good,
                                           good.substr(0, good.size() - 1),
                                           "{\"version\":\"4\xff\"}",
                                           "{'version':'4'}",
                                           "{\"version\":\"4\",}",
                                           "{\"a\":1e999}",
                                           "[]",
                                           "null",
                                           "4",
                                           "\"4\"",
                                           Repeat("[", kMillion),
                                           Repeat("{\"a\":", kMillion),
                                           Repeat("[", kMillion) + Repeat("]", kMillion),
                                           "{\"x\":" + Repeat("[", 32) + Repeat("]", 32) + "}"};
  for (const std::string& body : bodies) {
    const auto notification = ParseNotification(body);
    ASSERT_FALSE(notification.ok()) << body.substr(0, 80);
    EXPECT_EQ(notification.error().code(), Code::kInvalidArgument) << body.substr(0, 80);
    messages += notification.error().message() + "\n";
  }
  testing::ExpectGoldenText("webhook/invalid-bodies", messages);
}

}  // namespace
}  // namespace warden::webhook
