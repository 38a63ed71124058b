// Connection helpers shared by the etcdctl-compatible commands.
#pragma once

#include <memory>

#include "exporter/cli/flags/connection.h"
#include "exporter/cli/output/etcdctl_output.h"

namespace warden::cli {

// Connects to the given endpoints, or with --cluster to the client URLs in the member list.
Result<std::unique_ptr<etcd::Cluster>> ConnectToChosen(const ConnectionFlags& flags,
                                                       const ConnectionFlags::Target& target,
                                                       const Clock& clock);

// Returns the deadline for a request that starts now.
Deadline AfterTimeout(const ConnectionFlags::Target& target, const Clock& clock);

AnswerHeader HeaderOf(const etcd::MemberStatus& status);

}  // namespace warden::cli
