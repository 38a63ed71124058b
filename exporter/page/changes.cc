// The changes and deletions of a cluster over time. Key names can be private, so only a user who
// has logged in sees this part.
#include <algorithm>
#include <array>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

using std::chrono::minutes;

constexpr int kBarsMax = 120;
constexpr int kBarLane = 64;  // the height of one chart with its title
constexpr int kBarHeight = 44;
constexpr std::size_t kIncidentsShown = 10;

struct Bars {
  WallTime begin{};
  minutes step{1};
  std::vector<std::array<std::uint64_t, 2>> counts = {};  // puts and deletions

  std::size_t PlaceOf(WallTime time) const {
    const auto place = std::max<std::int64_t>((time - begin) / step, 0);
    return std::min(static_cast<std::size_t>(place), counts.size() - 1);
  }
  std::string Percent(double places) const {
    return std::to_string(100 * places / static_cast<double>(counts.size())) + "%";
  }
};

Bars SumBars(const archive::RecentChanges& changes, WallTime now) {
  const WallTime end = std::chrono::floor<minutes>(now) + minutes(1);
  const minutes span = std::clamp<minutes>(std::chrono::ceil<minutes>(end - changes.since),
                                           minutes(30), archive::kActivitySpan);
  Bars bars{.step = (span + minutes(kBarsMax - 1)) / kBarsMax};
  bars.counts.resize(static_cast<std::size_t>((span + bars.step - minutes(1)) / bars.step));
  bars.begin = end - bars.step * std::ssize(bars.counts);
  for (const archive::RecentChanges::Minute& each : changes.minutes) {
    if (each.begin < bars.begin) continue;
    bars.counts[bars.PlaceOf(each.begin)][0] += each.puts;
    bars.counts[bars.PlaceOf(each.begin)][1] += each.deletions;
  }
  return bars;
}

Html BarText(const std::string& x, int y, const char* anchor, const std::string& text) {
  return Tag("text", {{"x", x}, {"y", std::to_string(y)}, {"text-anchor", anchor}}, text);
}

Html DrawBars(const Bars& bars, std::size_t lane) {
  const std::string unit = lane == 0 ? "write" : "deletion";
  const int foot = static_cast<int>(lane + 1) * kBarLane;
  std::uint64_t highest = 0;
  for (const auto& each : bars.counts) highest = std::max(highest, each.at(lane));
  const std::string y = std::to_string(foot);
  Html html =
      BarText("0", foot - kBarHeight - 5, "start",
              "peak " + Count(highest, unit) + " in " + Span(bars.step)) +
      Tag("line", {{"class", "rule"}, {"x1", "0"}, {"x2", "100%"}, {"y1", y}, {"y2", y}}, {});
  for (std::size_t i = 0; i < bars.counts.size(); ++i) {
    const std::uint64_t count = bars.counts[i].at(lane);
    if (count == 0) continue;
    const auto height = static_cast<int>(std::max<std::uint64_t>(kBarHeight * count / highest, 2));
    const WallTime time = bars.begin + bars.step * static_cast<std::int64_t>(i);
    html += Tag("rect",
                {{"class", unit + "s"},
                 {"x", bars.Percent(static_cast<double>(i) + 0.1)},
                 {"width", bars.Percent(0.8)},
                 {"y", std::to_string(foot - height)},
                 {"height", std::to_string(height)}},
                Tag("title", Absolute(time) + ": " + Count(count, unit)));
  }
  return html;
}

Html ChangesChart(const Cluster& cluster, const Bars& bars) {
  const int axis = 2 * kBarLane + 14;
  const Html svg = DrawBars(bars, 0) + DrawBars(bars, 1) +
                   BarText("0", axis, "start", Absolute(bars.begin)) +
                   BarText("100%", axis, "end", "now");
  return Tag("figure", {{"class", "timeline"}},
             Tag("svg",
                 {{"width", "100%"},
                  {"height", std::to_string(axis + 4)},
                  {"role", "img"},
                  {"aria-label", "Writes and deletions of " + cluster.name +
                                     " over time. The list below has the deletions."}},
                 svg));
}

Html IncidentDetails(const Cluster& cluster, const deletions::DeletionIncident& incident,
                     WallTime now) {
  Html keys;
  for (const std::string& key : incident.examples) {
    keys += Tag("li", Tag("code", mvcc::PrintableKey(key)));
  }
  if (incident.keys > incident.examples.size()) {
    keys += Tag("li", "and " + std::to_string(incident.keys - incident.examples.size()) + " more");
  }
  std::vector<std::string> sums;
  for (const auto& [prefix, resource] : incident.resources) {
    sums.push_back(std::to_string(resource.keys) +
                   (prefix.empty() ? " others" : " in " + mvcc::PrintableKey(prefix)));
  }
  const std::string state = incident.DescribeState();
  return Details("incident-" + cluster.name + "-" + incident.id,
                 RelativeTime(incident.began, now) + ": " + incident.Describe() + " (" +
                     incident.id + (state.empty() ? "" : ", " + state) + ")",
                 Tag("p", "The deletion began at " + Absolute(incident.began) +
                              ". Deleted keys: " + Join(sums, ", ") + ".") +
                     Tag("ul", keys) +
                     Tag("p", "This command previews the restore. Add --apply to write the keys:") +
                     CommandBlock(incident.RestoreCommand(), cluster));
}

std::size_t CountUnusual(const archive::RecentChanges& changes) {
  return static_cast<std::size_t>(
      std::ranges::count(changes.incidents, false, &deletions::DeletionIncident::is_routine));
}

}  // namespace

Html KeysSummary(const Cluster& cluster, const Reader& reader) {
  if (!cluster.changes) return "the archive is disabled";
  if (!reader.may_see_keys) return "requires a login";
  const std::size_t count = CountUnusual(*cluster.changes);
  return count == 0 ? Html("no unusual deletions") : Mark("warn", Count(count, "incident"));
}

Html KeysView(const Cluster& cluster, const Reader& reader) {
  if (!cluster.changes) {
    return Panel(
        {}, Tag("p", "Key history needs the " +
                         Tag("a", {{"href", "docs/point-in-time-recovery"}}, "continuous archive") +
                         ", which is not running for this cluster."));
  }
  const Html command = CommandBlock({"keys history", {"--deleted"}}, cluster);
  if (!reader.may_see_keys) {
    return Panel(
        {}, Tag("p", "Key names can be private, so this page requires a login. See " +
                         Tag("a", {{"href", "docs/security#access-control"}}, "access control") +
                         ", or list the deletions with this command:") +
                command);
  }
  std::vector<deletions::DeletionIncident> incidents = cluster.changes->incidents;
  deletions::SortByWeight(incidents);
  incidents.resize(std::min(CountUnusual(*cluster.changes), kIncidentsShown));
  Html list;
  for (const deletions::DeletionIncident& each : incidents)
    list += IncidentDetails(cluster, each, reader.now);
  return Panel(Tag("h2", "Writes and deletions"),
               ChangesChart(cluster, SumBars(*cluster.changes, reader.now))) +
         Panel(Tag("h2", "Deleted keys") + Tag("span", KeysSummary(cluster, reader)),
               Tag("div", {{"class", "incidents"}}, list) +
                   Hint("Recorded since " + Absolute(cluster.changes->since) +
                        ". This command lists the incidents in the whole archive:") +
                   command);
}

}  // namespace warden::page
