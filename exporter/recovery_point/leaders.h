// Decides which locks and keys of leaders (mvcc/claims.h) come back when a state is restored.
//
// Patroni obeys its keys. The node that `leader` or `failover` names promotes its PostgreSQL
// without a comparison, and `sync` excludes all other nodes from the election. So these keys are
// left out unless the cluster still has them. Without them, the nodes ask each other for their
// positions, and a running primary wins. They need `members/` for this, so these keys stay. Old
// values of `status` and `history` are lower limits for a candidate, and stay too.
//
// The locks of etcd's package concurrency always come back, because leaving one out would let two
// holders act at once: a holder watches only its lease, and the next client would get the lock
// immediately. An old key appoints no holder. It blocks the other clients until its lease ends,
// and in this time a later holder notices that its own lease is gone. A client whose lease outlives
// the restore notices nothing in either case, so a warning asks for a restart of the clients.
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
  // A plan in a file can run after any number of failovers, and its runs cannot ask again: the
  // cluster is stopped then, and all members need the same bytes. Evidence only improves the text.
  kLeaveOut,
  // The caller stops the cluster itself, and calls ConfirmLeaders just before.
  kKeepUnchanged,
  // Everything comes back, as with etcdutl, and there are only warnings.
  kKeepAll,
};

struct LeaderDecision {
  std::vector<std::string> left_out = {};  // The keys are sorted.
  std::vector<mvcc::Claim> kept = {};      // These keys of Patroni are unchanged.
  Findings remarks = {};
};

// Compares the claims with what a quorum of the cluster has now. `current` may be null. A claim
// that was not read until the deadline, or after the first failure, counts as changed.
LeaderDecision DecideOnLeaders(const std::vector<mvcc::Claim>& claims, LeaderPolicy policy,
                               etcd::Edits* current, const Deadline& deadline);
// Does the same within three seconds. Without claims, it does not connect to the cluster.
LeaderDecision DecideOnLeaders(const std::vector<mvcc::Claim>& claims, LeaderPolicy policy,
                               const std::optional<etcd::ClusterOptions>& current, const Env& env);

// Fails with kFailedPrecondition unless the cluster still has the keys that a decision has kept.
Status ConfirmLeaders(const std::vector<mvcc::Claim>& kept, const etcd::ClusterOptions& current,
                      const Env& env);

}  // namespace warden::recovery_point
