#include "exporter/upkeep/guard.h"

#include <algorithm>
#include <map>
#include <set>

#include "exporter/base/text.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/diagnosis/thresholds.h"
#include "exporter/etcd/membership.h"

namespace warden::upkeep {
namespace {

using StatusMap = std::map<std::uint64_t, const etcd::EndpointView*>;

// Says why another member does not count as healthy; empty if it does.
std::string FaultOf(const diagnosis::MemberVerdict& member) {
  if (member.listed->name.empty()) return "was added and has not started yet";
  if (!member.is_voter()) return "is a learner and joins the cluster";
  if (member.state == diagnosis::MemberState::kFails) return member.faults.front();
  if (!member.status || member.state == diagnosis::MemberState::kUnreachable)
    return "does not answer";
  if (!member.works()) return member.faults.front();
  const std::uint64_t behind = member.lag.value_or(0);
  return behind > diagnosis::kLagEntries ? "is " + std::to_string(behind) + " raft entries behind"
                                         : "";
}

// "3.5" for "3.5.12".
std::string MinorOf(const std::string& version) {
  return version.substr(0, version.find('.', version.find('.') + 1));
}

void CheckVersions(const StatusMap& answers, std::vector<Obstacle>& obstacles) {
  std::set<std::string> minors;
  bool is_downgrade = false;
  for (const auto& [id, endpoint] : answers) {
    minors.insert(MinorOf(endpoint->status.value->version));
    const auto& downgrade = endpoint->status.value->downgrade;
    is_downgrade = is_downgrade || (downgrade && downgrade->enabled);
  }
  if (is_downgrade) {
    obstacles.push_back({kVersionsCheck, "a downgrade of the cluster is in progress"});
  } else if (minors.size() > 1) {
    obstacles.push_back({kVersionsCheck, "an upgrade is in progress: the members run etcd " +
                                             Join({minors.begin(), minors.end()}, " and ")});
  }
}

bool IsCorrupt(const StatusMap& answers) {
  return std::ranges::any_of(answers, [](const auto& answer) {
    const auto& alarms = answer.second->status.value->alarms;
    return std::ranges::count(alarms, etcd::AlarmType::kCorrupt, &etcd::Alarm::type) > 0;
  });
}

}  // namespace

std::vector<Obstacle> FindObstacles(const etcd::ClusterView& view, const etcd::MemberList& members,
                                    std::uint64_t member_id) {
  std::vector<Obstacle> obstacles;
  const StatusMap answers = etcd::StatusByMember(view);
  if (IsCorrupt(answers)) {
    obstacles.push_back(
        {kCorruptCheck, "the alarm CORRUPT is raised: a member has different data"});
  }
  const diagnosis::Verdict verdict = diagnosis::Diagnose({.view = view, .members = &members});
  const int voters = verdict.voters;
  int healthy = 0;
  for (const diagnosis::MemberVerdict& each : verdict.members) {
    if (!each.listed || each.id == member_id) continue;
    const etcd::Member& member = *each.listed;
    const std::string fault = FaultOf(each);
    if (!fault.empty()) {
      obstacles.push_back({kMembersCheck, "member " + etcd::Describe(member) + " " + fault});
    } else if (!member.is_learner) {
      ++healthy;
    }
  }
  const int quorum = voters / 2 + 1;
  if (healthy < quorum) {
    obstacles.push_back(
        {kQuorumCheck, "the cluster takes no writes without this member: " +
                           std::to_string(healthy) + " of " + std::to_string(voters) +
                           " voters would remain, and a quorum is " + std::to_string(quorum)});
  }
  CheckVersions(answers, obstacles);
  return obstacles;
}

}  // namespace warden::upkeep
