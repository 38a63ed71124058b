// A recovery without SSH. It changes no member: it writes the plan and the snapshot to a directory,
// and lists the commands that the operator runs on each host.
#pragma once

#include <map>
#include <string>

#include "exporter/recover/file_choice.h"
#include "exporter/recover/options.h"
#include "exporter/recover/proposal.h"

namespace warden::recover {

inline constexpr const char* kManualStrategy = "manual";

// Whether the new cluster has a member whose host was not reached.
bool NeedsManualRestore(const ClusterSurvey& survey, const Decision& decision);

// Turns the proposal of a rebuild or a restore into a manual restore. Changes nothing. For empty
// kubeadm nodes, `saved_files` has each member's files.
Status ProposeManualRestore(const ClusterSurvey& survey, const Decision& decision,
                            const restore::Plan& plan, const Options& options, const Env& env,
                            Proposal& proposal,
                            const std::map<std::string, const NodeFiles*>& saved_files = {});

// The snapshot is written decrypted, so the other hosts need no keys or credentials.
Status WriteManualRestore(const restore::Plan& plan, const Options& options, const Env& env);

}  // namespace warden::recover
