// Decides which locks and leader keys (mvcc/claims.h) are included in a restore.
//
// Patroni trusts its keys. The node specified in `leader` or `failover` promotes its PostgreSQL
// without comparing WAL positions, and `sync` excludes all other nodes from the election. So these
// keys are left out unless the cluster still has them. Without them, the nodes compare positions,
// and a running primary wins. They need `members/` for this, so those keys are kept. Old values of
// `status` and `history` are lower bounds for a candidate, and are kept too.
//
// Locks from etcd's concurrency package are always restored, because omitting one would allow two
// concurrent holders: a holder watches only its lease, and the next client would get the lock
// immediately. A stale lock key makes nobody a holder. It blocks other clients until its lease
// expires, and by then a later holder has noticed that its own lease is gone. A client whose lease
// survives the restore notices nothing in either case, so a warning asks for a restart of the
// clients.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/finding.h"
#include "exporter/base/result.h"
#include "exporter/etcd/edits.h"
#include "exporter/mvcc/claims.h"
#include "exporter/recovery_point/recovery_point.h"

namespace warden::recovery_point {

enum class LeaderPolicy {
  // For a saved plan, which can run after any number of failovers. Its runs cannot check again,
  // because the cluster is stopped and all members need identical data. The live keys only improve
  // the warning.
  kLeaveOut,
  // The caller stops the cluster itself, and calls ConfirmLeaders just before.
  kKeepUnchanged,
  // Everything comes back, as with etcdutl, and there are only warnings.
  kKeepAll,
};

struct LeaderDecision {
  std::vector<std::string> left_out = {};  // The keys are sorted.
  std::vector<mvcc::Claim> kept = {};      // Patroni keys that are unchanged.
  Findings remarks = {};
};

// Compares the claims with the cluster's current keys, using quorum reads. `current` may be null. A
// claim counts as changed if the deadline or an earlier failure prevents reading it.
LeaderDecision DecideOnLeaders(const std::vector<mvcc::Claim>& claims, LeaderPolicy policy,
                               etcd::Edits* current, const Deadline& deadline);
// Does the same within three seconds. Without claims, it does not connect to the cluster.
LeaderDecision DecideOnLeaders(const std::vector<mvcc::Claim>& claims, LeaderPolicy policy,
                               const std::optional<etcd::ClusterOptions>& current, const Env& env);

// Fails with kFailedPrecondition unless the cluster still has the keys that a decision has kept.
Status ConfirmLeaders(const std::vector<mvcc::Claim>& kept, const etcd::ClusterOptions& current,
                      const Env& env);

}  // namespace warden::recovery_point
