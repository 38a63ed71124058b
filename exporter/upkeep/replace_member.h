// Replaces a member on this host: plans the replacement, takes the locks, and runs the steps in
// replace.h. A caller can prompt the user between PrepareReplacement and ExecuteReplacement.
#pragma once

#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/etcd/lock.h"
#include "exporter/etcd/upkeep.h"
#include "exporter/machine/member_node.h"
#include "exporter/upkeep/replace_journal.h"
#include "exporter/upkeep/replace_target.h"

namespace warden::upkeep {

// The name of the check that this host's etcd belongs to the cluster.
inline constexpr const char* kClusterCheck = "cluster";

struct ReplaceOptions {
  ReplaceTarget target;
  bool is_preview = false;          // only report the fault and the steps
  bool replaces_good_data = false;  // also replace a member whose data is not known to be bad
  Milliseconds look_timeout{5'000};
  Milliseconds timeout{600'000};          // for each step that waits for the cluster
  Files::Path snapshot_dir = {};          // empty: next to the data directory
  std::vector<std::string> ignored = {};  // names of preflight checks, or "cluster"
};

// All references outlive the call.
struct ReplaceContext {
  Env env;
  etcd::Cluster& cluster;
  etcd::Upkeep& upkeep;
  machine::MemberNode& node;
};

// What the checks found, for scripts.
struct ReplaceVerdict {
  std::string diagnosis;     // the name of the fault, or "unfinished" for a resumed replacement
  bool needs_force = false;  // only in a dry run: the real run would refuse

  void ListFields(RecordFields& fields);
};

struct ReplaceOutcome {
  ReplaceVerdict verdict;
  std::optional<ReplaceJournal> journal = {};  // nullopt for a dry run
};

// Reports the fault, the preflight and the steps, and changes nothing in the cluster or in etcd's
// files. Returns the journal of a new replacement or of an unfinished one.
// Fails if the member must not be replaced. If no majority has the same data, a snapshot of each
// member is saved first.
Result<ReplaceOutcome> PrepareReplacement(const ReplaceOptions& options,
                                          const ReplaceContext& context);

// Locks the data directory against restores and the cluster against other work on members, and runs
// the remaining steps. `lock` comes from MakeMemberLock.
Status ExecuteReplacement(ReplaceJournal& journal, const ReplaceOptions& options,
                          const ReplaceContext& context, etcd::WorkLock& lock);

struct ReplaceCommand {
  ReplaceRequest request;  // `is_preview` and `ignores_cluster_check` come from `options`
  ReplaceOptions options;  // `target` is filled in from the request
  etcd::ClusterOptions cluster;
  Files::Path manifests = "/etc/kubernetes/manifests";
  std::optional<machine::InstalledEtcd> etcd = {};  // nullopt: discover it on this host
  bool has_predecessors_data = false;               // see ReplaceTarget
  std::function<Status()> confirm = {};             // called before the first change; may be empty
  bool is_previewed = false;  // the user has seen the plan, so it is checked but not reported again
};

// Finds the member on this host, and then prepares and executes its replacement.
Result<ReplaceOutcome> RunReplacement(ReplaceCommand command, const Env& caller);

}  // namespace warden::upkeep
