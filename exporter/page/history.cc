// The last hour of a cluster: its findings and elections as a list, and small charts of each
// member.
#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/etcd/member_metrics.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

using diagnosis::Sample;
using Samples = std::deque<Sample>;

constexpr int kChartWidth = 120;
constexpr int kChartHeight = 28;
constexpr std::size_t kEventsShown = 30;

struct Chart {
  std::string_view title;
  float scale_min;  // the top of the scale is not below this value, so that noise stays flat
  float (*value)(const Sample&);
  std::string (*format)(float);
};

constexpr Chart kCharts[] = {
    {"WAL fsync latency", 0.02F, [](const Sample& sample) { return sample.sync_seconds; },
     [](float top) { return std::to_string(std::lround(std::ceil(top * 1000))) + " ms"; }},
    {"Lag", 100, [](const Sample& sample) { return sample.lag; },
     [](float top) {
       return std::to_string(std::llround(top)) + (top == 1 ? " entry" : " entries");
     }},
    {"Database", 1, [](const Sample& sample) { return sample.db_bytes; },
     [](float top) { return FormatBytes(static_cast<std::uint64_t>(std::max(top, 0.0F))); }},
    {"Leader", 1, [](const Sample& sample) { return sample.is_leader ? 1.0F : 0.0F; }, nullptr},
};

float FindHighest(const Chart& chart, const Samples& samples) {
  auto highest = static_cast<float>(etcd::kAbsent);
  for (const Sample& sample : samples) highest = std::fmax(highest, chart.value(sample));
  return highest;
}

// The line has a gap where the value is unknown, or where the cluster was not observed.
std::string DrawLine(const Chart& chart, const Samples& samples, float top, WallTime now) {
  constexpr Seconds kGap{150};
  std::string path;
  std::optional<WallTime> last;
  for (const Sample& sample : samples) {
    const float value = chart.value(sample);
    if (std::isnan(value)) {
      last.reset();
      continue;
    }
    const double age = ToSeconds(now - sample.time) / ToSeconds(diagnosis::kHistorySpan);
    const std::string point =
        std::to_string(std::lround((1 - age) * (kChartWidth - 4)) + 2) + " " +
        std::to_string(std::lround((1 - value / top) * (kChartHeight - 4)) + 2);
    path += last && sample.time - *last < kGap ? "L" + point : "M" + point + "h0";
    last = sample.time;
  }
  return path;
}

Html DrawChart(const Chart& chart, const Member& member, float top, WallTime now) {
  const float highest = FindHighest(chart, member.samples);
  if (std::isnan(highest)) return "unknown";
  std::string summary = highest > 0 ? "was the leader" : "was not the leader";
  if (chart.format != nullptr) summary = "peak " + chart.format(highest);
  return Tag("svg",
             {{"class", "chart"},
              {"width", std::to_string(kChartWidth)},
              {"height", std::to_string(kChartHeight)},
              {"aria-hidden", "true"}},
             Tag("path", {{"d", DrawLine(chart, member.samples, top, now)}}, {})) +
         Tag("span", {{"class", "sub"}}, summary);
}

Html ChartsTable(const Cluster& cluster, WallTime now) {
  Table table{.id = "charts-" + cluster.name,
              .caption = "Members in " + cluster.name +
                         " over the last hour; charts in a column share a scale",
              .columns = {{"Member"}}};
  std::vector<float> tops;
  for (const Chart& chart : kCharts) {
    table.columns.push_back({chart.title});
    float& top = tops.emplace_back(chart.scale_min);
    for (const Member& member : cluster.members)
      top = std::fmax(top, FindHighest(chart, member.samples));
  }
  Html rows;
  for (const Member& member : cluster.members) {
    if (member.samples.empty()) continue;
    Html row = HeadCell(Tag("b", member.Label()));
    for (std::size_t i = 0; i < tops.size(); ++i) {
      row += Cell(table.columns[i + 1], DrawChart(kCharts[i], member, tops[i], now));
    }
    rows += Tag("tr", {{"role", "row"}}, row);
  }
  return rows.empty() ? Html() : MakeTable(table, rows);
}

Html EventsTable(const Cluster& cluster, WallTime now) {
  const Table table{.id = "events-" + cluster.name,
                    .caption = "Events in " + cluster.name + ", newest first",
                    .columns = {{"Started"}, {"Duration"}, {"Event", Column::Kind::kLong}}};
  std::vector<std::pair<WallTime, Html>> rows;
  const auto add = [&](WallTime began, const std::string& duration, const Html& text) {
    rows.emplace_back(began, Tag("tr", {{"role", "row"}},
                                 HeadCell(FullTime(began, now)) + Cell(table.columns[1], duration) +
                                     Cell(table.columns[2], text)));
  };
  for (const diagnosis::Event& event : cluster.events) {
    add(event.began, event.ended ? Span(*event.ended - event.began) : "ongoing",
        SeverityMark(event.finding.severity) + " " + event.finding.found);
  }
  for (const diagnosis::Election& election : cluster.elections) {
    add(election.time, "none", Mark("note", "election") + " " + election.winner + " became leader");
  }
  std::ranges::stable_sort(rows, std::greater(), [](const auto& row) { return row.first; });
  Html html;
  for (std::size_t i = 0; i < std::min(rows.size(), kEventsShown); ++i) html += rows[i].second;
  return rows.empty() ? Html() : MakeTable(table, html);
}

}  // namespace

Html HistoryPart(const Cluster& cluster, WallTime now) {
  const Html content = EventsTable(cluster, now) + ChartsTable(cluster, now);
  if (content.empty()) return {};
  const std::size_t count = cluster.events.size() + cluster.elections.size();
  const Html summary = Tag("span", count == 0 ? "no events" : Count(count, "event"));
  return Details("part-history-" + cluster.name, Tag("h3", "Last hour") + " " + summary, content);
}

}  // namespace warden::page
