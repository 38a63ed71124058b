// The commands that repair the etcd of K3s, RKE2, k0s, OpenShift and Talos. They are printed for
// the operator, and never run.
#pragma once

#include <string>
#include <vector>

#include "exporter/recover/proposal.h"

namespace warden::recover {

// Returns the display name, such as "K3s" for machine::kK3s.
std::string DistributionTitle(const std::string& distribution);

// Both return an error that explains why `recover` does not start or replace a member that a
// distribution manages. Its remedy is the distribution's own procedure.
Status ExplainManagedStart(const HostFacts& host_facts);
Status ExplainManagedReplacement(const HostFacts& host_facts);

// Says how to restore the newest snapshot that the distribution itself has saved on any host. Empty
// if none was written after `since`.
Remedy SuggestNativeSnapshot(const ClusterSurvey& survey, WallTime since = {});

// Returns the file name that the distribution expects for a snapshot.
std::string SnapshotNameFor(const std::string& distribution);

// Returns the steps that restore `snapshot`, a file on this host. The first member is restored, and
// the others join it, so `members` must not be empty. `id` is appended to the names of directories
// that are set aside.
std::vector<NextStep> ListRestoreSteps(const std::string& distribution,
                                       const std::vector<MemberFacts>& members,
                                       const Files::Path& snapshot, const std::string& id);

}  // namespace warden::recover
