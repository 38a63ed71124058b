#include "exporter/base/text.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

Html Quorum(const Cluster& cluster) {
  if (cluster.is_kine) return "kine has no quorum";
  if (cluster.voters == 0) return "member list unavailable";
  std::string text = std::to_string(cluster.voters_reachable) + " of " +
                     Count(static_cast<std::uint64_t>(cluster.voters), "voting member") +
                     " reachable";
  if (cluster.voters_working != cluster.voters_reachable)
    text += ", " + std::to_string(cluster.voters_working) + " healthy";
  if (cluster.quorum_read) {
    text += *cluster.quorum_read ? "; quorum read succeeded" : "; quorum read failed";
  }
  return text;
}

Html ConsistencyOf(const Consistency& check, WallTime now) {
  if (!check.finished) return "no result yet; runs every " + FormatDuration(check.interval);
  const Html verdict = check.mismatched == 0
                           ? Mark("ok", "consistent")
                           : Mark("bad", std::to_string(check.mismatched) + " of " +
                                             std::to_string(check.compared) + " members differ");
  return verdict + " " + RelativeTime(*check.finished, now) + "; runs every " +
         FormatDuration(check.interval);
}

Html Alarms(const Cluster& cluster) {
  return cluster.alarms.empty() ? Html("none") : Mark("bad", Join(cluster.alarms, ", "));
}

Html Until(const std::optional<WallTime>& until, WallTime now) {
  return until ? RelativeTime(*until, now) : "none";
}

Html Facts(const Cluster& cluster, WallTime now) {
  const Member* leader = cluster.Leader();
  Html facts =
      Fact("Leader", leader != nullptr ? leader->Label() : "unknown") +
      Fact("Alarms", Alarms(cluster)) +
      Fact("Consistency check",
           cluster.consistency ? ConsistencyOf(*cluster.consistency, now) : "not configured");
  if (cluster.client_certificate_until || cluster.ca_until) {
    facts += Fact("Client certificate expires", Until(cluster.client_certificate_until, now));
    facts += Fact("CA certificate expires", Until(cluster.ca_until, now));
  }
  if (cluster.id) facts += Fact("Cluster ID", FormatId(*cluster.id));
  return Tag("dl", {{"class", "facts"}}, facts);
}

Html Links(const Cluster& cluster) {
  const std::string name = EscapeQuery(cluster.name);
  const auto link = [](const std::string& path, std::string_view text) {
    return Tag("li", Tag("a", {{"href", path}}, text));
  };
  const Html links = link("probe?cluster=" + name + "&debug=true", "Run a debug probe");
  return Tag("ul", {{"class", "links"}, {"aria-label", "More about " + cluster.name}}, links);
}

}  // namespace

Html ClusterSection(const Cluster& cluster, const Reader& reader, bool alone) {
  const std::string heading = "heading-" + cluster.name;
  Html html =
      alone ? Tag("h2", {{"id", heading}, {"class", "spoken"}}, cluster.name)
            : Tag("h2", {{"id", heading}},
                  Tag("a", {{"href", LinkTo(cluster)}}, cluster.name) + " " + StateMark(cluster));
  html += Answers(cluster) + FindingList(cluster, reader.now);
  // On a wide screen, each column has the evidence for the answer above it.
  html += Tag("div", {{"class", "columns"}},
              Tag("div", MembersPart(cluster, reader.now) + DatabasePart(cluster, reader.now)) +
                  Tag("div", RecoveryPart(cluster, reader.now)));
  if (cluster.backups) html += BackupsPart(cluster, reader);
  html += Tag("div", {{"class", "panel more"}},
              IncidentsPart(cluster, reader.now) + HistoryPart(cluster, reader.now) +
                  Details("part-details-" + cluster.name,
                          Tag("h3", "Cluster details") + " " + Tag("span", Quorum(cluster)),
                          Facts(cluster, reader.now) + Links(cluster)));
  return Tag(
      "section",
      {{"class", "cluster"}, {"id", "cluster-" + cluster.name}, {"aria-labelledby", heading}},
      html);
}

}  // namespace warden::page
