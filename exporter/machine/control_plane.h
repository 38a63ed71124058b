// Reads the static pod manifests of a control plane node for a restore, and checks that the pods
// can be stopped and would start on the restored data.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/record.h"
#include "exporter/base/result.h"
#include "exporter/machine/member_node.h"
#include "exporter/machine/pods.h"

namespace warden::machine {

// The restore journal stores this record, so that a resumed run or an undo needs nothing else. It
// omits each manifest's current location, so a crash cannot make it stale.
struct ControlPlane : PodFiles {
  std::string client_url = {};  // for health checks
  std::string peer_url = {};    // where etcd listens before it has a quorum
  friend bool operator==(const ControlPlane&, const ControlPlane&) = default;

  void ListFields(RecordFields& fields);
};

// Fails with kInvalidArgument if the journal contains a different kind of record.
Result<ControlPlane> ParseControlPlane(const Json& record);

struct InspectedPods {
  ControlPlane control_plane;  // its holding directory is not set
  std::vector<std::string> remarks;
};

// Reads the manifests in the kubelet's directory, or in `holding` if an earlier run has moved them
// there. Fails with a kFailedPrecondition error that lists every blocker. Changes nothing.
Result<InspectedPods> InspectPods(Files& files, const RestoredMember& member,
                                  const Files::Path& manifests, const Files::Path& holding = {});

// The part of InspectPods that finds duplicate manifests, such as etcd.yaml.bak.
Status CheckNoManifestCopies(Files& files, const Files::Path& manifests,
                             const Files::Path& data_dir);

}  // namespace warden::machine
