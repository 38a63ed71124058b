#include <algorithm>
#include <set>
#include <tuple>

#include "exporter/base/text.h"
#include "exporter/collector/render.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/shared_address.h"
#include "exporter/metrics/labels.h"

namespace warden::collector {
namespace {

using etcd::Advertises;
using etcd::EndpointView;
using etcd::Member;
using etcd::MemberList;
using etcd::MemberStatus;
using metrics::Label;
using metrics::Page;

// Members are the same for this purpose if they have the same id, peers and role: names and client
// URLs reach the list when a member starts, and differ for a moment then.
using Identity = std::tuple<std::uint64_t, std::set<std::string>, bool>;
std::set<Identity> IdentitiesOf(const MemberList& list) {
  std::set<Identity> identities;
  for (const Member& member : list) {
    identities.emplace(member.id,
                       std::set<std::string>(member.peer_urls.begin(), member.peer_urls.end()),
                       member.is_learner);
  }
  return identities;
}

void RenderDistinct(Page& page, const Label& cluster, const Subject& subject) {
  const etcd::ClusterView& view = subject.view;
  const auto answers = etcd::StatusByMember(view, subject.cluster_id());
  if (answers.empty()) return;
  std::uint64_t term = 0;
  for (const auto& [id, answer] : answers) term = std::max(term, answer->status.value->raft_term);
  std::set<std::string> versions;
  std::set<std::uint64_t> leaders;
  for (const auto& [id, answer] : answers) {
    const MemberStatus& status = *answer->status.value;
    versions.insert(status.version);
    if (status.raft_term == term && status.leader_id != 0) leaders.insert(status.leader_id);
  }
  page.Gauge("cluster_distinct_versions",
             "Distinct etcd versions. Above 1 is expected only during an upgrade.",
             static_cast<double>(versions.size()), {cluster});
  page.Gauge("cluster_distinct_leaders",
             "Distinct leaders reported in the highest Raft term. 0 means no leader; above 1 "
             "should never happen.",
             static_cast<double>(leaders.size()), {cluster});
}

// Of all that answered, strangers too.
void RenderClusterIds(Page& page, const Label& cluster, const Subject& subject) {
  const auto main = etcd::MainClusterId(subject.view, subject.cluster_id());
  std::set<std::uint64_t> cluster_ids;
  std::set<std::set<Identity>> lists;
  for (const EndpointView& endpoint : subject.view.endpoints) {
    if (!endpoint.status.ok()) continue;
    cluster_ids.insert(endpoint.status.value->cluster_id);
    if (endpoint.status.value->cluster_id != main) continue;
    if (endpoint.member_list && endpoint.member_list->ok()) {
      lists.insert(IdentitiesOf(*endpoint.member_list->value));
    }
  }
  if (!cluster_ids.empty()) {
    page.Gauge("cluster_distinct_cluster_ids",
               "Distinct cluster IDs across the endpoints. Above 1, an endpoint belongs to another "
               "cluster.",
               static_cast<double>(cluster_ids.size()), {cluster});
  }
  if (!lists.empty()) {
    page.Gauge("cluster_distinct_member_lists",
               "Distinct member lists, compared by ID, peer URLs and role. If it stays above 1, a "
               "member missed a change.",
               static_cast<double>(lists.size()), {cluster});
  }
}

// Endpoints whose member does not belong to the list; of one that is down nothing is known.
int CountUnknownEndpoints(const etcd::ClusterView& view, const KnownMembers& known) {
  const auto main = etcd::MainClusterId(view, known.cluster_id);
  const MemberList& members = known.members;
  return static_cast<int>(std::count_if(
      view.endpoints.begin(), view.endpoints.end(), [&](const EndpointView& endpoint) {
        if (!endpoint.status.ok()) return false;
        const MemberStatus& status = *endpoint.status.value;
        return status.cluster_id != main ||
               std::none_of(members.begin(), members.end(),
                            [&](const Member& member) { return member.id == status.member_id; });
      }));
}

// Listed members that no endpoint stands for. A member is covered if it was reached or
// if an endpoint has its address. An endpoint that is down and has the address of none (a name
// where the member gave an IP address) may stand for any one member, so an outage makes no blind
// spots of members that were covered before. A member that never started has no address to cover.
int CountUncovered(const etcd::ClusterView& view, const MemberList& members,
                   const std::set<std::uint64_t>& reached, const diagnosis::Verdict& verdict) {
  int unidentified = 0;
  for (const EndpointView& endpoint : view.endpoints) {
    // A discovered endpoint is that of a member, or of one that was removed since.
    if (endpoint.status.ok() || endpoint.discovered) continue;
    const auto is_there = [&](const Member& member) { return Advertises(member, endpoint); };
    if (std::ranges::none_of(members, is_there)) ++unidentified;
  }
  const auto is_uncovered = [&](const Member& member) {
    // On k0s, all members advertise loopback, and no other endpoint could reach them.
    const diagnosis::MemberVerdict* judged = verdict.Find(member.id);
    const bool is_hidden = judged != nullptr && judged->is_hidden;
    const auto is_its = [&](const EndpointView& each) {
      return Advertises(member, each) &&
             (is_hidden || !etcd::RespondsAtSharedAddress(each, members));
    };
    return !member.client_urls.empty() && !reached.contains(member.id) &&
           std::ranges::none_of(view.endpoints, is_its);
  };
  const auto uncovered = std::count_if(members.begin(), members.end(), is_uncovered);
  return std::max(0, static_cast<int>(uncovered) - unidentified);
}

void RenderMembership(Page& page, const Label& cluster, const Subject& subject) {
  if (!subject.known) return;
  const MemberList& members = subject.known->members;
  const std::set<std::uint64_t> reached =
      etcd::ReachedMembers(subject.view, members, subject.cluster_id());
  const diagnosis::Verdict& verdict = subject.verdict;
  constexpr std::string_view kMembersHelp = "Number of members by role (voter or learner).";
  page.Gauge("cluster_members", kMembersHelp, verdict.voters, {cluster, {"role", "voter"}});
  page.Gauge("cluster_members", kMembersHelp, static_cast<double>(members.size()) - verdict.voters,
             {cluster, {"role", "learner"}});
  page.Gauge("cluster_member_list_timestamp_seconds", "When the member list was last fetched.",
             ToUnixSeconds(subject.known->fetched), {cluster});
  page.Gauge("cluster_voters_reachable",
             "Voting members that responded, even with an authentication error.",
             verdict.voters_answering, {cluster});
  page.Gauge("cluster_voters_working", "Voting members that served a linearizable read.",
             verdict.voters_working, {cluster});
  if (verdict.IsToleranceKnown()) {
    page.Gauge("cluster_failure_tolerance",
               "Voting members that can fail before quorum is lost, taking network partitions into "
               "account. Negative if too few are healthy, as seen from this host.",
               verdict.FailureTolerance(), {cluster});
  }
  page.Gauge("cluster_client_urls_uncovered",
             "Members that are not monitored because no endpoint reaches them.",
             CountUncovered(subject.view, members, reached, verdict), {cluster});
  const auto& endpoints = subject.view.endpoints;
  if (std::any_of(endpoints.begin(), endpoints.end(),
                  [](const EndpointView& endpoint) { return endpoint.status.ok(); })) {
    page.Gauge("cluster_endpoints_unknown", "Endpoints whose server is not in the member list.",
               CountUnknownEndpoints(subject.view, *subject.known), {cluster});
  }
}

}  // namespace

void RenderCluster(Page& page, const Subject& subject) {
  const Label cluster{metrics::kClusterLabel, subject.cluster};
  if (subject.verdict.is_kine) return;
  RenderMembership(page, cluster, subject);
  RenderDistinct(page, cluster, subject);
  RenderClusterIds(page, cluster, subject);
  if (subject.expected_members) {
    page.Gauge("cluster_members_expected", "Configured value of expected_members.",
               *subject.expected_members, {cluster});
  }
  if (subject.view.auth_enabled) {
    page.Gauge("auth_enabled", "1 if etcd authentication is enabled. Absent if unknown.",
               *subject.view.auth_enabled ? 1 : 0, {cluster});
  }
  if (subject.verdict.has_quorum) {
    page.Gauge("cluster_quorum_read_success",
               "1 if a voting member served a linearizable read, which confirms quorum. Absent if "
               "none could be checked.",
               *subject.verdict.has_quorum ? 1 : 0, {cluster});
  }
}

}  // namespace warden::collector
