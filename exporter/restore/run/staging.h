// The new data of a run where it is written, before it takes its place: made by us or by a tool,
// proven, handed over to its owner, removed again.
#pragma once

#include <functional>

#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/restore/run/journal.h"
#include "exporter/restore/run/plan.h"
#include "exporter/restore/run/run.h"
#include "exporter/restore/run/snapshot_source.h"

namespace warden::restore {

// By whom the journal names as its writer.
Status WriteStaging(const RunOptions& options, const Env& env, const Journal& journal,
                    SnapshotSource& source);

// Reads all of it anew, whoever wrote it and whenever; the journal keeps what was found. kDataLoss:
// it is not what was to be. Else as VerifyDirectory, which also gets `write`.
Status ProveStaging(const Plan& plan, const Env& env, Journal& journal, SnapshotSource& source,
                    const std::function<Status()>& write = {});

// Gives all of it to the owner, on stable storage when it returns.
Status HandOver(const RunOptions& options, const Env& env, const Journal& journal,
                const FileOwner& owner);

// That what was proven is still there, before the old data leaves its place.
Status CheckStagingIsThere(Files& files, const Journal& journal, const Plan& plan);

// Removes the directories that are empty after the swap. Ignores errors.
void RemoveEmptyStaging(Files& files, const Journal& journal);

// Directories that bear the run's id, and nothing else. kDataLoss: the journal names others.
Status RemoveStaging(Files& files, const Journal& journal);

}  // namespace warden::restore
