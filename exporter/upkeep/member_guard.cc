#include "exporter/upkeep/member_guard.h"

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/base/version.h"
#include "exporter/etcd/membership.h"
#include "exporter/machine/join_edit.h"
#include "exporter/machine/peer_checks.h"
#include "exporter/upkeep/join.h"

namespace warden::upkeep {
namespace {

using Blockers = std::vector<Obstacle>;

constexpr std::string_view kArgumentsCheck = "arguments";

// Whether the version has a fix that was released in 3.5.`in_3_5` and 3.6.`in_3_6`.
bool HasFix(const std::string& version, int in_3_5, int in_3_6) {
  return VersionAtLeast(version, 3, 6) ? VersionAtLeast(version, 3, 6, in_3_6)
                                       : VersionAtLeast(version, 3, 5, in_3_5);
}

// Returns the blockers that one check finds among the members other than `except`.
Blockers FindBlockersOfCheck(const Look& state, std::uint64_t except, std::string_view check) {
  Blockers blockers = FindObstacles(state.view, state.members, except);
  std::erase_if(blockers, [&](const Obstacle& each) { return each.check != check; });
  return blockers;
}

void Append(Blockers& all, const Blockers& more) {
  all.insert(all.end(), more.begin(), more.end());
}

Blockers CheckPeerUrls(const Look& state, const etcd::Member* own,
                       const std::vector<std::string>& peer_urls) {
  Blockers blockers;
  const etcd::Member* url_owner = state.FindAt(peer_urls);
  if (url_owner != nullptr && url_owner != own) {
    blockers.push_back({kArgumentsCheck,
                        "member " + etcd::Describe(*url_owner) + " has this peer URL",
                        Remedy("to give it new data, use ",
                               {"member replace", {NameInCommand(state.members, *url_owner)}})});
  }
  const std::vector<std::string> others = state.PeerUrlsBeside(own == nullptr ? 0 : own->id);
  for (const std::string& url : peer_urls) {
    const std::string problem = machine::IsPlainText(url) ? machine::FindPeerUrlProblem(url, others)
                                                          : "has special characters";
    if (problem.empty()) continue;
    blockers.push_back({kArgumentsCheck, Join({url, problem}, " "), "correct --peer-urls"});
  }
  return blockers;
}

}  // namespace

bool AddsWhileAVoterIsDown(const Look& state, int leaving) {
  const diagnosis::Verdict verdict = state.Diagnose();
  return HasFix(state.OldestVersion(), 30, 11) &&
         verdict.voters_working > (verdict.voters - leaving + 1) / 2;
}

Blockers FindBlockersToRemove(const Look& state, const etcd::Member& member) {
  const diagnosis::Verdict verdict = state.Diagnose();
  if (const auto lost = FindLostQuorum(verdict)) return {*lost};
  const diagnosis::MemberState member_state = verdict.Find(member.id)->state;
  // A member that could not be checked may be healthy.
  const bool may_work = member_state == diagnosis::MemberState::kWorks ||
                        member_state == diagnosis::MemberState::kUnknown;
  if (member.is_learner || !may_work) return {};
  const int voters = verdict.voters - 1;
  const int working = verdict.voters_working - (verdict.Works(member.id) ? 1 : 0);
  const int tolerance = working - (voters / 2 + 1);
  const std::string remain = std::to_string(working) + " of " + std::to_string(voters) +
                             " voting members would be healthy";
  const Remedy grow("first add another member with ",
                    {"member add", {"NAME", "--peer-urls", "URL"}});
  const Remedy shrink = "first remove the unhealthy members";
  Blockers blockers;
  if (tolerance < 0) {
    blockers.push_back(
        {kQuorumCheck, "the quorum needs this member: " + remain, voters == 0 ? grow : shrink});
  } else if (tolerance < working + 1 - (verdict.voters / 2 + 1)) {
    blockers.push_back({kToleranceCheck, "the cluster would tolerate one fewer failure: " + remain,
                        (working < voters ? shrink : grow).Then(", or add --ignore tolerance")});
  }
  // A CORRUPT alarm also blocks `member add`, so its advice comes first.
  Blockers all = FindBlockersOfCheck(state, member.id, kCorruptCheck);
  Append(all, FindBlockersOfCheck(state, member.id, kMaintenanceCheck));
  Append(all, blockers);
  return all;
}

Blockers FindBlockersToAdd(const Look& state, const std::string& name,
                           const std::vector<std::string>& peer_urls) {
  const diagnosis::Verdict verdict = state.Diagnose();
  if (const auto lost = FindLostQuorum(verdict)) return {*lost};
  const etcd::Member* added = state.FindAt(peer_urls);
  if (added != nullptr && !added->name.empty()) added = nullptr;
  Blockers blockers = CheckPeerUrls(state, added, peer_urls);
  if (name.empty() || !HasOnly(name, "._-") || state.FindNamed(name).ok()) {
    blockers.push_back({kArgumentsCheck, "the name is taken, or has special characters",
                        "choose a new name of letters, digits, dots and hyphens"});
  }
  for (const etcd::Member& each : state.members) {
    if (each.peer_urls.empty() || !blockers.empty()) continue;
    const std::string problem = machine::FindPeerUrlProblem(each.peer_urls.front(), peer_urls);
    if (problem.empty()) continue;
    blockers.push_back(
        {kArgumentsCheck, "the peer URL of member " + etcd::Describe(each) + " " + problem,
         Remedy("first give it a real address with ",
                {"member update", {NameInCommand(state.members, each), "--peer-urls", "URL"}})});
  }
  const std::uint64_t own = added == nullptr ? 0 : added->id;
  for (const Obstacle& each : FindBlockersOfCheck(state, own, kMembersCheck)) {
    if (!each.is_down || !AddsWhileAVoterIsDown(state)) blockers.push_back(each);
  }
  Append(blockers, FindBlockersOfCheck(state, own, kCorruptCheck));
  Append(blockers, FindBlockersOfCheck(state, own, kVersionsCheck));
  return blockers;
}

Blockers FindBlockersToPromote(const Look& state, const etcd::Member& member) {
  if (const auto lost = FindLostQuorum(state.Diagnose())) return {*lost};
  if (etcd::ReachedMembers(state.view, state.members).contains(member.id)) return {};
  return {{kQuorumCheck, "the member is not responding, so it could not vote",
           "start its etcd, or add its client URL to --endpoints"}};
}

Blockers FindBlockersToUpdate(const Look& state, const etcd::Member& member,
                              const std::vector<std::string>& peer_urls) {
  const diagnosis::Verdict verdict = state.Diagnose();
  if (const auto lost = FindLostQuorum(verdict)) return {*lost};
  Blockers blockers = CheckPeerUrls(state, &member, peer_urls);
  if (member.is_learner && !HasFix(state.OldestVersion(), 31, 12)) {
    blockers.push_back({kVersionsCheck, "this etcd can list an updated learner as a voting member",
                        "remove the learner, and add it with its new URL"});
  }
  // A wrong URL would partition the member from the cluster.
  const bool is_needed = !member.is_learner && verdict.Works(member.id) && verdict.voters > 1 &&
                         verdict.FailureTolerance() == 0;
  if (is_needed) {
    blockers.push_back({kToleranceCheck, "the cluster would lose its quorum if the URL is wrong",
                        "first bring the other members back, or check the URL and add --ignore "
                        "tolerance"});
  }
  // Open connections outlive a wrong URL, so the members work until they restart.
  const auto closed = std::ranges::count_if(state.members, [&](const etcd::Member& each) {
    return !each.is_learner && state.IsClosed(each.id == member.id ? peer_urls : each.peer_urls);
  });
  if (!is_needed && verdict.voters > 1 && state.IsClosed(peer_urls) &&
      closed > (verdict.voters - 1) / 2 && closed > 1) {
    blockers.push_back(
        {kToleranceCheck,
         "the peer URLs of " + std::to_string(closed) +
             " voting members would refuse connections, so a restart could cause quorum loss",
         "first let the other members listen at their peer URLs, or correct these URLs; if a "
         "firewall refuses this host, add --ignore tolerance"});
  }
  return blockers;
}

Blockers FindBlockersToLead(const Look& state, const etcd::Member& member) {
  if (const auto lost = FindLostQuorum(state.Diagnose())) return {*lost};
  Blockers blockers = FindBlockersOfCheck(state, 0, kMembersCheck);
  std::erase_if(blockers, [&](const Obstacle& each) { return each.member_id != member.id; });
  for (Obstacle& each : blockers)
    each = {kQuorumCheck, each.text, "choose a healthy voting member"};
  if (state.IsInMaintenance(member.id))
    Append(blockers, FindBlockersOfCheck(state, 0, kMaintenanceCheck));
  // A new member would get its data from a leader that may be the corrupt one.
  Append(blockers, FindBlockersOfCheck(state, 0, kCorruptCheck));
  return blockers;
}

}  // namespace warden::upkeep
