// Shows each incident as a timeline: its start, later events, the backups taken, and its end.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

using diagnosis::Incident;

constexpr std::size_t kEndedShown = 10;

std::vector<std::pair<WallTime, Html>> ListSteps(const Cluster& cluster, const Incident& incident) {
  std::vector<std::pair<WallTime, Html>> steps;
  for (const diagnosis::Event& event : incident.events) {
    const std::string lasted = event.ended ? "for " + Span(*event.ended - event.began) : "ongoing";
    steps.emplace_back(event.began, event.finding.found + " " +
                                        Tag("span", {{"class", "hint"}}, "(" + lasted + ")"));
  }
  for (const backup::Brief* backup : health::ListBackupsFor(cluster, incident)) {
    steps.emplace_back(backup->created, "Took backup " + backup->id + " for " + backup->asked_by);
  }
  if (incident.ended) steps.emplace_back(*incident.ended, Html("Resolved"));
  std::ranges::stable_sort(steps, {}, [](const auto& step) { return step.first; });
  return steps;
}

Html IncidentTimeline(const Cluster& cluster, const Incident& incident, WallTime now) {
  // The card at the top already describes an ongoing incident.
  Html html = Tag("p", Tag("b", "Ongoing") + ", started " + RelativeTime(incident.began, now));
  if (incident.ended) {
    const Html when =
        RelativeTime(incident.began, now) + ", for " + Span(*incident.ended - incident.began);
    html = Tag("p", SeverityMark(incident.worst.severity) + " " + Tag("b", incident.worst.found) +
                        Tag("span", {{"class", "sub"}}, when));
  }
  Html items;
  for (const auto& [time, text] : ListSteps(cluster, incident)) {
    items += Tag("li",
                 Tag("time", {{"datetime", FormatTime(time)}}, Absolute(time)) + Tag("span", text));
  }
  html += Tag("ol", {{"aria-label", "Incident timeline"}}, items);
  return Tag("li", html);
}

}  // namespace

Html IncidentsPart(const Cluster& cluster, WallTime now) {
  Html open;
  Html ended;
  std::size_t count = 0;
  for (auto each = cluster.incidents.rbegin(); each != cluster.incidents.rend(); ++each) {
    if (!each->ended) {
      open += IncidentTimeline(cluster, *each, now);
    } else if (++count <= kEndedShown) {
      ended += IncidentTimeline(cluster, *each, now);
    }
  }
  if (cluster.incidents.empty()) return {};
  const auto ongoing =
      std::ranges::count_if(cluster.incidents, [](const Incident& each) { return !each.ended; });
  return Details("part-incidents-" + cluster.name,
                 Tag("h3", "Incident log") + " " +
                     Tag("span", fmt::format("{} ongoing, {} resolved", ongoing, count)),
                 Tag("ul", {{"class", "incidents"}}, open + ended));
}

}  // namespace warden::page
