// Restores that create a second cluster, for staging or for a move to other machines. The source
// cluster, from which the snapshot came, can continue to run.
#pragma once

#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/restore/run/down.h"
#include "exporter/restore/run/plan.h"

namespace warden::restore {

// Whether a member of the plan has a peer address of the source cluster, so that the new cluster
// replaces it.
bool TakesOldPlace(const Plan& plan);

// Whether the source cluster is known and no member of the plan has one of its peer addresses. Then
// both clusters can run at the same time: they have different ids, and etcd rejects peers with
// another cluster id.
bool StandsApart(const Plan& plan);

// Asks the peer addresses of the source cluster.
Result<Listeners> FindOldListeners(const Plan& plan, const Env& env);

// Whether the directory has the data of a member of the source cluster.
bool HasDataOfTheSource(Files& files, const Plan& plan, const Files::Path& data_dir);

// Explains to the operator how the two clusters relate while the source cluster runs at `answered`.
std::string DescribeApart(const Plan& plan, const std::vector<std::string>& answered);

}  // namespace warden::restore
