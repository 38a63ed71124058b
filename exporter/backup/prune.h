// Retention applied to a catalogue: decide, then delete what nothing holds.
#pragma once

#include <string>
#include <vector>

#include "exporter/backup/brief.h"
#include "exporter/backup/catalogue.h"
#include "exporter/backup/changes.h"
#include "exporter/backup/retention.h"
#include "exporter/backup/summary.h"
#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/config/retention_config.h"

namespace warden::backup {

// What retention looks at.
Candidate ToCandidate(const Brief& backup, WallTime now);
Result<std::vector<RetentionDecision>> PlanPruning(Files& files, const Files::Path& directory,
                                                   const Summary& summary,
                                                   const config::RetentionConfig& retention,
                                                   WallTime now);

// Decides over what the catalogue holds now and deletes, oldest first. A backup that is pinned in
// the meantime stays. Fails if the catalogue cannot be read. Takes the lock for changes
// (changes.h).
Result<Deletion> Prune(Files& files, const Files::Path& directory,
                       const config::RetentionConfig& retention, WallTime now);

}  // namespace warden::backup
