#include "exporter/base/text.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

Html Line(const Html& content) {
  return Tag("span", {{"class", "sub"}}, content);
}

Html NameOf(const Member& member) {
  Html html = Tag("b", member.Label());
  const bool is_unreachable = member.state == diagnosis::MemberState::kUnreachable;
  const std::string role = is_unreachable ? "unreachable" : member.role;
  if (!role.empty()) html += " " + Tag("span", {{"class", "role"}}, role);
  return html;
}

Html MarkOf(const Member& member) {
  if (member.state == diagnosis::MemberState::kUnknown) return Mark("unknown", "unknown");
  if (member.state == diagnosis::MemberState::kUnreachable) return Mark("bad", "unhealthy");
  if (member.state == diagnosis::MemberState::kFails) return Mark("bad", "unhealthy");
  if (!member.faults.empty()) return Mark("warn", "unhealthy");
  return member.warnings.empty() ? Mark("ok", "ok") : Mark("warn", "warning");
}

Html DatabaseOf(const Member& member) {
  const auto bytes = static_cast<std::uint64_t>(member.status->db_bytes);
  std::string text = FormatBytes(bytes);
  if (const std::uint64_t quota = member.quota.bytes.value_or(0); quota > 0) {
    text += " of " + FormatBytes(quota) + " (" + std::to_string(bytes * 100 / quota) + " %)";
  }
  return text +
         Line(FormatBytes(static_cast<std::uint64_t>(member.status->db_in_use_bytes)) + " in use");
}

std::string LagOf(const Member& member) {
  if (!member.lag) return "unknown";
  if (*member.lag == 0) return "up to date";
  return std::to_string(*member.lag) + (*member.lag == 1 ? " entry behind" : " entries behind");
}

Html RaftOf(const Member& member) {
  const etcd::MemberStatus& status = *member.status;
  return "index " + std::to_string(status.raft_index) +
         Line("applied " + std::to_string(status.raft_applied_index) + ", term " +
              std::to_string(status.raft_term));
}

Html CertificateOf(const Member& member, WallTime now) {
  if (!member.certificate) return member.endpoint.starts_with("http://") ? "none" : "unknown";
  const auto expiry = [&](WallTime until) {
    return (until > now ? "expires " : "expired ") + RelativeTime(until, now);
  };
  const etcd::ServerCertificate& certificate = *member.certificate;
  Html html = expiry(certificate.leaf_not_after);
  if (certificate.chain_not_after < certificate.leaf_not_after)
    html += Line("its CA " + expiry(certificate.chain_not_after));
  return html;
}

Html MemberFacts(const Member& member, WallTime now) {
  Html facts;
  if (!member.endpoint.empty()) facts += Fact("Endpoint", member.endpoint);
  if (member.id != 0) facts += Fact("Member ID", FormatId(member.id));
  if (member.status) {
    facts += Fact("Version", member.status->version) + Fact("Database", DatabaseOf(member)) +
             Fact("Revision", std::to_string(member.status->revision)) +
             Fact("Raft", RaftOf(member)) + Fact("Lag", LagOf(member));
  }
  facts += Fact("Certificate", CertificateOf(member, now));
  if (member.figures.read) facts += Fact("Metrics read", RelativeTime(*member.figures.read, now));
  return FactList(facts);
}

ListRow MemberRow(const Member& member, const Cluster& cluster, WallTime now) {
  ListRow row{
      .id = "member-" + cluster.name + "-" + std::to_string(&member - cluster.members.data()),
      .details = MemberFacts(member, now)};
  Html mark = MarkOf(member);
  if (const auto& window = cluster.maintenance; window && window->member_id == member.id) {
    const bool is_open = window->IsOpen(now);
    if (is_open && !member.works()) mark = Mark("unknown", "down");
    row.remark = (is_open ? "in maintenance, ends " : "maintenance expired ") +
                 RelativeTime(window->until, now);
  }
  row.cells = {NameOf(member), mark, member.status ? member.status->version : "unknown",
               LagOf(member)};
  return row;
}

Html DescribeEvidence(const Cluster& cluster) {
  Html html;
  for (const std::string& fact : cluster.unusual)
    html += Tag("p", Mark("note", "unusual") + " " + fact);
  if (!cluster.is_latency_judged)
    html += Tag("p", Mark("unknown", "not checked") + " " + diagnosis::kLatencyNotJudged);
  return html;
}

}  // namespace

Html MembersPart(const Cluster& cluster, WallTime now) {
  if (cluster.members.empty()) return {};
  std::vector<ListRow> rows;
  rows.reserve(cluster.members.size());
  for (const Member& member : cluster.members) rows.push_back(MemberRow(member, cluster, now));
  return Panel(Tag("h3", "Members"),
               ExpandableList("members", cluster,
                              {{"Member"}, {"State"}, {"Version", true}, {"Lag", true}}, rows) +
                   DescribeEvidence(cluster));
}

}  // namespace warden::page
