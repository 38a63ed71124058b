// Looks up local backups, known off-site copies, and the manifests of snapshot files.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/timeline.h"
#include "exporter/base/act_as_owner.h"
#include "exporter/base/env.h"
#include "exporter/base/result.h"
#include "exporter/config/config.h"
#include "exporter/offsite/copy.h"

namespace warden::recovery_point {

inline constexpr std::string_view kLatest = "latest";

// Whether the text is "latest", a backup ID, or a partial ID that is not also an existing file.
bool NamesBackup(std::string_view name);
// For arguments that cannot be files. Fails with kInvalidArgument.
Status CheckNamesBackup(const std::string& name);

// Switches to the privileges of the backup directory's owner for the lifetime of the result.
// Returns kPermissionDenied, with advice, if the directory cannot be used with those privileges.
Result<ActAsOwner> EnterCatalogue(Files& files, const Files::Path& directory);

// Returns the backup with that id, or nullptr. For "latest", applies backup::FindLatest to the
// backups that were verified to `level_min`. `backups` must begin with the newest.
const backup::Brief* SelectBackup(const std::vector<backup::Brief>& backups, std::string_view name,
                                  WallTime now, int level_min = 0);

// Reads the manifest of the backup with that id, or of "latest". kDataLoss: the manifest is
// damaged.
Result<backup::Manifest> FindBackup(Files& files, const Files::Path& directory,
                                    const std::string& name, WallTime now);
// The same, but notes a warning for each newer backup that "latest" passes over.
Result<backup::Manifest> FindBackupAndWarn(const Files::Path& directory, const std::string& name,
                                           const Env& env);

// Returns the manifest of a snapshot file in a backup directory or among copies ("<id>.db.zst"),
// and nullopt for other files. Fails if the manifest cannot be read.
Result<std::optional<backup::Manifest>> FindManifestOf(Files& files, const Files::Path& path);

// Loads the timeline of the cluster of a backup. `directory` has the backups; if it is empty, the
// directory of the file is used. The timeline is empty if the file is not a backup there.
Result<backup::Timeline> FindTimeline(const Files::Path& snapshot, const Files::Path& directory,
                                      const Env& env);

// Returns nullptr if no destination has that name.
const config::DestinationConfig* FindDestination(const config::BackupConfig& backup,
                                                 const std::string& name);
// Returns the destination with that name or place, or the only one if the name is empty. Errors are
// kInvalidArgument and begin with `label`, which tells the user where the name came from.
Result<const config::DestinationConfig*> ChooseDestination(const config::ClusterConfig& cluster,
                                                           const std::string& name,
                                                           const std::string& label);
// The cluster must have a backup section.

// Checks a copy that is not fetched into the backup directory against the local records. kDataLoss:
// they have another snapshot with this ID. kFailedPrecondition: the backup is quarantined.
Status CompareWithLocalRecords(Files& files, const Files::Path& directory,
                               const std::string& destination, const backup::Manifest& copy);
// Returns the ID of the copy that "latest" means, according to this host's records.
Result<std::string> FindLatestCopy(Files& files, const Files::Path& directory,
                                   const std::string& destination, WallTime now);

}  // namespace warden::recovery_point
