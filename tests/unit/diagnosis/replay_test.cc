// Replays what a daemon observed of real servers in each row of tests/long/incidents.
#include <fmt/core.h>
#include <gtest/gtest.h>
#include <zstd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>

#include "exporter/diagnosis/shared_readings.h"
#include "tests/unit/diagnosis/pager.h"

namespace warden::diagnosis {
namespace {

// One recorded incident, in the format that tests/long/incidents/recorder.py writes.
struct Recording {
  std::string cause;
  std::vector<std::string> members;   // if not empty, the cause must name only these
  std::vector<std::string> innocent;  // no alert may name these
  bool pages = false;
  bool fails_over = false;
  bool notifies = false;
  SteadyTime fault_began{};
  BackupContents backup;
  std::vector<SharedReadings> frames;  // each has only the readings that are new

  void ListFields(RecordFields& fields) {
    fields("cause", cause);
    fields("members", members);
    fields("innocent", innocent);
    fields("pages", pages);
    fields("fails_over", fails_over);
    fields("notifies", notifies);
    fields("fault_began", fault_began);
    fields("backup_bytes", backup.file_bytes, Presence::kOptional);
    fields("history_share", backup.history_share);
    fields("frames", frames);
  }
};

Result<Recording> LoadRecording(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  const std::string packed{std::istreambuf_iterator<char>(file), {}};
  std::string text(std::size_t{4} << 20U, '\0');
  const std::size_t size = ZSTD_decompress(text.data(), text.size(), packed.data(), packed.size());
  if (ZSTD_isError(size) != 0) return Status(Code::kDataLoss, ZSTD_getErrorName(size));
  text.resize(size);
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson json, ParseJson(text));
  return ReadRecord<Recording>(json);
}

struct Player {
  const Recording& recording;
  Trends history = {};
  testing::Pager pager = {};
  bool has_named_cause = false;

  void AddReadings(const Trends& recorded) {
    history.AddReadingsOf(recorded);
    for (const auto& [url, readings] : recorded.readings) {
      if (!readings.closed()) continue;
      history.readings[url].RecordPortState(true, readings.closed()->from);
      history.readings[url].RecordPortState(true, readings.closed()->until);
    }
    // The daemon was also scraped between the frames.
    history.working_since = recorded.working_since;
    history.timeline.elections = recorded.timeline.elections;
  }

  void Scrape(const SharedReadings& frame) {
    const Verdict verdict = Diagnose({.view = frame.view,
                                      .cluster_id = frame.cluster_id,
                                      .members = &frame.members,
                                      .history = &history,
                                      .mismatched = frame.mismatched,
                                      .read_contents = [this] { return recording.backup; },
                                      .loss = frame.loss});
    history.Add(verdict, frame.view);
    pager.Evaluate(history.incidents, frame.view.started);
    for (const Finding& each : verdict.findings) {
      const bool is_suspect =
          recording.members.empty() || std::ranges::count(recording.members, each.member) > 0;
      if (CauseName(each.cause) == recording.cause && is_suspect) has_named_cause = true;
    }
  }
};

void CheckNotifications(const Recording& recording, const testing::Pager& pager, WallTime began) {
  SCOPED_TRACE(pager.ListSent());
  EXPECT_TRUE(!pager.sent().empty() || !recording.notifies);
  EXPECT_LE(pager.sent().size(), 2U);
  int rank = 0;
  double seconds_to_page = 1e9;
  for (const testing::Pager::Notification& each : pager.sent()) {
    // This output is the source of "Time to alert" in docs/reference/performance.md.
    fmt::print("  {} ({}) after {:.0f} s\n", each.alert.alert,
               each.alert.is_critical ? "critical" : "warning", ToSeconds(each.at - began));
    SCOPED_TRACE(each.alert.message.summary);
    EXPECT_GT(each.alert.Rank(), rank) << "a second notification must be an escalation";
    rank = each.alert.Rank();
    EXPECT_NE(each.alert.message.summary, "");
    EXPECT_NE(each.alert.message.first_step, "");
    if (each.alert.likely_cause == Cause::kLinkCut) {
      EXPECT_NE(each.alert.message.first_step.find("network"), std::string::npos);
    }
    EXPECT_EQ(std::ranges::count(recording.innocent, each.alert.member), 0) << each.alert.member;
    if (each.alert.is_critical)
      seconds_to_page = std::min(seconds_to_page, ToSeconds(each.at - began));
  }
  if (recording.pages) {
    // One scrape interval, one evaluation interval and Alertmanager's group_wait.
    constexpr double kDeliverySeconds = 15 + 15 + 10;
    EXPECT_LE(seconds_to_page + kDeliverySeconds, 90);
  }
  if (recording.fails_over) {
    EXPECT_NEAR(seconds_to_page, 16 * 60, 60);
  }
}

void Replay(const Recording& recording) {
  Player player{recording};
  for (const SharedReadings& frame : recording.frames) {
    player.AddReadings(frame.trends);
    player.Scrape(frame);
  }
  EXPECT_TRUE(player.has_named_cause) << recording.cause;

  // Let the last state persist. Only the wall clock advances, so that the readings stay current.
  SharedReadings last = recording.frames.back();
  const WallTime end = last.view.started;
  const WallTime began = end - (last.view.began - recording.fault_began);
  while (last.view.started - end < std::chrono::minutes(20)) {
    last.view.started += Seconds(last.view.started - end < Seconds(40) ? 1 : 15);
    player.Scrape(last);
  }
  CheckNotifications(recording, player.pager, began);
}

TEST(RecordedIncidents, NameTheCauseAndNotifyOnce) {
  const std::filesystem::directory_iterator files(WARDEN_SOURCE_DIR
                                                  "/tests/unit/diagnosis/recordings");
  const std::set<std::filesystem::path> paths(begin(files), end(files));
  ASSERT_FALSE(paths.empty());
  for (const std::filesystem::path& path : paths) {
    SCOPED_TRACE(path.filename());
    const Result<Recording> recording = LoadRecording(path);
    ASSERT_TRUE(recording.ok()) << recording.status().message();
    ASSERT_FALSE(recording->frames.empty());
    fmt::print("{}\n", path.filename().string());
    Replay(*recording);
  }
}

}  // namespace
}  // namespace warden::diagnosis
