// The options of a recovery. cli/restore/recover.cc fills them in from flags and the configuration.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "exporter/config/config.h"
#include "exporter/recover/decide.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/recovery_point.h"
#include "exporter/restore/run/plan_maker.h"
#include "exporter/workload/workload.h"

namespace warden::recover {

class DaemonStore;

struct Options {
  config::ClusterConfig cluster = {};
  bool is_cluster_named = false;  // specified by flags or configuration, rather than discovered

  std::map<std::string, std::string> hosts = {};  // --host: SSH targets by member name
  std::vector<std::string> gone = {};  // --gone: members whose hosts are permanently lost
  std::string ssh_config = {};
  bool uses_ssh = true;           // otherwise the operator runs the steps on each host
  std::string distribution = {};  // assumed for unreachable hosts; empty if unknown
  // The members' pods or containers, and the daemons that monitor them. Either may be null.
  std::shared_ptr<workload::Workload> workload = {};
  std::shared_ptr<DaemonStore> daemon = {};
  // An error if the workload's identity is unconfirmed: it may not be the backed-up cluster.
  Status unconfirmed = {};

  // What to restore. If it has neither a source nor a target, Decide() chooses.
  recovery_point::Request source = {};
  // The flags that specify a destination when no configuration is used.
  std::vector<std::string> destination_arguments = {};
  std::string from_member = {};
  // An existing plan to run instead of making one. Its snapshot must be on this host.
  std::optional<restore::Plan> plan = {};
  std::string base = {};  // a snapshot file on which a damaged member's WAL can be replayed
  bool allows_partial = false;

  // How far to bump the revision, so that watches and caches notice the rollback.
  restore::PlanWishes::Bump bump = restore::PlanWishes::Bump::kAuto;
  std::int64_t bump_by = 0;

  std::vector<std::string> ignored = {};  // --ignore: preflight checks to skip
  Milliseconds timeout{600'000};          // for each step that waits
  bool is_preview = false;                // --dry-run
  bool compares_hashes = true;            // that pauses each member's writes
  // Takes a backup after the recovery, and returns its ID. If it is unset or fails, a member saves
  // a snapshot on its own host instead.
  std::function<Result<std::string>()> take_backup = {};

  bool has_restore_source() const {
    return plan || !source.source.empty() || source.target.given();
  }
  DecisionOptions decision_options() const {
    const bool names_file =
        !plan && !source.target.given() && !recovery_point::NamesBackup(source.source);
    return {.has_restore_source = has_restore_source(),
            .from_member = from_member,
            .ignores_network = std::ranges::count(ignored, "address") > 0,
            .needs_no_hosts = !distribution.empty(),
            .unconfirmed = unconfirmed,
            .from_file = names_file ? source.source : "",
            .has_base = !base.empty(),
            .allows_partial = allows_partial,
            .uses_ssh = uses_ssh};
  }
  // Returns the path of the plan's snapshot on this host.
  Files::Path SnapshotOf(const restore::Plan& planned) const {
    return plan && !source.source.empty() ? source.source : planned.snapshot.file;
  }
};

}  // namespace warden::recover
