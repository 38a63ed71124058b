#include "exporter/recover/facts.h"

#include <algorithm>
#include <array>
#include <functional>

#include "exporter/base/text.h"

namespace warden::recover {

Members MembersOf(const mvcc::MemberList& list) {
  Members members;
  for (const mvcc::Member& each : list) {
    members.push_back({each.id, each.name, each.peer_urls, each.client_urls, each.is_learner});
  }
  return members;
}

Members ParseMembers(std::string_view initial_cluster) {
  Members members;
  for (const std::string_view entry : Split(initial_cluster, ',')) {
    const std::size_t equals = entry.find('=');
    if (equals == std::string_view::npos) continue;
    const std::string name(Trim(entry.substr(0, equals)));
    const auto known = std::ranges::find(members, name, &Member::name);
    Member& member = known == members.end() ? members.emplace_back() : *known;
    member.name = name;
    member.peer_urls.emplace_back(Trim(entry.substr(equals + 1)));
  }
  return members;
}

bool SharePeerUrl(const Member& one, const Member& other) {
  if (one.peer_urls.empty() || other.peer_urls.empty()) {
    return !one.name.empty() && one.name == other.name;
  }
  return std::ranges::find_first_of(one.peer_urls, other.peer_urls) != one.peer_urls.end();
}

namespace {

template <typename Entry, typename Projection>
const Entry* FindListed(const std::vector<Entry>& list, const Member& member, Projection project) {
  const Entry* at_address = nullptr;
  for (const Entry& entry : list) {
    const Member& each = std::invoke(project, entry);
    // A copied data directory has the same member ID on a host with another name and address.
    const bool has_id = member.id != 0 && each.id == member.id;
    if (has_id && (each.name == member.name || SharePeerUrl(each, member))) return &entry;
    if (at_address == nullptr && SharePeerUrl(each, member)) at_address = &entry;
  }
  return at_address;
}

}  // namespace

const Member* FindIn(const Members& list, const Member& member) {
  return FindListed(list, member, std::identity());
}

std::vector<std::uint64_t> IdsOf(const Members& list) {
  std::vector<std::uint64_t> ids;
  for (const Member& each : list) {
    if (each.id != 0) ids.push_back(each.id);
  }
  return ids;
}

std::string_view DataStateName(DataState state) {
  constexpr std::array<std::string_view, 4> kNames = {"unknown", "whole", "lost", "damaged"};
  return kNames.at(static_cast<std::size_t>(state));
}

void Journal::ListFields(RecordFields& fields) {
  fields("id", id);
  fields("stage", Named{stage, StageName, Stage::kUndone});
  fields("updated", updated);
  fields("cluster_id", HexId{cluster_id});
  fields("old_cluster_id", HexId{old_cluster_id});
  fields("plan", plan);
  fields("choice", choice);
  fields("arguments", arguments, Presence::kAdded);
  fields("was_running", was_running);
}

void AwaitedMembers::ListFields(RecordFields& fields) {
  fields("since", since);
  fields("members", members);
}

void MemberData::ListFields(RecordFields& fields) {
  fields("state", Named{state, DataStateName, DataState::kDamaged});
  fields("fault", fault);
  fields("member_id", member_id);
  fields("began_empty", began_empty);
  fields("age", age);
  fields("members", members);
  fields("history", history);
}

void EtcdIdentity::ListFields(RecordFields& fields) {
  fields("member", member);
  fields("place", place);
  fields("root_password", root_password);
  fields("has_certificate", has_certificate);
}

void Readiness::ListFields(RecordFields& fields) {
  fields("start", start);
  fields("replace", replace);
  fields("rebuild", rebuild);
  fields("login", login);
  fields("database_bytes", database_bytes);
  fields("cluster_version", cluster_version);
}

void StartResult::ListFields(RecordFields& fields) {
  fields("has_ended", has_ended);
  fields("end", end);
}

void PastRestore::ListFields(RecordFields& fields) {
  fields("cluster", HexId{cluster_id});
  fields("revision", revision);
  fields("undone", undone);
}

void NativeSnapshot::ListFields(RecordFields& fields) {
  fields("path", path);
  fields("written", written);
}

void HostFacts::ListFields(RecordFields& fields) {
  fields("member", member);
  fields("source", source);
  // adapter: an agent of an earlier release sends no runner, only the path of a static pod.
  if (fields.from() != nullptr && source.ends_with(".yaml")) runner = machine::Runner::kStaticPod;
  fields("runner", Named{runner, machine::RunnerName, machine::Runner::kProcess}, Presence::kAdded);
  fields("version", version);
  fields("initial_cluster", initial_cluster);
  fields("data_dir", data_dir);
  fields("wal_dir", wal_dir);
  fields("is_running", is_running);
  fields("is_being_replaced", is_being_replaced);
  fields("missing_mount", missing_mount);
  fields("end", end);
  fields("has_failed_start", has_failed_start);
  fields("free_bytes", free_bytes);
  fields("data", data);
  fields("journal", journal);
  fields("receipts", past_restores);
  fields("awaited", awaited);
  fields("distribution", distribution);
  fields("distribution_binary", distribution_binary, Presence::kAdded);
  fields("native_snapshot", native_snapshot);
  fields("configured_peer_urls", configured_peer_urls);
  fields("stale_members", stale_members, Presence::kAdded);
  fields("unchecked", unchecked);
  fields("port_conflict", port_conflict, Presence::kAdded);
  fields("has_extracted_files", has_extracted_files, Presence::kAdded);
  fields("is_kubelet_held", is_kubelet_held, Presence::kAdded);
  // The agent can be another version, and a recovery must not depend on these facts.
  fields.Lenient("setup", setup, Presence::kAdded);
}

void LiveMember::ListFields(RecordFields& fields) {
  fields("member", member);
  fields("answers", responds);
  fields("works", works);
  fields("revision", revision);
  fields("fault", fault);
}

const LiveMember* LiveView::Find(const Member& member) const {
  return FindListed(members, member, &LiveMember::member);
}

Members LiveView::Listed() const {
  Members listed;
  for (const LiveMember& each : members) listed.push_back(each.member);
  return listed;
}

void LiveView::ListFields(RecordFields& fields) {
  fields("cluster_id", cluster_id);
  fields("members", members);
  fields("failure", failure);
  fields("listening", listening);
  fields("silent", silent);
  fields("unresolved", unresolved);
  fields("obstacles", blockers);
  fields("certificate", certificate);
  fields("restart_loop", restart_loop, Presence::kAdded);
}

void HashComparison::ListFields(RecordFields& fields) {
  fields("mismatched", mismatched);
  fields("is_disputed", is_disputed);
  fields("failure", failure);
}

}  // namespace warden::recover
