// Decides which changes of a cluster's history are intended, and therefore not data loss.
//
// Only a record can excuse a change, and it does so once. A restore makes the backup directory
// expect the new cluster, and an undo makes it expect the cluster that the restore replaced. The
// first observation of that cluster consumes the expectation, however much later that is. If the
// cluster has the expected revision, it becomes the baseline for later comparisons (loss_record.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "exporter/backup/lineage.h"
#include "exporter/diagnosis/data_loss.h"

namespace warden::backup {

// Records that the restore which created this cluster was undone. Returns false, and writes
// nothing, if the directory does not know that restore.
Result<bool> RecordUndo(Files& files, const Files::Path& directory, std::uint64_t restored_id,
                        WallTime now);

// Whether a recorded restore or undo leads from `before` to `found`. Writes nothing.
Result<bool> IsExpected(Files& files, const Files::Path& directory,
                        const diagnosis::DataMark& before, const diagnosis::DataMark& found);

// Whether NoteRunning has anything to do for this cluster.
bool AwaitsCluster(const Lineage& lineage, std::uint64_t cluster_id);

// Consumes the expectations for the cluster `found`, which was just seen running. Returns whether
// one of them explains it, which also ends a recorded loss. `before` is the previous observation.
Result<bool> NoteRunning(Files& files, const Files::Path& directory,
                         const std::optional<diagnosis::DataMark>& before,
                         const diagnosis::DataMark& found);

// The same for a snapshot that is about to become a backup. Records a loss if the cluster ID has
// changed unexpectedly, because the new backup would hide that from later comparisons. First
// imports the snapshot's restore records (restore_record.h).
Status NoteSnapshot(Files& files, const Files::Path& directory, const diagnosis::DataMark& found,
                    WallTime now, std::string_view restore_records = "");

// For `backup adopt`: no undo that was recorded before it excuses anything after it.
Status DropExpectedUndos(Files& files, const Files::Path& directory);

// Earlier versions did not set a baseline after a restore that kept the cluster ID, so only its
// date separates the two histories. Returns that date, or WallTime::min().
WallTime FindLegacyStart(Files& files, const Files::Path& directory, std::uint64_t cluster_id,
                         WallTime now);

}  // namespace warden::backup
