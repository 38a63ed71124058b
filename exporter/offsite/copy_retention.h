// Applies a destination's retention rules to the copies that this host manages (sharing.h).
#pragma once

#include <set>
#include <string>
#include <vector>

#include "exporter/backup/retention.h"
#include "exporter/offsite/sharing.h"

namespace warden::offsite {

// Whether the backup is verified and its snapshot is on this host. `local` may be null.
bool CanUpload(const backup::Brief* local);

// Whether this host needs the copy for a reason that the destination's pins do not show.
bool IsHeldByThisHost(const Round& round, const backup::Summary& local, const backup::Brief& copy);

// Why the copy is kept regardless of the rules, or "" if the rules decide.
std::string ExplainRetentionExemption(const Round& round, const Sharing& sharing,
                                      const backup::Summary& local, const backup::Brief& copy);

// One decision per copy, newest first. Empty if the destination has no retention.
std::vector<backup::RetentionDecision> DecideOnCopies(const Round& round,
                                                      const backup::Summary& local);

// The verified local backups that have no copy, newest first, except those that retention would
// delete immediately.
Names ListPendingBackups(const Round& round, const backup::Summary& local);

}  // namespace warden::offsite
