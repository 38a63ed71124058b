// Looks up backup IDs, members and other values for shell completion.
#pragma once

#include <vector>

#include "exporter/cli/complete.h"

namespace warden::cli {

// Returns nothing after a failure, because completion has no way to report one. Never contacts a
// destination, and contacts etcd only for members. It can block on a hung file system.
std::vector<Offer> ListCompletionValues(const ValueQuery& query);

}  // namespace warden::cli
