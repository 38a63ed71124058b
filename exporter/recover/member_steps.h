// The steps of a restore on the machine of one member. Each calls the procedure of restore/, and
// does nothing if it was done before.
#pragma once

#include <string>
#include <vector>

#include "exporter/machine/member_node.h"
#include "exporter/recover/request.h"
#include "exporter/restore/member_restore.h"

namespace warden::recover {

// The references outlive the object.
struct MemberSteps {
  const machine::InstalledEtcd& etcd;
  const etcd::ClusterOptions& access;
  restore::RestoreTools tools;
  Files::Path snapshot;  // this machine's copy
  Milliseconds timeout;

  // Starts etcd on the data that it has, and returns at once.
  Status Start() const;
  void ShowLog() const;
  // Runs the preflight, and changes nothing.
  Status Preview(const Request& request) const;
  // Runs kStop, kSwap, kStartRestored or kResume.
  Status Advance(const Request& request) const;
  // Compares the whole cluster with the plan.
  Status Check(const Request& request) const;
  // Changes nothing. kFailedPrecondition: the old data cannot be put back.
  Status PreviewUndo(const Request& request) const;
  // Puts the old data back. A static pod starts again, and a service stays stopped.
  Status Undo(const Request& request) const;
};

}  // namespace warden::recover
