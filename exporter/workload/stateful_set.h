// Controls members that run in the pods of a StatefulSet.
//
// A StatefulSet cannot stop one of its pods, and scaling it down can delete PVCs. So the
// StatefulSet is never changed, and no pod is deleted. Instead, a member is stopped by giving its
// container an invalid image name. The pod keeps its address, PVCs and emptyDirs, and GitOps tools
// see no drift. The invalid name also records the original image.
// A missing pod is created from the template when its member is first stopped or started.
#pragma once

#include <memory>
#include <string>

#include "exporter/workload/workload.h"

namespace warden::workload {

inline constexpr ErrorReason kStopHookNotAccepted{"stop_hook_not_accepted"};

struct StatefulSetOptions {
  std::string name;
  // kubectl has a default for each of these three.
  std::string namespace_name = {};
  std::string context = {};
  std::string kubeconfig = {};
  std::string image = {};  // for the helpers; empty: that of the etcd-warden in the namespace
  bool accepts_stop_hook = false;
  std::string kubectl = "kubectl";
};

// Reads the StatefulSet, and changes nothing.
Result<std::unique_ptr<Workload>> OpenStatefulSet(const StatefulSetOptions& options);

}  // namespace warden::workload
