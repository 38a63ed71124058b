// Plans the off-site part of an installation: the destination, its keys, and the settings that an
// earlier installation has left there.
#pragma once

#include "exporter/base/env.h"
#include "exporter/setup/config_text.h"
#include "exporter/setup/installation.h"

namespace warden::setup {

// Sets `options.access`. `settings` are the KEY=VALUE arguments of --storage.
Status ResolveDestination(Files& files, const std::vector<std::string>& settings,
                          InitOptions& options);

// With a key file, reads the settings at the destination into `options.saved`. Changes nothing.
Status ReadEarlierSettings(Files& files, InitOptions& options, const Deadline& deadline);

// Adds the manifest key, the recovery key file, the rclone configuration and the destination
// directory to the plan. Returns the choices without the backup directory.
Result<BackupChoices> PlanCopies(Files& files, const InitOptions& options, Installation& plan);

// Returns kFailedPrecondition if the destination belongs to another cluster. A destination that
// cannot be read is not an error here, because `doctor` explains it.
Status CheckDestinationOwner(Files& files, const InitOptions& options, const Installation& plan,
                             const Deadline& deadline);
// Returns a warning if another cluster has just written to the destination, as production does
// during a test of the recovery. Otherwise, or if the destination cannot be read, returns "".
Result<std::string> WarnOfActiveCluster(const InitOptions& options, const Installation& plan,
                                        const Env& env);
// Reads the key file back after the installation, so that the destination can be tested with it.
Result<offsite::RecoveryKit> ReadRecoveryKit(const InitOptions& options, const Installation& plan);
// Records at the destination that this cluster has replaced the one that owned it. Call it after
// the installation.
Status AdoptDestination(Files& files, const InitOptions& options, const Installation& plan,
                        const Deadline& deadline);

}  // namespace warden::setup
