// The two answers, the database chart, and the views behind the navigation bar.
#include <gtest/gtest.h>

#include "tests/unit/page/pages.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/incident.h"

namespace warden::page {
namespace {

using testing::BackupsOf;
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

// The class of an answer, which gives it its color.
std::string ToneOf(const std::string& answer, std::vector<Cluster> clusters) {
  const Markup markup = ReadMarkup(SoundPage(ModelOf(std::move(clusters)), Visitor()));
  for (const testing::Element& element : markup.elements) {
    const auto name = element.attributes.find("data-answer");
    if (name != element.attributes.end() && name->second == answer)
      return element.attributes.at("class");
  }
  return "";
}

TEST(PageAnswers, OnlyEvidenceIsGreen) {
  using health::CheckState;
  Cluster good = HealthyCluster("good");
  EXPECT_EQ(ToneOf("recovery", {good}), "answer unknown") << "the checks have not run";
  good.recovery = health::Recoverability::Uniform({.state = CheckState::kVerified});
  EXPECT_EQ(ToneOf("recovery", {good}), "answer ok");
  EXPECT_EQ(ToneOf("health", {good}), "answer ok");

  const auto expect_not_green = [&](const std::string& answer, Cluster other) {
    other.name = "other";
    EXPECT_NE(ToneOf(answer, {other}), "answer ok");
    EXPECT_EQ(ToneOf(answer, {good, other}), ToneOf(answer, {other})) << "the worst one counts";
  };
  for (const health::CheckId id : health::kAllChecks) {
    for (const CheckState state :
         {CheckState::kNotConfigured, CheckState::kNotChecked, CheckState::kFailed}) {
      Cluster other = good;
      other.recovery.value()[id].state = state;
      expect_not_green("recovery", other);
    }
  }
  for (const State state : {State::kDown, State::kDegraded, State::kUnknown}) {
    Cluster other = good;
    other.state = state;
    expect_not_green("health", other);
  }
  Cluster other = good;
  other.backups.reset();
  expect_not_green("recovery", other);
  other.alarms = {"NOSPACE of m1"};
  expect_not_green("health", other);
}

TEST(PageChecks, AddTheClusterOnlyToCommandsThatAcceptIt) {
  Cluster cluster = HealthyCluster();
  health::Recoverability& recovery = cluster.recovery.emplace(health::Recoverability{});
  recovery[health::CheckId::kData].next_step = Remedy("run ", {"backup take"});
  recovery[health::CheckId::kOffsite].next_step = Remedy("see ", {"help", {"destinations"}});
  const std::string page = SoundPage(ModelOf({cluster}), Visitor());
  EXPECT_TRUE(Has(page, " backup take --cluster prod</code>"));
  EXPECT_TRUE(Has(page, " help destinations</code>"));
}

TEST(PageViews, ShowBackupsJobsAndDrills) {
  Cluster cluster = DegradedCluster();
  const Model model = ModelOf({cluster});
  for (const auto& [view, name] :
       {std::pair(View::kBackups, "page_backups"), std::pair(View::kJobs, "page_jobs"),
        std::pair(View::kDrills, "page_drills")}) {
    warden::testing::ExpectGoldenText(name, TextOf(SoundPage(model, Viewing(view)), "main"));
  }
  cluster.name = "watched";
  cluster.backups.reset();
  for (const ViewInfo& each : kViews) {
    Reader reader = Viewing(each.view);
    const Model both = ModelOf({DegradedCluster(), cluster});
    EXPECT_TRUE(Has(SoundPage(both, reader), std::string(each.path) + "?cluster=watched"));
    reader.cluster = "watched";
    EXPECT_TRUE(Has(SoundPage(both, reader), "href=\"jobs?cluster=watched\""))
        << "it stays selected";
  }
}

TEST(PageViews, OfferToRestoreEveryBackupExceptAQuarantinedOne) {
  const Cluster cluster = DegradedCluster();
  const std::string page = SoundPage(ModelOf({cluster}), Viewing(View::kBackups));
  for (const backup::Brief& each : cluster.backups.value().backups()) {
    EXPECT_EQ(Has(page, " recover --from " + each.id + " --cluster"), each.quarantined.empty());
  }
}

TEST(PageViews, ListEachBackupOnExactlyOnePage) {
  constexpr int kCount = 2 * kBackupsPerPage + 1;
  Cluster cluster = HealthyCluster();
  BackupsOf(kCount).AddTo(cluster);
  const Model model = ModelOf({cluster});
  Reader reader = Viewing(View::kBackups);
  std::string pages;
  for (reader.page_number = 1; reader.page_number <= 3; ++reader.page_number)
    pages += SoundPage(model, reader);
  for (int n = 1; n <= kCount; ++n) {
    const std::string row = "id=\"backup-prod-" + backup::IdOfBackup(n) + "\"";
    EXPECT_TRUE(Has(pages, row) && pages.find(row) == pages.rfind(row)) << n;
  }
  EXPECT_TRUE(Has(SoundPage(model, reader), "Page 3 of 3")) << "a page past the end";
  reader.backup = backup::IdOfBackup(20);
  EXPECT_TRUE(Has(SoundPage(model, reader), reader.backup + "\" open>"));
}

TEST(PageViews, ShowKeyNamesOnlyAfterALogin) {
  Cluster cluster = HealthyCluster();
  cluster.changes = archive::RecentChanges{.since = kNow - Seconds(600),
                                           .incidents = {{.id = "7-a",
                                                          .began = kNow,
                                                          .is_routine = false,
                                                          .keys = 1,
                                                          .resources = {{"/private/", {}}},
                                                          .examples = {"/private/<b>"}}}};
  const Model model = ModelOf({cluster});
  for (const ViewInfo& each : kViews) {
    const std::string page = SoundPage(model, Viewing(each.view));
    EXPECT_FALSE(Has(page, "/private/") || Has(page, "1 incident")) << each.title;
  }
  Reader reader = Viewing(View::kKeys, Operator());
  reader.may_see_keys = true;
  EXPECT_TRUE(Has(SoundPage(model, reader), "/private/&lt;b&gt;"));
}

TEST(PageDatabase, ShowsTheGrowthOfTheFullestMemberSinceTheOldestRecentBackup) {
  Cluster cluster = HealthyCluster();
  BackupsOf backups(3);
  backups.listing.backups[1].size_bytes = 10'000'000;
  backups.listing.backups[2].created = kNow - std::chrono::days(8);
  backups.AddTo(cluster);
  Member& fullest = cluster.members[1];
  fullest.status.value().db_bytes = 30'000'000;
  fullest.quota = {.bytes = 40'000'000};
  std::string page = SoundPage(ModelOf({cluster}), Visitor());
  for (const char* part : {"fullest member: m2", "(75 %)", "quota 40 MB", "grew by 20 MB"})
    EXPECT_TRUE(Has(page, part)) << part;

  for (Member& member : cluster.members) member.quota = {};
  page = SoundPage(ModelOf({cluster}), Visitor());
  EXPECT_TRUE(Has(page, "unknown quota"));
  EXPECT_FALSE(Has(page, "<meter"));
}

TEST(IncidentLog, CountsResolvedIncidentsThatItDoesNotShow) {
  warden::testing::Incident incident;
  incident.Pass(Seconds(30));
  incident.sync_seconds[1] = 0.7;
  incident.Pass(Seconds(120));
  incident.sync_seconds[1] = 0.002;
  incident.Pass(Seconds(600));
  Cluster cluster = HealthyCluster();
  cluster.incidents.assign(12, incident.history.incidents.incidents().front());
  EXPECT_TRUE(Has(SoundPage(ModelOf({cluster}), Visitor()), "0 ongoing, 12 resolved"));
}

}  // namespace
}  // namespace warden::page
