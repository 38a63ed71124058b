// The whole replacement of a member on this machine: the plan, the locks, and the steps of
// replace.h. A caller can ask the user between PrepareReplacement and ExecuteReplacement.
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

// The check that the etcd of this machine belongs to the cluster.
inline constexpr const char* kClusterCheck = "cluster";

struct ReplaceOptions {
  ReplaceTarget target;
  bool is_preview = false;          // only report the fault and the steps
  bool replaces_good_data = false;  // also replace a member whose data is not known to be bad
  Milliseconds look_timeout{5'000};
  Milliseconds timeout{600'000};          // of each step that waits for the cluster
  Files::Path snapshot_dir = {};          // empty: next to the data directory
  std::vector<std::string> ignored = {};  // names of the checks of the preflight, and "cluster"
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
  bool needs_force = false;  // only in a preview: the real run would refuse

  void ListFields(RecordFields& fields);
};

struct ReplaceOutcome {
  ReplaceVerdict verdict;
  std::optional<ReplaceJournal> journal = {};  // nullopt for a preview
};

// Reports the fault, the preflight and the steps, and changes nothing in the cluster or in etcd's
// files. Returns the journal of a new replacement or of an unfinished one.
// Fails if the member must not be replaced. If no majority has the same data, a snapshot of each
// member is saved first.
Result<ReplaceOutcome> PrepareReplacement(const ReplaceOptions& options,
                                          const ReplaceContext& context);

// Locks the data directory against restores and the cluster against other work on members, and
// makes the remaining steps. `lock` comes from MakeMemberLock.
Status ExecuteReplacement(ReplaceJournal& journal, const ReplaceOptions& options,
                          const ReplaceContext& context, etcd::WorkLock& lock);

struct ReplaceCommand {
  ReplaceRequest request;  // `is_preview` and `trusts_machine` are taken from the options
  ReplaceOptions options;  // its target is found by the request
  etcd::ClusterOptions cluster;
  Files::Path manifests = "/etc/kubernetes/manifests";
  std::optional<machine::InstalledEtcd> etcd = {};  // nullopt: it is found on this machine
  bool has_predecessors_data = false;               // see ReplaceTarget
  std::function<Status()> confirm = {};  // is called before the first change; may be empty
  bool is_previewed = false;  // the user has seen the plan, so it is checked but not reported again
};

// Finds the member on this machine, and prepares and executes its replacement. Returns the receipt.
Result<ReplaceOutcome> RunReplacement(ReplaceCommand command, const Env& caller);

}  // namespace warden::upkeep
