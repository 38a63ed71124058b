// The agent's steps on a kubeadm node that has none of the control plane's files, or has them from
// an earlier recovery. The command's side is in lost_control_plane.h.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/record.h"
#include "exporter/machine/installed.h"
#include "exporter/recover/facts.h"
#include "exporter/remote/link.h"

namespace warden::recover {

struct FilesPreview {
  std::string host_name;
  std::vector<std::string> replaced;  // existing files with other contents

  void ListFields(RecordFields& fields);
};

// Sends the tar archive that the steps below receive. It contains the cluster's
// private keys, so neither side puts it in a temporary file.
Status SendSavedFiles(remote::Link& link, std::string_view archive);

struct EmptyNodeSteps {
  const machine::InstalledEtcd& etcd;
  Env env;
  Files::Path state;       // the agent's directory
  std::string restore_id;  // of the current restore

  Status AddFacts(HostFacts& facts) const;
  // Checks that the control plane could start here with these files. Changes nothing.
  Result<FilesPreview> PreviewFiles(remote::Link& link) const;
  // Stops and disables the kubelet, and extracts the files.
  Status RestoreFiles(remote::Link& link) const;
  // For a node that has the data of cluster `cluster_id`. The kubelet keeps running, because it has
  // to stop the pods. Remembers the old files for Undo.
  Status ReplaceFiles(remote::Link& link, std::uint64_t cluster_id) const;

  // Enables the kubelet that RestoreFiles has disabled.
  Status Finish() const;
  // Calls `start`, which puts the manifests back. The old data gets its old files back, and a node
  // without old data keeps its kubelet stopped.
  Status Undo(const std::function<Status()>& start) const;
};

}  // namespace warden::recover
