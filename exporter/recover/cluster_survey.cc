#include "exporter/recover/cluster_survey.h"

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/etcd/membership.h"

namespace warden::recover {
namespace {

// Returns the member ID from the WAL, or else from the member list that led to the host.
std::uint64_t ClaimedId(const MemberFacts& host) {
  return host.host_facts ? host.host_facts->data.member_id.value_or(host.member.id)
                         : host.member.id;
}

bool AreSplit(const HostFacts& one, const HostFacts& other) {
  if (!one.data.member_id || !other.data.member_id) return false;
  const auto ids = [](const MemberData& data) -> etcd::MemberIdentity {
    return {data.history.cluster_id.value_or(0), data.member_id.value_or(0)};
  };
  // A single member is its own quorum, so it runs separately as soon as it starts.
  const bool are_alone = one.data.members.size() == 1 && other.data.members.size() == 1 &&
                         SharePeerUrl(one.data.members.front(), other.data.members.front());
  // With different addresses, the member list tells the original from its copy.
  const bool are_clones =
      one.is_running && other.is_running && SharePeerUrl(one.member, other.member);
  return etcd::RelateServers(ids(one.data), ids(other.data), are_alone || are_clones) ==
         etcd::ServerRelation::kSplitOrClone;
}

}  // namespace

void IdentifyMembers(std::vector<MemberFacts>& members) {
  for (MemberFacts& host : members) {
    host.is_split = std::ranges::any_of(members, [&](const MemberFacts& other) {
      return &other != &host && host.host_facts && other.host_facts &&
             AreSplit(*host.host_facts, *other.host_facts);
    });
  }
  for (MemberFacts& host : members) {
    if (!host.host_facts || !host.host_facts->data.member_id) continue;
    Member& own = host.host_facts->member;
    // If several hosts claim an ID, all but one have copied data, so the ID identifies none.
    const bool is_unique = std::ranges::count(members, ClaimedId(host), ClaimedId) == 1;
    host.member.id = own.id = is_unique || host.is_split ? ClaimedId(host) : 0;
    // The data of a split cluster has the same peer URL on every host, usually localhost.
    if (host.is_split)
      host.member.peer_urls = own.peer_urls = host.host_facts->configured_peer_urls;
  }
}

void BackupState::ListFields(RecordFields& fields) {
  Timeline::ListFields(fields);
  fields("history", history);
  fields("members", members);
}

void UnusableStore::ListFields(RecordFields& fields) {
  fields("destination", destination);
  fields("failure", failure);
}

std::string MemberFacts::Label() const {
  // Never shortened: users pass the label to --host, --gone and --from-member, and two long names
  // may differ only at the end.
  if (!member.name.empty()) return ToSingleLine(member.name, member.name.size());
  return member.id != 0 ? FormatId(member.id) : host;
}

bool MemberFacts::IsCalled(const std::string& typed) const {
  return typed == member.name || typed == FormatId(member.id);
}

const LiveView* ClusterSurvey::ViewOf(const MemberFacts& member) const {
  // A member that has formed its own cluster is listed only in the view from its own host.
  std::vector<const LiveView*> views = {&member.view, &own_view};
  for (const MemberFacts& each : members) views.push_back(&each.view);
  const LiveView* responding = nullptr;
  for (const LiveView* view : views) {
    const LiveMember* live = view->Find(member.member);
    if (live != nullptr && live->works) return view;
    if (live != nullptr && live->responds && responding == nullptr) responding = view;
  }
  return responding;
}

const LiveMember* ClusterSurvey::LiveOf(const MemberFacts& member) const {
  const LiveView* view = ViewOf(member);
  return view == nullptr ? nullptr : view->Find(member.member);
}

bool ClusterSurvey::Works(const MemberFacts& member) const {
  const LiveMember* live = LiveOf(member);
  return live != nullptr && live->works;
}

// A smaller cluster loses its quorum when one member fails, so it is rebuilt instead. A
// distribution replaces its members itself.
bool ClusterSurvey::CanReplace(const Indexes& working) const {
  return working.size() >= 3 && distribution.empty();
}

std::string ClusterSurvey::LabelsOf(const Indexes& indexes) const {
  std::vector<std::string> names;
  names.reserve(indexes.size());
  for (const std::size_t i : indexes) names.push_back(members[i].Label());
  std::ranges::sort(names);
  return Join(names, ", ");
}

std::string ClusterSurvey::Ago(WallTime time) const {
  return Relative(std::min(time, now), now);
}

}  // namespace warden::recover
