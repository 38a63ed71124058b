// How this binary was installed, so that hints refer to settings and commands that the user has.
#pragma once

#include <string>

#include "exporter/base/environment.h"

namespace warden {

// Whether this is a pod whose configuration comes from the Helm chart's values.
inline bool RunsInChartPod() {
  return !GetVariable("ETCD_WARDEN_CHART").empty();
}

// In such a pod, the node's directory with the recovery tools. Empty if the chart installs none.
inline std::string NodeToolsDirectory() {
  return GetVariable("ETCD_WARDEN_NODE_TOOLS");
}

// In such a pod and in the launcher on its node, how a user runs this binary in the pod, such as
// "kubectl -n etcd-warden exec deployment/etcd-warden -- etcd-warden". Empty elsewhere.
inline constexpr const char* kPodCommandVariable = "ETCD_WARDEN_POD_COMMAND";

// The launcher on the node sets these to its own path: the first because it is not in PATH,
// and the second if the binary cannot start without the libraries that the launcher supplies.
inline constexpr const char* kCommandVariable = "ETCD_WARDEN_COMMAND";
inline constexpr const char* kLauncherVariable = "ETCD_WARDEN_LAUNCHER";

// What the user types to run this binary.
inline std::string CommandName() {
  const std::string command = GetVariable(kCommandVariable);
  return command.empty() ? "etcd-warden" : command;
}

}  // namespace warden
