// Searches all locations of the catalog (backup_index.h) for the state that a request asks for.
//
// The backup directory comes first, so a state that it has never waits for a destination. The
// exception is a request whose timeline was found at a destination (resolve.h).
#pragma once

#include <functional>

#include "exporter/recovery_point/recovery_point.h"

namespace warden::recovery_point {

// Calls `locate` until a location has the state. Otherwise, the error names the nearest states of
// all locations, and the destinations that could not be searched.
Status SearchCatalog(const Request& request, const Locator& locate, const Env& env,
                     Location& found);

// For commands that read changes, not a state. Narrows the request to one destination after the
// other, until `read` succeeds, and returns whether it has. Notes every failure except kNotFound.
bool SearchOffsiteArchives(const Request& request, const Env& env,
                           const std::function<Status(const Request&)>& read);
// False if the request names a destination or a snapshot, or if no destination has an archive.
bool CanSearchOffsiteArchives(const Request& request);

}  // namespace warden::recovery_point
