// Judges each member by all the evidence: see decide.h. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "exporter/recover/decide.h"

namespace warden::recover {

struct ClusterAssessment {
  std::vector<Assessment> members;  // in the order of the situation
  std::uint64_t cluster_id = 0;     // 0: no member has usable data
  std::string ambiguity = {};       // why the current history is unknown; empty: it is known
  std::size_t quorum = 0;
  // The newest state of the backups that does not come from members that have begun again.
  std::optional<StoredState> state = {};
};

ClusterAssessment Assess(const Situation& situation);

// The cluster that the data of the member belongs to; 0: unknown. Only the log has this id. A
// database without it belongs to the one known cluster that has members with the same ids.
std::uint64_t FindClusterId(const Situation& situation, const MemberFacts& member);

// The highest revision that the data of the member can have, with its log.
std::int64_t RevisionMax(const Situation& situation, const MemberFacts& member);

}  // namespace warden::recover
