#include "exporter/base/text.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

Html Quorum(const Cluster& cluster) {
  if (cluster.is_kine) return "none: the server is kine";
  if (cluster.voters == 0) return "unknown: no member has sent its member list yet";
  std::string text = std::to_string(cluster.voters_reachable) + " of " +
                     Count(static_cast<std::uint64_t>(cluster.voters), "voter") + " reachable";
  if (cluster.voters_working != cluster.voters_reachable)
    text += ", " + std::to_string(cluster.voters_working) + " working";
  if (cluster.quorum_read) {
    text += *cluster.quorum_read ? ", confirmed by a read" : ", but a read failed";
  }
  return text;
}

Html ConsistencyOf(const Consistency& check, WallTime now) {
  if (!check.finished) return "no result yet; runs every " + FormatDuration(check.interval);
  const Html verdict = check.mismatched == 0
                           ? Mark("ok", "same data")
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
      Fact("Quorum", Quorum(cluster)) +
      Fact("Leader", leader != nullptr ? leader->Label() : "none known") +
      Fact("Alarms", Alarms(cluster)) +
      Fact("Consistency check",
           cluster.consistency ? ConsistencyOf(*cluster.consistency, now) : "not configured");
  if (cluster.client_certificate_until || cluster.ca_until) {
    facts += Fact("Client certificate expires", Until(cluster.client_certificate_until, now));
    facts += Fact("CA certificate expires", Until(cluster.ca_until, now));
  }
  if (cluster.id) facts += Fact("Cluster id", FormatId(*cluster.id));
  return Tag("dl", {{"class", "facts"}}, facts);
}

Html Links(const Cluster& cluster) {
  const std::string name = EscapeQuery(cluster.name);
  const auto link = [](const std::string& path, std::string_view text) {
    return Tag("li", Tag("a", {{"href", path}}, text));
  };
  Html links =
      link("probe?cluster=" + name + "&debug=true", "Ask the members now and show each call");
  if (cluster.backups) {
    links += link("api/v1/backups?cluster=" + name, "All backups as JSON");
    links += link("api/v1/drills?cluster=" + name, "All drills as JSON");
  }
  return Tag("ul", {{"class", "links"}, {"aria-label", "More about " + cluster.name}}, links);
}

}  // namespace

Html ClusterSection(const Cluster& cluster, const Reader& reader, bool alone) {
  const std::string heading = "heading-" + cluster.name;
  const Html name =
      alone ? Html(cluster.name) : Tag("a", {{"href", LinkTo(cluster)}}, cluster.name);
  Html html = Tag("h2", {{"id", heading}}, name + " " + StateMark(cluster)) +
              FindingList(cluster, reader.now) + IncidentsPart(cluster, reader.now) +
              Facts(cluster, reader.now);
  if (!cluster.members.empty()) html += MembersTable(cluster, reader.now);
  html += HistoryPart(cluster, reader.now) + ChangesPart(cluster, reader);
  if (cluster.backups) {
    html += BackupsPart(cluster, reader, alone) + JobsPart(cluster, reader.now) +
            DrillsPart(cluster, reader.now);
  } else {
    html += Tag("p", {{"class", "hint"}}, "The configuration has no backups for this cluster.");
  }
  html += Links(cluster);
  return Tag(
      "section",
      {{"class", "cluster"}, {"id", "cluster-" + cluster.name}, {"aria-labelledby", heading}},
      html);
}

}  // namespace warden::page
