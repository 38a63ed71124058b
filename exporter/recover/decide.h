// Chooses the gentlest way that recovers a cluster, and says why. Pure.
//
// Every quorum has each committed revision. So if a quorum of some member list lacks a revision
// that another member or a backup has, these members have lost their data and have begun again,
// however healthy they look. Revisions of unrelated clusters prove nothing, and where two histories
// can both be the current one, the operator must choose.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/recover/situation.h"

namespace warden::recover {

enum class Way : std::uint8_t { kNone, kStart, kReplace, kRebuild, kRestore };
std::string_view WayName(Way way);

enum class Condition : std::uint8_t {
  kWorks,
  kRuns,     // with whole data, but no read goes through the member
  kStopped,  // with whole data
  kLost,     // the data is missing, damaged, or not that of the cluster
  kUnknown,
  kGone,
  kOutside,  // an old list has the member, but the cluster does not
};

struct Assessment {
  Condition condition = Condition::kUnknown;
  std::string why = {};        // kLost and kUnknown
  bool has_gone_back = false;  // kLost, although the files are whole
  bool is_related = false;     // the backups or an earlier recovery know the cluster of its data
  bool is_learner = false;
};

struct Wishes {
  bool names_state = false;      // the operator has chosen what to restore
  std::string from_member = {};  // the operator has chosen the data of this member
  bool ignores_network = false;
};

struct Decision {
  Way way = Way::kNone;
  std::vector<Assessment> members = {};  // in the order of the situation
  std::vector<std::string> reasons = {};
  // The faults that the way does not cure, each with its remedy. With one, the command fails.
  std::vector<std::string> obstacles = {};
  // The indexes of members.
  std::vector<std::size_t> to_start = {};
  std::vector<std::size_t> to_replace = {};
  std::vector<std::size_t> to_restore = {};
  std::size_t source = 0;  // kRebuild
  bool uses_log = true;    // kRebuild
  // The best state of the backups, unless the operator has chosen one.
  std::optional<StoredState> state = {};
  std::int64_t known_revision = 0;  // the cluster has had at least this revision
};

Decision Decide(const Situation& situation, const Wishes& wishes);

}  // namespace warden::recover
