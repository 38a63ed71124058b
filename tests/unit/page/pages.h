// Renders pages for the tests of all views, and checks their markup.
#pragma once

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>

#include "exporter/base/text.h"
#include "tests/unit/page/markup.h"
#include "tests/unit/page/models.h"

namespace warden::page::testing {

// Returns the text inside the first such element, with a line for each block.
inline std::string TextOf(const std::string& page, const std::string& element) {
  const std::set<std::string> blocks = {"/caption", "/dd", "/div", "/h1",      "/h2",    "/h3",
                                        "/h4",      "/li", "/p",   "/summary", "/title", "/tr"};
  const std::size_t end = page.find("</" + element + ">");
  std::string text;
  std::string line;
  for (std::size_t at = page.find("<" + element); at < end;) {
    const std::size_t begin = page.find('>', at) + 1;
    if (blocks.contains(page.substr(at + 1, begin - at - 2)) && !line.empty()) {
      text += std::exchange(line, "") + "\n";
    }
    at = page.find('<', begin);
    const std::string_view piece = Trim(std::string_view(page).substr(begin, at - begin));
    if (!piece.empty() && !line.empty()) line += ' ';
    line += piece;
  }
  return line.empty() ? text : text + line + "\n";
}

// Renders a page and checks that its markup is well-formed and accessible.
inline std::string SoundPage(const Model& model, const Reader& reader) {
  std::string page = Render(model, reader);
  const Markup markup = ReadMarkup(page);
  EXPECT_TRUE(markup.problems.empty()) << ::testing::PrintToString(markup.problems);
  for (const char* name : {"html", "head", "body", "header", "main", "footer", "h1"}) {
    EXPECT_EQ(markup.Count(name), 1U) << name;
  }
  int level = 1;
  for (const Element& element : markup.elements) {
    if (element.name == "table") {
      EXPECT_TRUE(element.attributes.contains("id"));
    }
    if (element.name == "th") {
      EXPECT_TRUE(element.attributes.contains("scope"));
    }
    if (element.name.size() != 2 || element.name[0] != 'h' || element.name[1] < '1' ||
        element.name[1] > '6') {
      continue;
    }
    EXPECT_LE(element.name[1] - '0', level + 1) << "a heading was left out";
    level = element.name[1] - '0';
  }
  EXPECT_EQ(markup.Count("table"), markup.Count("caption"));
  return page;
}

inline Reader Viewing(View view, Reader reader = Visitor()) {
  reader.view = view;
  return reader;
}

inline Cluster DegradedCluster(const std::string& name = "prod") {
  etcd::ClusterView view = warden::testing::MakeView(3, "3.6.1");
  warden::testing::FailStatus(view.endpoints[2]);
  Cluster cluster = ClusterOf(view, name);
  BackupsOf backups(12);
  backups.listing.backups[1].quarantined = "inconsistent data on m2";
  backups.listing.backups[2].verification_level = 2;
  backups.listing.backups[3].verification_level = 1;
  backups.listing.backups[4].holds = {{.by = "manual", .since = kNow, .reason = "before upgrade"}};
  backups.destinations = {{.name = "s3",
                           .state = {.last_attempt = kNow, .failures = 3, .error = "403 Forbidden"},
                           .copies = backup::Summarize({.backups = {backups.listing.backups[2]}}),
                           .pending = 2}};
  backups.jobs = {{.id = backup::IdOfBackup(48),
                   .state = backup::JobState::kSucceeded,
                   .order = {.action = config::RuleAction::kFreeSpace},
                   .created = kNow - Seconds(900),
                   .backup_ids = {backup::IdOfBackup(2)},
                   .freed_bytes = 1'200'000'000},
                  {.id = backup::IdOfBackup(49),
                   .state = backup::JobState::kRunning,
                   .order = {.action = config::RuleAction::kFreeSpace},
                   .created = kNow - Seconds(800),
                   .backup_ids = {backup::IdOfBackup(2)},
                   .notes = {"defragment m2"}},
                  {.id = backup::IdOfBackup(50),
                   .state = backup::JobState::kFailed,
                   .created = kNow - Seconds(700),
                   .finished = kNow - Seconds(690),
                   .stage = "stream",
                   .error = "no member could be reached"},
                  {.id = backup::IdOfBackup(51),
                   .state = backup::JobState::kRunning,
                   .trigger = {.kind = backup::TriggerKind::kWebhook, .alertname = "EtcdDown"},
                   .created = kNow - Seconds(10),
                   .started = kNow - Seconds(8)}};
  backups.drills = std::vector<drill::DrillReceipt>{{.id = backup::IdOfBackup(70),
                                                     .backup_id = backup::IdOfBackup(2),
                                                     .finished = kNow - Seconds(4000),
                                                     .succeeded = true,
                                                     .etcd_version = "3.6.1",
                                                     .restore_duration = Milliseconds(2140)}};
  backups.AddTo(cluster);
  return cluster;
}

}  // namespace warden::page::testing
