// The part of Open that uses the continuous archive.
#pragma once

#include "exporter/recovery_point/recovery_point.h"

namespace warden::recovery_point {

// Finds the target on the request's timeline, and fills in the location. Returns false if
// there is no archive, so that the newest backup is meant. If a file is damaged and no destination
// is named, the destinations are tried.
Result<bool> LocateArchived(const Request& request, const Env& env, Location& found);

// Adds what the archive knows about a backup that was named: the revision of a target time, and the
// later changes.
Status RelateToArchive(const Request& request, const Env& env, Location& found);

// Stores the target state as a backup in the backup directory, unless a backup already has exactly
// this state. Reports any warnings about the state.
Result<backup::Manifest> Assemble(Request request, const Env& env);

}  // namespace warden::recovery_point
