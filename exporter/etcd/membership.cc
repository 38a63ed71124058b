#include "exporter/etcd/membership.h"

#include <algorithm>
#include <tuple>

#include "exporter/base/text.h"
#include "exporter/etcd/shared_address.h"

namespace warden::etcd {
namespace {

// Calls `visit` with every endpoint that reached a member of the main cluster and that member's id,
// in the view's order.
template <typename Visit>
void ForEachInMainCluster(const ClusterView& view, std::optional<std::uint64_t> remembered,
                          const Visit& visit) {
  const std::optional<std::uint64_t> main = MainClusterId(view, remembered);
  for (const EndpointView& endpoint : view.endpoints) {
    const auto identity = IdentityOf(endpoint);
    if (identity && identity->cluster_id == main) visit(endpoint, identity->member_id);
  }
}

// One member list and who stands behind it.
struct Candidate {
  const MemberList* list = nullptr;
  int votes = 0;
  std::uint64_t raft_term = 0;   // of the voter that has seen most
  std::uint64_t raft_index = 0;  // the same voter's

  auto Rank() const { return std::tie(votes, raft_term, raft_index); }
};

// The cluster that more than half of the configured endpoints answered for. Discovered endpoints
// have no say: they come from the list of the cluster that may have been replaced.
std::optional<std::uint64_t> MajorityOfConfigured(const ClusterView& view) {
  std::map<std::uint64_t, std::size_t> answers;
  std::size_t configured = 0;
  for (const EndpointView& endpoint : view.endpoints) {
    if (endpoint.discovered) continue;
    ++configured;
    if (const auto identity = IdentityOf(endpoint)) ++answers[identity->cluster_id];
  }
  for (const auto& [id, count] : answers) {
    if (2 * count > configured) return id;
  }
  return std::nullopt;
}

// A rebuilt cluster that has lost its quorum cannot answer at most endpoints. But unlike a stray
// server, its remaining member lists most of them.
std::optional<std::uint64_t> FindRebuiltMinority(const ClusterView& view,
                                                 std::uint64_t remembered) {
  const auto configured = std::ranges::count(view.endpoints, false, &EndpointView::discovered);
  std::optional<std::uint64_t> rebuilt;
  for (const EndpointView& endpoint : view.endpoints) {
    const auto identity = IdentityOf(endpoint);
    if (identity && identity->cluster_id == remembered) return std::nullopt;
    if (endpoint.discovered || !endpoint.member_list || !endpoint.member_list->ok()) continue;
    if (!endpoint.status.ok() || endpoint.status.value->leader_id != 0) continue;
    const auto listed = std::ranges::count_if(view.endpoints, [&](const EndpointView& each) {
      const auto is_there = [&](const Member& member) { return Advertises(member, each); };
      return !each.discovered && std::ranges::any_of(*endpoint.member_list->value, is_there);
    });
    if (2 * listed > configured) rebuilt = identity->cluster_id;
  }
  return rebuilt;
}

// Whether the cluster has a leader and lists none of the other cluster's endpoints. The other one
// has then not replaced it: typically, hosts that a recovery left out came back with their old
// data.
bool RunsBeside(const ClusterView& view, std::uint64_t cluster_id, std::uint64_t other_id) {
  const auto is_taken_over = [&](const Member& member) {
    return std::ranges::any_of(view.endpoints, [&](const EndpointView& each) {
      const auto identity = IdentityOf(each);
      return identity && identity->cluster_id == other_id && Advertises(member, each);
    });
  };
  return std::ranges::any_of(view.endpoints, [&](const EndpointView& each) {
    if (each.discovered || !each.status.ok()) return false;
    if (!each.member_list || !each.member_list->ok()) return false;
    const MemberStatus& status = *each.status.value;
    return status.cluster_id == cluster_id && status.leader_id != 0 &&
           std::ranges::none_of(*each.member_list->value, is_taken_over);
  });
}

}  // namespace

std::optional<MemberIdentity> IdentityOf(const EndpointView& endpoint) {
  if (!endpoint.status.ok()) return endpoint.list_sender;
  return MemberIdentity{.cluster_id = endpoint.status.value->cluster_id,
                        .member_id = endpoint.status.value->member_id};
}

ServerRelation RelateServers(MemberIdentity one, MemberIdentity other, bool run_separately) {
  if (one != other) return ServerRelation::kDifferentMembers;
  return run_separately ? ServerRelation::kSplitOrClone : ServerRelation::kSameMember;
}

std::optional<MemberList> AgreedMembers(const ClusterView& view,
                                        std::optional<std::uint64_t> remembered) {
  std::map<std::uint64_t, const EndpointView*> answers;
  ForEachInMainCluster(view, remembered,
                       [&](const EndpointView& endpoint, std::uint64_t member_id) {
                         if (!endpoint.member_list || !endpoint.member_list->ok()) return;
                         answers.try_emplace(member_id, &endpoint);
                       });

  std::vector<Candidate> candidates;
  for (const auto& [member_id, endpoint] : answers) {
    const MemberList& list = *endpoint->member_list->value;
    auto candidate = std::find_if(candidates.begin(), candidates.end(),
                                  [&](const Candidate& known) { return *known.list == list; });
    if (candidate == candidates.end()) {
      candidate = candidates.insert(candidates.end(), Candidate{.list = &list});
    }
    ++candidate->votes;
    if (!endpoint->status.ok()) continue;
    const MemberStatus& status = *endpoint->status.value;
    std::tie(candidate->raft_term, candidate->raft_index) =
        std::max(std::tuple(candidate->raft_term, candidate->raft_index),
                 std::tuple(status.raft_term, status.raft_index));
  }
  if (candidates.empty()) return std::nullopt;
  return *std::max_element(
              candidates.begin(), candidates.end(),
              [](const Candidate& a, const Candidate& b) { return a.Rank() < b.Rank(); })
              ->list;
}

std::optional<std::uint64_t> MainClusterId(const ClusterView& view,
                                           std::optional<std::uint64_t> remembered) {
  if (remembered) {
    if (const auto majority = MajorityOfConfigured(view)) {
      const bool stays = majority == remembered || RunsBeside(view, *remembered, *majority);
      return stays ? remembered : majority;
    }
    return FindRebuiltMinority(view, *remembered).value_or(*remembered);
  }
  std::map<std::uint64_t, int> answers;
  for (const EndpointView& endpoint : view.endpoints) {
    if (const auto identity = IdentityOf(endpoint)) ++answers[identity->cluster_id];
  }
  // In the order of the view, so that the first of equals stays.
  std::optional<std::uint64_t> main;
  for (const EndpointView& endpoint : view.endpoints) {
    const auto identity = IdentityOf(endpoint);
    if (!identity) continue;
    if (!main || answers[identity->cluster_id] > answers[*main]) main = identity->cluster_id;
  }
  return main;
}

std::map<std::uint64_t, const EndpointView*> StatusByMember(
    const ClusterView& view, std::optional<std::uint64_t> remembered) {
  std::map<std::uint64_t, const EndpointView*> members;
  ForEachInMainCluster(view, remembered,
                       [&](const EndpointView& endpoint, std::uint64_t member_id) {
                         if (endpoint.status.ok()) members.try_emplace(member_id, &endpoint);
                       });
  return members;
}

std::string AddressOf(std::string_view url) {
  const std::size_t scheme = url.find("://");
  if (scheme != std::string_view::npos) url.remove_prefix(scheme + 3);
  while (url.ends_with('/')) url.remove_suffix(1);
  return ToLower(url);
}

std::string HostIn(std::string_view url) {
  const std::string address = AddressOf(url);
  return address.substr(0, address.rfind(':'));
}

bool Advertises(const Member& member, const EndpointView& endpoint) {
  const std::string wanted = AddressOf(endpoint.endpoint.url);
  return std::ranges::any_of(member.client_urls, [&](const std::string& url) {
    const std::string address = AddressOf(url);
    if (address == wanted) return true;
    // Discovery dials an unspecified address at the host of the peer URL.
    const bool is_unspecified = address.starts_with("0.0.0.0:") || address.starts_with("[::]:");
    return is_unspecified && !member.peer_urls.empty() &&
           HostIn(member.peer_urls.front()) + address.substr(address.rfind(':')) == wanted;
  });
}

bool IsAnswered(const RpcOutcome<MemberStatus>& status) {
  return status.ok() || (status.error && (status.error->reason == Reason::kUnauthenticated ||
                                          status.error->reason == Reason::kPermissionDenied));
}

std::set<std::uint64_t> ReachedMembers(const ClusterView& view, const MemberList& members,
                                       std::optional<std::uint64_t> remembered) {
  std::set<std::uint64_t> known;
  ForEachInMainCluster(view, remembered, [&](const EndpointView&, std::uint64_t member_id) {
    known.insert(member_id);
  });
  std::set<std::uint64_t> reached;
  for (const Member& member : members) {
    const auto refuses = [&](const EndpointView& endpoint) {
      return !IdentityOf(endpoint) && IsAnswered(endpoint.status) && Advertises(member, endpoint) &&
             !IsAmbiguousRefusal(endpoint, members);
    };
    if (known.contains(member.id) || std::ranges::any_of(view.endpoints, refuses))
      reached.insert(member.id);
  }
  return reached;
}

std::string MemberName(const MemberList& members, std::uint64_t id) {
  const auto found = std::find_if(members.begin(), members.end(),
                                  [id](const Member& member) { return member.id == id; });
  return found == members.end() ? "" : found->name;
}

std::string Describe(const Member& member) {
  return member.name.empty() ? FormatId(member.id) : member.name + " (" + FormatId(member.id) + ")";
}

std::vector<ReachableVoter> ReachableVoters(const ClusterView& view, const MemberList& members,
                                            std::optional<std::uint64_t> remembered) {
  const auto answers = StatusByMember(view, remembered);
  std::vector<ReachableVoter> voters;
  for (const Member& member : members) {
    const auto answer = answers.find(member.id);
    if (member.is_learner || answer == answers.end()) continue;
    voters.push_back({.member = member,
                      .endpoint = answer->second,
                      .is_leader = answer->second->status.value->leader_id == member.id});
  }
  std::stable_partition(voters.begin(), voters.end(),
                        [](const ReachableVoter& voter) { return !voter.is_leader; });
  return voters;
}

int CountVoters(const MemberList& members) {
  return static_cast<int>(std::ranges::count(members, false, &Member::is_learner));
}

}  // namespace warden::etcd
