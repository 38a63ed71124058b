// Classifies each member for the recovery decision, and finds the sets of members that can form a
// quorum. Does no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "exporter/recover/copies.h"

namespace warden::recover {

enum class Condition : std::uint8_t {
  kWorking,     // a read through the member succeeded
  kNotWorking,  // etcd is running with intact data, but reads through it fail
  kStopped,     // etcd is stopped, and its data is intact
  kLost,        // the data is missing, damaged or inconsistent with the cluster
  kUnknown,     // the host or its data could not be inspected
  kGone,        // the operator declared the host lost with --gone
  kNotMember,   // appears in the configuration or an old member list, but not in the current list
};
// The name in the output of `recover`.
std::string ConditionName(Condition condition);

struct MemberAssessment {
  Condition condition = Condition::kUnknown;
  std::string why = {};  // the explanation for kLost and kUnknown
  bool is_learner = false;

  bool has_intact_data() const { return condition <= Condition::kStopped; }
};

// Returns one assessment per member, in the order of `survey.members`.
std::vector<MemberAssessment> AssessMembers(const ClusterSurvey& survey,
                                            const std::vector<DataCopy>& copies);

// Fails if a host has found stale members (upkeep/stale_members.h). Only a rebuild removes them.
Status CheckMemberListIsClean(const ClusterSurvey& survey);

// Members of one cluster that have a quorum now, or would have one if they were started.
struct QuorumGroup {
  bool works = false;                        // the group has a quorum now
  Members list = {};                         // the cluster's member list
  std::vector<const DataCopy*> voters = {};  // working or able to start, newest Raft log first
  std::size_t quorum = 0;

  // Returns the members that could win an election, because a quorum has no newer log than theirs.
  // If three logs end at indexes 100, 90 and 80 in the same term, the first two members can win.
  std::vector<const DataCopy*> PossibleLeaders() const;
};

// Returns the working groups first, then the others by descending revision. Several groups mean
// that the hosts belong to different clusters. The result points into `copies`.
std::vector<QuorumGroup> FindQuorumGroups(const ClusterSurvey& survey,
                                          const std::vector<DataCopy>& copies,
                                          const std::vector<MemberAssessment>& members);

// Returns the copy with the newest member list, among `source` and the copies that it contains.
const DataCopy& FindNewestMemberList(const DataCopy& source, const std::vector<DataCopy>& copies);

// Explains why a member with intact files must not rejoin this group, for example because its data
// belongs to another cluster. Returns an empty string if it may rejoin.
std::string FindRejoinBlocker(const ClusterSurvey& survey, const DataCopy& copy,
                              const QuorumGroup& group);

}  // namespace warden::recover
