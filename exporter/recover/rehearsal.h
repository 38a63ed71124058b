// Tries the ways of a recovery on the machines, without a change.
#pragma once

#include <string>
#include <vector>

#include "exporter/recover/decide.h"
#include "exporter/recover/fleet.h"

namespace warden::recover {

// Sets the readiness of the members that the decision starts or replaces, and of those whose
// database has the users.
Status RehearseRepair(Fleet& fleet, const Decision& decision, const Options& options);

// Sets the readiness of all members of a cluster that works, for every way. The result is the
// indexes of these members.
Result<Indexes> RehearseAll(Fleet& fleet, const Decision& decision, const Options& options);

}  // namespace warden::recover
