// Reclaims the free space in a cluster's databases: locks the members, compacts, defragments, and
// clears the NOSPACE alarm. Both the `defragment` command and the daemon use these steps.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <map>
#include "exporter/etcd/lock.h"
#include "exporter/upkeep/defragment.h"

namespace warden::upkeep {

struct ReclaimOptions {
  std::optional<DefragmentWishes> selection;  // nullopt: no member is defragmented
  // Compacts to the current revision after this time. Then all wanted members are defragmented,
  // because etcd counts the pages that a compaction frees only later.
  std::optional<Milliseconds> compact_after = std::nullopt;
  std::optional<std::int64_t> compact_to = std::nullopt;  // overrides `compact_after`; no delay
  Seconds patience{0};       // how long to wait until the cluster can spare the members
  Milliseconds poll{5'000};  // the interval between checks during that wait
};

// Selects the members at the endpoints of the view, as `etcdctl defrag` does, or leaves all members
// selected. Returns their URLs by name. Fails if an endpoint did not respond.
Result<std::map<std::string, std::string>> SelectEndpoints(const etcd::ClusterView& view,
                                                           bool wants_all_members,
                                                           DefragmentWishes& selection);

struct MemberAction {
  enum class Kind { kNone, kDefragment, kRefuse };
  MemberSpace space;
  Kind kind = Kind::kNone;
  std::string reason;
};

struct ReclaimPlan {
  std::vector<MemberAction> actions;       // for each member that responds
  std::vector<std::string> passed_checks;  // lines of the preflight
  std::vector<std::string> checks;         // its other lines
  Status refusal;                          // why the first refused member cannot be spared
  Status readiness;  // fails for a refusal, or if all members are wanted and one does not respond
};

// Changes nothing. Fails as LookAtSpace and ChooseMembers.
Result<ReclaimPlan> PlanReclaim(const ReclaimOptions& options, const DefragmentContext& context);

struct ReclaimResult {
  Status status;
  std::vector<Defragmented> members;  // also those that were done before a failure
};

// Checks the selected members under the lock, before the first change. Fails as ClaimMembers; every
// later failure is in the result.
Result<ReclaimResult> ExecuteReclaim(const ReclaimOptions& options,
                                     const DefragmentContext& context, etcd::WorkLock& lock);

}  // namespace warden::upkeep
