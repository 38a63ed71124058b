#include "exporter/page/page.h"

#include <gtest/gtest.h>

#include "exporter/base/text.h"
#include "exporter/page/assets.h"
#include "tests/unit/page/pages.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/incident.h"

namespace warden::page {
namespace {

using testing::BackupsOf;
using testing::ClusterOf;
using testing::DegradedCluster;
using testing::Has;
using testing::HealthyCluster;
using testing::kNow;
using testing::Markup;
using testing::ModelOf;
using testing::Operator;
using testing::ReadMarkup;
using testing::SoundPage;
using testing::TextOf;
using testing::Viewing;
using testing::Visitor;
using warden::testing::FailStatus;
using warden::testing::MakeView;

TEST(Page, WithoutClustersThereIsAPage) {
  const std::string page = SoundPage(ModelOf({}), Visitor());
  warden::testing::ExpectGoldenText("page_empty", TextOf(page, "main"));
}

TEST(Page, AHealthyClusterIsAllRight) {
  const std::string page = SoundPage(ModelOf({HealthyCluster()}), Visitor());
  warden::testing::ExpectGoldenText("page_healthy", TextOf(page, "html"));
  EXPECT_TRUE(Has(page, "<b>m1</b> <span class=\"role\">leader</span>"));
  EXPECT_FALSE(Has(page, "class=\"findings"));
  EXPECT_TRUE(Has(page, "<time datetime=\"2026-11-23T10:15:04.000Z\""));
}

TEST(Page, TellsAnIncidentFromItsBeginningToItsEnd) {
  warden::testing::Incident incident;
  incident.Pass(Seconds(30));
  incident.sync_seconds[1] = 0.7;
  incident.Pass(Seconds(120));
  incident.sync_seconds[1] = 0.002;
  incident.Pass(Seconds(600));
  Cluster cluster = HealthyCluster();
  cluster.incidents = incident.history.incidents.incidents();
  const std::string page = SoundPage(ModelOf({cluster}), Visitor());
  warden::testing::ExpectGoldenText("page_resolved_incident", TextOf(page, "main"));
}

TEST(Page, ShowsTheEventsAndChartsOfTheLastHour) {
  warden::testing::Incident incident;
  incident.Pass(Seconds(60));
  incident.sync_seconds[1] = 1.2;
  incident.Pass(Seconds(60));
  incident.sync_seconds[1] = 0.002;
  incident.Pass(Seconds(60));
  health::Cluster cluster = HealthyCluster();
  health::AddTimeline(cluster, incident.history.timeline);
  const std::string page = SoundPage(ModelOf({cluster}), Visitor());
  warden::testing::ExpectGoldenText("page_last_hour", TextOf(page, "main"));
  EXPECT_TRUE(Has(page, "<svg class=\"chart\"")) << page;
}

TEST(Page, SaysWhatIsWrongAndWhatToDo) {
  const std::string page =
      SoundPage(ModelOf({DegradedCluster(), HealthyCluster("other")}), Visitor());
  warden::testing::ExpectGoldenText("page_degraded", TextOf(page, "main"));
  EXPECT_TRUE(Has(page, "href=\"docs/EtcdMemberUnreachable?cluster=prod\""));
  EXPECT_LT(page.find("id=\"cluster-prod\""), page.find("id=\"cluster-other\""));
}

TEST(Page, ShowsEachFindingOnceThenMembersThenBackups) {
  const std::string page = SoundPage(ModelOf({DegradedCluster()}), Visitor());
  for (const char* cause : {"status: timeout", "403 Forbidden"}) {
    EXPECT_LT(page.find(cause), page.find("id=\"members-prod\"")) << cause;
    EXPECT_EQ(page.find(cause), page.rfind(cause)) << cause;
  }
}

TEST(Page, TheTimelineShowsEveryKindOfBackup) {
  const std::string page = SoundPage(ModelOf({DegradedCluster()}), Visitor());
  for (const char* symbol : {"3", "2", "0", "bad", "pin", "copy", "next"}) {
    EXPECT_TRUE(Has(page, "<use href=\"#mark-" + std::string(symbol) + "\"")) << symbol;
  }
  const std::size_t label = page.find("aria-label=", page.find("class=\"timeline\""));
  EXPECT_TRUE(warden::testing::HasParts(page.substr(label, page.find('>', label) - label),
                                        {"prod", "12 ", "11 h"}));
}

TEST(Page, NamesFromElsewhereStayText) {
  constexpr const char* kHostile = "</td><script>alert(1)</script>\"'<img src=x onerror=y>&\xff\n";
  etcd::ClusterView view = MakeView(3, "3.6.1");
  etcd::MemberList list = warden::testing::MakeList(3);
  for (etcd::Member& member : list) member.name = kHostile;
  warden::testing::SetList(view, list);
  view.endpoints[0].status.value->version = kHostile;
  FailStatus(view.endpoints[1]);
  view.endpoints[1].status.error->message = kHostile;
  view.endpoints[1].endpoint.url = kHostile;
  Cluster cluster = ClusterOf(view, "prod", list);
  BackupsOf backups;
  backup::Manifest& newest = backups.listing.backups[0];
  newest.backup_class = newest.quarantined = newest.trigger.schedule = kHostile;
  newest.holds = {{.by = kHostile, .since = kNow, .reason = kHostile}};
  backups.destinations = {{.name = kHostile,
                           .state = {.last_attempt = kNow, .failures = 1, .error = kHostile},
                           .copies = backup::Summarize({.backups = {newest}})}};
  backups.jobs = {{.id = kHostile,
                   .state = backup::JobState::kFailed,
                   .trigger = {.kind = backup::TriggerKind::kWebhook, .alertname = kHostile},
                   .created = kNow,
                   .stage = kHostile,
                   .error = kHostile,
                   .notes = {kHostile}}};
  backups.drills = std::vector<drill::DrillReceipt>{{.id = kHostile,
                                                     .backup_id = kHostile,
                                                     .destination = kHostile,
                                                     .finished = kNow,
                                                     .failed_step = kHostile,
                                                     .error = kHostile,
                                                     .etcd_version = kHostile}};
  backups.AddTo(cluster);
  Model model = ModelOf({cluster});
  model.has_webhook = true;
  model.alerts = {{.at = kNow,
                   .alertname = kHostile,
                   .cluster = kHostile,
                   .decision = kHostile,
                   .reason = kHostile,
                   .job = kHostile}};
  Reader reader = Operator();
  reader.message = reader.state = kHostile;
  reader.user = kHostile;
  for (const char* wanted : {"prod", "", kHostile}) {
    reader.cluster = wanted;
    if (std::string_view(wanted).empty()) reader.state = "";
    for (const ViewInfo& each : kViews) {
      const std::string page = SoundPage(model, Viewing(each.view, reader));
      EXPECT_FALSE(Has(page, "<script>"));
      EXPECT_FALSE(Has(page, "<img"));
      EXPECT_TRUE(Has(page, "&lt;script&gt;")) << page;
    }
  }
  EXPECT_FALSE(Has(RenderMessage(kHostile, kHostile, "../"), "<script>"));
}

TEST(Page, OnlyWhoMayActHasForms) {
  Model model = ModelOf({DegradedCluster()});
  const std::string visitor = SoundPage(model, Viewing(View::kBackups));
  EXPECT_FALSE(Has(visitor, "method=\"post\"")) << visitor;
  EXPECT_TRUE(Has(visitor, "--web.config.file"));
  const std::string page = SoundPage(model, Viewing(View::kBackups, Operator()));
  EXPECT_FALSE(Has(page, "--web.config.file"));
  EXPECT_TRUE(Has(page, "<form method=\"post\" action=\"actions/take\">"));
  EXPECT_TRUE(Has(page, "name=\"token\" value=\"t4ke\""));
  EXPECT_TRUE(Has(page, "<form method=\"post\" action=\"actions/pin\">"));
  EXPECT_TRUE(Has(page, "name=\"token\" value=\"p1n\""));
  EXPECT_TRUE(Has(page, "<form method=\"post\" action=\"actions/unpin\">"));
  // A form whose token is missing or another's would only fail.
  const Markup markup = ReadMarkup(page);
  for (std::size_t i = 0; i < markup.elements.size(); ++i) {
    const auto& element = markup.elements[i];
    if (element.name != "form" || !Has(element.attributes.at("action"), "actions/")) continue;
    const std::string action = element.attributes.at("action").substr(8);
    const std::string token = action == "take" ? "t4ke" : action == "pin" ? "p1n" : "unp1n";
    bool found = false;
    for (std::size_t j = i + 1; j < i + 5 && j < markup.elements.size(); ++j) {
      const auto& attributes = markup.elements[j].attributes;
      if (!attributes.contains("name") || attributes.at("name") != "token") continue;
      found = attributes.at("value") == token;
    }
    EXPECT_TRUE(found) << action;
  }
  // Without a section `backup` there is nothing to take.
  model.clusters[0].backups.reset();
  EXPECT_FALSE(Has(SoundPage(model, Operator()), "actions/"));
}

TEST(Page, TellsALostQuorumFromAFailedDrill) {
  const auto headline = [](std::vector<Cluster> clusters) {
    return TextOf(SoundPage(ModelOf(std::move(clusters)), Visitor()), "h1");
  };
  Cluster lost = HealthyCluster();
  lost.state = State::kDown;
  Cluster silent = lost;
  silent.findings.push_back({.severity = Severity::kError, .alert = "EtcdClusterUnreachable"});
  Cluster full = DegradedCluster();
  full.alarms = {"NOSPACE of m1"};
  Cluster undrilled = HealthyCluster();
  undrilled.findings.push_back(
      {.severity = Severity::kWarning, .subject = "backups", .alert = "EtcdRestoreDrillFailed"});
  std::string headlines;
  for (const Cluster& cluster : {lost, silent, full, undrilled}) headlines += headline({cluster});
  lost.name = "lost";
  full.name = "full";
  const Cluster other = HealthyCluster("other");
  headlines += headline({undrilled, other});
  headlines += headline({undrilled, lost, full, other});
  warden::testing::ExpectGoldenText("page_headlines", headlines);
}

Model Fleet(int count) {
  std::vector<Cluster> clusters;
  for (int n = 1; n <= count; ++n) {
    const std::string name = "cluster-" + std::to_string(n);
    clusters.push_back(n % 50 == 7 ? DegradedCluster(name) : HealthyCluster(name));
  }
  return ModelOf(std::move(clusters));
}

TEST(Page, ManyClustersAreATable) {
  const Model model = Fleet(200);
  const std::string page = SoundPage(model, Visitor());
  EXPECT_TRUE(warden::testing::HasParts(TextOf(page, "h1"), {"4 ", " 200 "}));
  EXPECT_LT(page.size(), 300UL * 1024);
  EXPECT_FALSE(Has(page, "id=\"cluster-cluster-7\"")) << "details are on a page of their own";
  EXPECT_LT(page.find("row-cluster-7\""), page.find("row-cluster-1\"")) << "the worst first";
  EXPECT_TRUE(Has(page, "<a href=\"./?cluster=cluster-7\">cluster-7</a>"));
  Reader reader = Visitor();
  reader.cluster = "cluster-7";
  const std::string one = SoundPage(model, reader);
  EXPECT_FALSE(Has(one, "cluster-70"));
  warden::testing::ExpectGoldenText("page_one_cluster", TextOf(one, "main"));
}

TEST(Page, TheListIsFilteredWithoutScriptsToo) {
  const Model model = Fleet(60);
  Reader reader = Visitor();
  reader.state = "degraded";
  std::string page = SoundPage(model, reader);
  EXPECT_TRUE(Has(page, "row-cluster-7\""));
  EXPECT_FALSE(Has(page, "row-cluster-8\""));
  EXPECT_TRUE(Has(page, "aria-current=\"true\""));
  EXPECT_TRUE(Has(page, "id=\"cluster-cluster-7\"")) << "few are shown in full";
  reader.state = "backups";
  EXPECT_TRUE(Has(SoundPage(model, reader), "row-cluster-57\""));
  reader = Visitor();
  reader.cluster = "ster-2";
  page = SoundPage(model, reader);
  EXPECT_TRUE(Has(page, "row-cluster-29\""));
  EXPECT_FALSE(Has(page, "row-cluster-30\""));
  EXPECT_TRUE(Has(page, "name=\"cluster\" type=\"search\" value=\"ster-2\""));
  reader.cluster = "moon";
  reader.state = "down";
  page = SoundPage(model, reader);
  warden::testing::ExpectGoldenText("page_none_down", TextOf(page, "main"));
  reader.state = "backups";
  warden::testing::ExpectGoldenText("page_no_backup_problems",
                                    TextOf(SoundPage(model, reader), "main"));
}

TEST(Page, TellsWhatBecameOfAlerts) {
  Model model = ModelOf({HealthyCluster()});
  EXPECT_FALSE(Has(SoundPage(model, Viewing(View::kJobs)), "id=\"heading-alerts\""));
  model.has_webhook = true;
  EXPECT_TRUE(Has(SoundPage(model, Viewing(View::kJobs)), "id=\"heading-alerts\""));
  model.alerts = {{.at = kNow - Seconds(30),
                   .alertname = "EtcdNoLeader",
                   .cluster = "prod",
                   .firing = true,
                   .decision = "accepted",
                   .job = backup::IdOfBackup(9)},
                  {.at = kNow - Seconds(60),
                   .alertname = "EtcdDown",
                   .decision = "no_match",
                   .reason = "it names no cluster"}};
  const std::string page = SoundPage(model, Viewing(View::kJobs));
  EXPECT_TRUE(Has(page, "<a href=\"api/v1/jobs/" + backup::IdOfBackup(9) + "\">"));
  EXPECT_TRUE(Has(page, "EtcdDown (resolved)"));
  EXPECT_TRUE(Has(page, "it names no cluster"));
}

TEST(Page, AMessageIsShownAtTheTop) {
  Reader reader = Visitor();
  reader.message = "Backup x is pinned.";
  for (const char* cluster : {"", "prod"}) {
    reader.cluster = cluster;
    EXPECT_TRUE(Has(SoundPage(ModelOf({HealthyCluster()}), reader),
                    "role=\"status\">Backup x is pinned.</p>"));
  }
}

TEST(RenderMessage, LeadsBackFromWhereverItIs) {
  const std::string page = RenderMessage("Not done", "Why & why not", "../");
  EXPECT_TRUE(ReadMarkup(page).problems.empty()) << page;
  EXPECT_TRUE(Has(page, "<a href=\"../\">"));
  EXPECT_TRUE(Has(page, "href=\"../static/page."));
  EXPECT_TRUE(Has(page, "Why &amp; why not"));
}

TEST(Assets, HaveTheirContentInTheirNames) {
  ASSERT_EQ(Assets().size(), 3U);
  EXPECT_TRUE(StyleSheet().name.ends_with(".css"));
  EXPECT_TRUE(Has(std::string(StyleSheet().body), "prefers-color-scheme: dark"));
  EXPECT_TRUE(Has(std::string(Script().body), "\"use strict\""));
  EXPECT_TRUE(Icon().body.starts_with("<svg"));
  EXPECT_EQ(PathOf(Script()), "static/" + std::string(Script().name));
  EXPECT_EQ(FindAsset(Script().name), &Script());
  EXPECT_EQ(FindAsset("page.js"), nullptr);
  for (const Asset& asset : Assets()) {
    // No request leaves for elsewhere.
    EXPECT_FALSE(Has(std::string(asset.body), "url(")) << asset.name;
    EXPECT_FALSE(Has(std::string(asset.body), "@import")) << asset.name;
  }
}

TEST(Page, TellsTheExpiryOfAMemberFromThatOfItsCa) {
  const WallTime leaf = kNow + std::chrono::hours(90 * 24);
  const WallTime ca = kNow + std::chrono::hours(30 * 24);
  etcd::ClusterView view = MakeView(3, "3.6.1");
  view.endpoints[0].certificate = {.leaf_not_after = leaf, .chain_not_after = ca};
  const std::string page = SoundPage(ModelOf({ClusterOf(view)}), Visitor());
  EXPECT_TRUE(Has(page, FormatTime(leaf)));
  EXPECT_TRUE(Has(page, FormatTime(ca)));
}

TEST(PageHeadline, ChangesWhileAMemberIsDownForMaintenance) {
  for (Model model : {ModelOf({HealthyCluster()}), ModelOf({HealthyCluster(), HealthyCluster()})}) {
    const std::string healthy = TextOf(Render(model, Visitor()), "h1");
    model.clusters[0].maintenance = etcd::MaintenanceWindow{.until = kNow + Seconds(600)};
    --model.clusters[0].voters_working;
    EXPECT_NE(TextOf(Render(model, Visitor()), "h1"), healthy);
  }
}

}  // namespace
}  // namespace warden::page
