// Restores this host's member: chooses its directories, checks that the old cluster is down, runs
// the stages, and records the new cluster so that backups continue.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/machine/installed.h"
#include "exporter/offsite/unpacked.h"
#include "exporter/restore/local_run.h"
#include "exporter/restore/run/plan_maker.h"
#include "exporter/restore/run/run.h"

namespace warden::restore {

// Returns `name`, or the only member of the plan if `name` is empty. kInvalidArgument lists the
// members.
Result<std::string> ChooseMember(const Plan& plan, const std::string& name);

struct PlacementOptions {
  // These directories replace those of the plan.
  WantedDirectories data_dirs = {};
  WantedDirectories wal_dirs = {};
  Files::Path manifests = "/etc/kubernetes/manifests";  // where static pods of etcd are found
  // Save the plan next to the data directory and note its risks, because no user has read it.
  bool saves_plan = false;
  bool is_preview = false;   // nothing is created or saved
  bool notes_choice = true;  // a note says which data directory was chosen, and why
  std::optional<machine::InstalledEtcd> etcd = {};  // nullopt: discover it on this host
};

// Completes `run` for this host: the directories of `run.member`, which must be in the plan, their
// owner, and the snapshot's path. May create the parent of the data directory. Returns the errors
// of FindDirectories and ChooseOwner, and fails if etcd would not start (machine/preflight.h).
Status PlaceMember(RunOptions& run, const PlacementOptions& options, const Env& env);

// Reports the checks of the directories of a placed member, and changes nothing. etcd can still
// run, and the snapshot can be missing.
Status PreviewMember(const RunOptions& run, const Env& env);

// Checks once that this member and the other old members are down, and that the data does not
// belong to a source cluster that still runs.
Status CheckOldMembersAreDown(const RunOptions& options, const Env& env);

// Holds the unpacked snapshot and the lock of the data directory while it exists.
class MemberRestore {
 public:
  // Unpacks the snapshot and takes the lock. Changes no data. A missing snapshot is not an error
  // yet, because an interrupted run may no longer need it.
  static Result<MemberRestore> Prepare(RunOptions run, const Files::Path& identity_file,
                                       const Env& env);

  // Restores a member whose etcd is stopped, and returns the journal. kFailedPrecondition: this
  // member or another old member is still running. Also returns the errors of the steps in run.h.
  Result<Journal> Execute();

  // Restores a member that is a static pod, as RunLocally does.
  Result<Journal> ExecuteKubeadm(const LocalOptions& options, machine::NodeProbes& probes,
                                 decltype(LocalContext::ask) ask);

 private:
  MemberRestore(RunOptions run, Env env) : run_(std::move(run)), env_(std::move(env)) {}
  // Replaces the name of the scratch file in an error by the name of the packed snapshot.
  Status Named(const Status& failure) const;

  RunOptions run_;
  Env env_;
  std::optional<offsite::UnpackedFile> snapshot_;
  std::unique_ptr<FileLock> lock_;
};

}  // namespace warden::restore
