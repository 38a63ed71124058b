#include "exporter/upkeep/founders.h"

#include <fmt/core.h>

#include <algorithm>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/metrics/labels.h"
#include "exporter/upkeep/join.h"

namespace warden::upkeep {

std::vector<LocalMember> FindLocalMembers(const etcd::MemberList& members,
                                          const std::vector<machine::InstalledEtcd>& installed) {
  std::vector<LocalMember> found;
  if (members.size() < 2) return found;
  for (const machine::InstalledEtcd& etcd : installed) {
    const auto member = std::ranges::find_if(members, [&](const etcd::Member& each) {
      return std::ranges::find_first_of(each.peer_urls, etcd.peer_urls) != each.peer_urls.end();
    });
    if (member == members.end() || etcd.runner == machine::Runner::kProcess ||
        etcd.initial_cluster.empty())
      continue;
    const auto named = Split(etcd.initial_cluster, ',');
    const bool names_others = std::ranges::any_of(
        named, [&](std::string_view each) { return !Trim(each).starts_with(etcd.name + "="); });
    found.push_back({.id = member->id,
                     .name = etcd.name,
                     .source = etcd.source,
                     .founds_cluster = !etcd.joins && !names_others,
                     .joins = etcd.joins});
    if (!etcd.joins && names_others) {
      found.back().advice =
          "keep etcd stopped on a host that has lost its data. --initial-cluster-state=existing "
          "prevents the empty cluster, but lets such a member vote without its data";
    }
    if (!found.back().founds_cluster) continue;
    // The state "new" is right: see MemberNode::SetJoined.
    found.back().advice =
        "set " + ShellWord("--initial-cluster=" + InitialCluster(members, nullptr, "", {})) +
        " in " + etcd.source +
        ", and leave --initial-cluster-state as it is; etcd reads both settings "
        "only if it has no data";
  }
  return found;
}

std::string DescribeFounder(const LocalMember& member) {
  return "if the data directory of " + member.name +
         " is lost, etcd bootstraps a new, empty cluster, because --initial-cluster in " +
         member.source + " lists only this member";
}

std::string DescribeJointFounder(const LocalMember& member) {
  return fmt::format(
      "if a majority of the members lose their data while the others are down, they start an empty "
      "cluster with the same id, because --initial-cluster-state is \"new\" in {}",
      member.source);
}

void RenderLocalMembers(metrics::Page& page, const std::string& cluster,
                        const std::vector<LocalMember>& members) {
  for (const LocalMember& member : members) {
    page.Gauge(
        "member_founds_cluster",
        "1 if the local etcd would bootstrap an empty cluster after losing its data, because "
        "--initial-cluster lists only itself. Absent if its settings are unreadable.",
        member.founds_cluster ? 1 : 0,
        {{metrics::kClusterLabel, cluster}, {"member_id", FormatId(member.id)}});
  }
}

}  // namespace warden::upkeep
