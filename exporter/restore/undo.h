// Finds the last restore on this host and undoes it.
#pragma once

#include <optional>
#include <string>

#include "exporter/machine/probes.h"
#include "exporter/restore/member_restore.h"

namespace warden::restore {

struct UndoOptions {
  // If nullopt, the default directory, or else the only restored directory on this host.
  std::optional<Files::Path> data_dir = {};
  std::string id = {};  // the restore that must be the last; empty: any
  // A failure here matters only if a restore of static pods must be undone.
  Result<LocalOptions> kubeadm = LocalOptions();
  bool is_preview = false;  // only finds the restore, and checks its old data and directories
};

// Returns the journal of the restore that was undone. Also completes an interrupted undo of static
// pods. kNotFound: no restore can be undone. kFailedPrecondition: the options name another
// directory or an earlier restore. kPermissionDenied: the preview cannot write into a directory.
// Also fails as UndoLocally.
Result<Journal> UndoLastRestore(const UndoOptions& options, machine::NodeProbes& node,
                                const Env& env);

}  // namespace warden::restore
