// Judges each member by its own facts, and finds the members that form a cluster. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "exporter/recover/copies.h"

namespace warden::recover {

enum class Condition : std::uint8_t {
  kWorks,
  kRuns,     // with whole data, but no read goes through the member
  kStopped,  // with whole data
  kLost,     // the data is missing, damaged, or not that of the cluster
  kUnknown,
  kGone,
  kOutside,  // an old list or the configuration has the member, but the cluster does not
};

struct Assessment {
  Condition condition = Condition::kUnknown;
  std::string why = {};  // kLost and kUnknown
  bool is_learner = false;

  bool has_whole_data() const { return condition <= Condition::kStopped; }
};

// In the order of the situation.
std::vector<Assessment> AssessMembers(const Situation& situation, const std::vector<Copy>& copies);

// Members that work together, or that would have a quorum after a start.
struct Group {
  bool works = false;
  Members list = {};
  std::vector<const Copy*> voters = {};  // that work or can start, the newest log first
  std::size_t quorum = 0;

  // The voters that an election can make the leader. A voter needs a quorum without a newer log.
  std::vector<const Copy*> PossibleLeaders() const;
};

// The groups that work come first, and then those with the newest data. They refer to the copies.
std::vector<Group> FindGroups(const Situation& situation, const std::vector<Copy>& copies,
                              const std::vector<Assessment>& members);

// The copy with the newest member list among `source` and the copies that it contains.
const Copy& FindNewestList(const Copy& source, const std::vector<Copy>& copies);

// Says why a member with whole files must not start in this group; empty: it may.
std::string FindWrongData(const Situation& situation, const Copy& copy, const Group& group);

}  // namespace warden::recover
