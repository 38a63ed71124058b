// Each incident as one story: its beginning, what followed, what etcd-warden did, and its end.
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
    const std::string lasted =
        event.ended ? "for " + Span(*event.ended - event.began) : "continues";
    steps.emplace_back(event.began, event.finding.found + " " +
                                        Tag("span", {{"class", "hint"}}, "(" + lasted + ")"));
  }
  for (const backup::Brief* backup : health::ListBackupsFor(cluster, incident)) {
    steps.emplace_back(backup->created,
                       "etcd-warden took the backup " + backup->id + " for " + backup->asked_by);
  }
  if (incident.ended) steps.emplace_back(*incident.ended, Html("The incident ended"));
  std::ranges::stable_sort(steps, {}, [](const auto& step) { return step.first; });
  return steps;
}

Html Story(const Cluster& cluster, const Incident& incident, WallTime now) {
  const Html when = incident.ended ? RelativeTime(incident.began, now) + ", for " +
                                         Span(*incident.ended - incident.began)
                                   : "began " + RelativeTime(incident.began, now) + ", continues";
  Html html = Tag("p", SeverityMark(incident.worst.severity) + " " +
                           Tag("b", incident.worst.found) + Tag("span", {{"class", "sub"}}, when));
  Html items;
  for (const auto& [time, text] : ListSteps(cluster, incident)) {
    const std::string full = FormatTime(time);
    items += Tag("li", Tag("time", {{"datetime", full}}, full.substr(11, 8)) + Tag("span", text));
  }
  html += Tag("ol", {{"aria-label", "Course of the incident; times in UTC"}}, items);
  return Tag("li", html);
}

}  // namespace

Html IncidentsPart(const Cluster& cluster, WallTime now) {
  Html open;
  Html ended;
  std::size_t count = 0;
  for (auto each = cluster.incidents.rbegin(); each != cluster.incidents.rend(); ++each) {
    if (!each->ended) {
      open += Story(cluster, *each, now);
    } else if (count < kEndedShown) {
      ++count;
      ended += Story(cluster, *each, now);
    }
  }
  Html html = open.empty() ? Html() : Tag("ul", {{"class", "incidents"}}, open);
  if (count == 0) return html;
  return html + Details("part-incidents-" + cluster.name,
                        Tag("h3", "Earlier incidents") + " " + Tag("span", std::to_string(count)),
                        Tag("ul", {{"class", "incidents"}}, ended));
}

}  // namespace warden::page
