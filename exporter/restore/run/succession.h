// Backups continue in the same directory after a restore, since the catalogue of the backup learns
// which cluster is made of it (backup/lineage.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "exporter/backup/lineage.h"
#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/restore/run/plan.h"

namespace warden::restore {

// The cluster that the plan makes; `from` is 0 if the plan does not know which one it was.
backup::RestoredCluster SuccessorOf(const Plan& plan, WallTime at);

// Tells the catalogue that has `snapshot`, a copy of the plan's. Returns its directory, or nullopt
// if no catalogue has it or the new cluster has other addresses than the old one: it may be a copy
// for staging, so only a user can say that its backups follow. Fails if the catalogue cannot be
// written to.
Result<std::optional<Files::Path>> TellCatalogue(Files& files, const Plan& plan,
                                                 const Files::Path& snapshot, WallTime now);

// Pins the plan's backup for a week, and returns a clause that says so. Returns "" if the backup
// directory does not have that backup.
Result<std::string> PinSource(Files& files, const Plan& plan, const Files::Path& catalogue,
                              WallTime now);

// backup::RecordUndo, with the rights of the directory's owner.
Result<bool> RecordUndo(Files& files, const Files::Path& catalogue, std::uint64_t restored_id,
                        WallTime now);

// The cluster of a plan, or of the receipt of a run.
struct Successor {
  backup::RestoredCluster cluster;
  std::string sha256;  // of the snapshot
};
// kInvalidArgument: it is neither, or cannot be used.
Result<Successor> ParseSuccessor(std::string_view text);

// Tells the catalogue, and words the outcome as a remark of the plan.
Finding RemarkOnBackups(Files& files, const Plan& plan, const Files::Path& snapshot, WallTime now);

// Names a restored cluster by its plan or receipt, or else by its id.
struct AdoptOptions {
  std::string file = {};        // the name of the plan or receipt, for messages
  std::string text = {};        // the content of this file
  std::string cluster_id = {};  // hex; used only without a file
  bool is_preview = false;      // nothing is recorded
};
// Lets the backups of a restored cluster continue in the catalogue, and returns the id of this
// cluster. Returns nullopt if the catalogue has no backup and so accepts every cluster.
// kInvalidArgument: the options name no cluster. kFailedPrecondition: the restored snapshot belongs
// to a foreign cluster.
Result<std::optional<std::uint64_t>> AdoptCluster(Files& files, const Files::Path& catalogue,
                                                  const AdoptOptions& options, WallTime now);

}  // namespace warden::restore
