#include "exporter/recover/assess.h"

#include <algorithm>
#include <array>
#include <tuple>

#include "exporter/upkeep/data_fault.h"

namespace warden::recover {
namespace {

MemberAssessment AssessAlone(const ClusterSurvey& survey, const MemberFacts& member) {
  if (member.is_gone) return {Condition::kGone};
  if (member.host_facts && member.host_facts->is_being_replaced) {
    return {Condition::kLost, "its replacement is not finished"};
  }
  if (member.differs) return {Condition::kLost, "its data differs from the data of the majority"};
  if (survey.Works(member)) return {Condition::kWorking};
  if (!member.host_facts) return {Condition::kUnknown, member.failure.message()};
  const MemberData& data = member.host_facts->data;
  if (data.state == DataState::kUnknown) return {Condition::kUnknown, data.fault};
  if (data.state != DataState::kIntact) return {Condition::kLost, data.fault};
  if (!data.history.cluster_id)
    return {Condition::kUnknown, "its cluster ID cannot be read from the WAL"};
  return {member.host_facts->is_running ? Condition::kNotWorking : Condition::kStopped};
}

const MemberFacts& MemberOfCopy(const ClusterSurvey& survey, const DataCopy& copy) {
  return survey.members[copy.member.value()];
}

std::size_t QuorumOf(const Members& list) {
  return static_cast<std::size_t>(std::ranges::count(list, false, &Member::is_learner)) / 2 + 1;
}

// Raft compares logs in an election by their last term, and then by their last index.
auto LogOrder(const DataCopy* copy) {
  const mvcc::LogSummary log = copy->history.log.value_or(mvcc::LogSummary());
  return std::tuple(log.last_term, log.last_index);
}

bool IsInCluster(const ClusterSurvey& survey, const DataCopy& copy, const DataCopy& first,
                 const Members& list) {
  const Member& own = MemberOfCopy(survey, copy).member;
  // --force-new-cluster keeps the cluster ID, so the member lists must be compared too.
  const bool lists_first =
      !copy.works || FindIn(copy.members, MemberOfCopy(survey, first).member) != nullptr;
  return mvcc::IsSameCluster(copy.history, first.history) != mvcc::Answer::kNo &&
         FindIn(list, own) != nullptr && lists_first;
}

// Removes the members of the first candidate's cluster from `candidates`, and groups them.
QuorumGroup TakeGroup(const ClusterSurvey& survey, std::vector<const DataCopy*>& candidates) {
  const DataCopy& first = *candidates.front();
  QuorumGroup group{.works = first.works, .list = first.members, .voters = {&first}};
  // Old databases can have an empty list.
  if (group.list.empty()) {
    for (const MemberFacts& each : survey.members) group.list.push_back(each.member);
  }
  group.quorum = QuorumOf(group.list);
  std::vector<const DataCopy*> voters;
  std::erase_if(candidates, [&](const DataCopy* copy) {
    if (!IsInCluster(survey, *copy, first, group.list)) return copy == &first;
    const bool is_voter = !FindIn(group.list, MemberOfCopy(survey, *copy).member)->is_learner;
    const bool takes_part =
        group.works ? copy->works : is_voter && FindRejoinBlocker(survey, *copy, group).empty();
    if (takes_part) voters.push_back(copy);
    // A running member that failed its health check may be part of this quorum, so it must not
    // count towards another one.
    const auto& host_facts = MemberOfCopy(survey, *copy).host_facts;
    return takes_part || !group.works || copy == &first || (host_facts && host_facts->is_running);
  });
  std::ranges::stable_sort(voters, std::greater(), LogOrder);
  group.voters = std::move(voters);
  return group;
}

}  // namespace

std::string ConditionName(Condition condition) {
  constexpr std::array<const char*, 7> kNames = {"works",   "runs", "stopped", "lost",
                                                 "unknown", "gone", "outside"};
  return kNames.at(static_cast<std::size_t>(condition));
}

std::vector<MemberAssessment> AssessMembers(const ClusterSurvey& survey,
                                            const std::vector<DataCopy>& copies) {
  std::vector<MemberAssessment> members;
  members.reserve(survey.members.size());
  for (const MemberFacts& member : survey.members) {
    members.push_back(AssessAlone(survey, member));
  }
  for (const DataCopy& copy : copies) {
    if (!copy.is_outvoted || MemberOfCopy(survey, copy).is_gone) continue;
    members[copy.member.value()] = {Condition::kLost,
                                    "its data differs from the data of the majority"};
  }
  return members;
}

Status CheckMemberListIsClean(const ClusterSurvey& survey) {
  for (const MemberFacts& member : survey.members) {
    if (member.host_facts) WARDEN_RETURN_IF_ERROR(member.host_facts->stale_members);
  }
  return {};
}

std::vector<const DataCopy*> QuorumGroup::PossibleLeaders() const {
  std::vector<const DataCopy*> leaders;
  for (const DataCopy* voter : voters) {
    const auto votes = std::ranges::count_if(
        voters, [&](const DataCopy* other) { return LogOrder(other) <= LogOrder(voter); });
    // Each member derives the quorum size from its own member list.
    const std::size_t needed =
        voter->members.empty() ? quorum : std::min(quorum, QuorumOf(voter->members));
    if (static_cast<std::size_t>(votes) >= needed) leaders.push_back(voter);
  }
  return leaders;
}

std::vector<QuorumGroup> FindQuorumGroups(const ClusterSurvey& survey,
                                          const std::vector<DataCopy>& copies,
                                          const std::vector<MemberAssessment>& members) {
  std::vector<const DataCopy*> candidates;
  for (const DataCopy& copy : copies) {
    if (copy.member && members[*copy.member].has_intact_data()) candidates.push_back(&copy);
  }
  std::ranges::stable_sort(candidates, std::greater(), [](const DataCopy* copy) {
    return std::tuple(copy->works, copy->history.revision, copy->history.applied_index);
  });
  std::vector<QuorumGroup> groups;
  while (!candidates.empty()) {
    QuorumGroup group = TakeGroup(survey, candidates);
    const std::size_t needed = group.works ? 1 : group.quorum;
    if (group.voters.size() >= needed) groups.push_back(std::move(group));
  }
  return groups;
}

const DataCopy& FindNewestMemberList(const DataCopy& source, const std::vector<DataCopy>& copies) {
  const DataCopy* newest = &source;
  for (const DataCopy& copy : copies) {
    const bool is_newer =
        newest->members.empty() || copy.history.applied_index > newest->history.applied_index;
    if (source.works || !is_newer || copy.members.empty() || !copy.history.has_writes()) continue;
    const bool is_part = mvcc::IsSameCluster(source.history, copy.history) == mvcc::Answer::kYes &&
                         mvcc::Contains(source.history, copy.history) == mvcc::Answer::kYes;
    if (is_part) newest = &copy;
  }
  return *newest;
}

std::string FindRejoinBlocker(const ClusterSurvey& survey, const DataCopy& copy,
                              const QuorumGroup& group) {
  const MemberFacts& member = MemberOfCopy(survey, copy);
  const mvcc::HistorySummary& cluster = group.voters.front()->history;
  if (copy.works && mvcc::IsSameCluster(copy.history, cluster) != mvcc::Answer::kNo) {
    return "it has formed a cluster of its own";
  }
  upkeep::StoppedData data{.history = copy.history};
  if (member.host_facts) {
    data.member_id = member.host_facts->data.member_id;
    data.end = member.host_facts->end;
  }
  etcd::MemberList list;
  for (const Member& each : group.list) list.push_back({.id = each.id, .name = each.name});
  const Member* own = FindIn(group.list, member.member);
  return upkeep::JudgeRejoin(data, own == nullptr ? 0 : own->id, list, cluster, group.works).text;
}

}  // namespace warden::recover
