// Plans and executes a change to one member, from any host. member_guard.h checks each plan, and
// checks it again under the member lock.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "exporter/base/progress.h"
#include "exporter/etcd/lock.h"
#include "exporter/upkeep/membership.h"

namespace warden::upkeep {

struct MemberChange {
  enum class Kind { kRemove, kAdd, kPromote, kUpdate, kMoveLeader };
  Kind kind = Kind::kRemove;
  std::string member;                               // its name or id; for kAdd, the new name
  std::vector<std::string> peer_urls = {};          // for kAdd and kUpdate
  std::set<std::string, std::less<>> ignored = {};  // names of the guard's checks
};

struct ChangePlan {
  etcd::Member member;  // after the change; a new member's ID is 0 until it is added
  std::string summary;  // what the change does, in a sentence
  bool is_needed = true;
  std::vector<std::string> settings = {};  // for the etcd of a new member, as NAME=VALUE
  std::vector<Remedy> next_steps = {};     // shown to the operator
};

// Changes nothing. If the change is unsafe, the error lists every blocker with its remedy.
Result<ChangePlan> PlanChange(const MemberChange& change, const Look& state);

// Checks `planned` again under the lock, and executes it. `lock` comes from MakeMemberLock.
Result<ChangePlan> ExecuteChange(const MemberChange& change, const ChangePlan& planned,
                                 const MemberContext& context, etcd::WorkLock& lock,
                                 ProgressSink& progress);

}  // namespace warden::upkeep
