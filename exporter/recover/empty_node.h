// The agent's steps on a kubeadm node that has none of the control plane's files. The command's
// side is in lost_control_plane.h.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/record.h"
#include "exporter/machine/installed.h"
#include "exporter/remote/link.h"

namespace warden::recover {

inline constexpr const char* kAdminKubeconfig = "/etc/kubernetes/admin.conf";

struct FilesPreview {
  std::string host_name;
  std::vector<std::string> replaced;  // existing files with other contents

  void ListFields(RecordFields& fields);
};

// Sends the tar archive that PreviewFiles and RestoreFiles receive. It contains the cluster's
// private keys, so neither side puts it in a temporary file.
Status SendSavedFiles(remote::Link& link, std::string_view archive);

struct EmptyNodeSteps {
  const machine::InstalledEtcd& etcd;
  Env env;
  // Is empty from RestoreFiles until Finish succeeds, so that a later run also finishes the node.
  // It then has the ID of that restore, whose undo has no data to go back to.
  Files::Path marker;
  std::string restore_id;  // of the current restore
  Milliseconds timeout{};

  // Checks that the control plane could start here with these files. Changes nothing.
  Result<FilesPreview> PreviewFiles(remote::Link& link) const;
  // Stops and disables the kubelet, and extracts the files.
  Status RestoreFiles(remote::Link& link) const;

  // These two do nothing on a node that RestoreFiles has not changed.
  // Enables the kubelet, waits for the API server, and reads a Secret through it.
  Status Finish() const;
  // Call it before an undo puts the manifests back, because there is no old data to start on.
  Status KeepKubeletStopped() const;
};

}  // namespace warden::recover
