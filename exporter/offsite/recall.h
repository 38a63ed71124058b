// Downloads the snapshot of an offloaded backup for a command that needs it.
//
// Unlike FetchBackup, this relies on the local manifest. Its SHA-256 authenticates the copy, so any
// destination will do, and a running upload does not block it.
#pragma once

#include <memory>

#include "exporter/base/temporary_directory.h"
#include "exporter/offsite/fetch.h"

namespace warden::offsite {

// Both functions fail with kInvalidArgument if the copy is encrypted and `options` has no identity,
// and with kDataLoss if it is missing or differs from the manifest.

// Returns a temporary directory with the backup's manifest and plain snapshot.
Result<std::unique_ptr<TemporaryDirectory>> RecallToScratch(const config::BackupConfig& config,
                                                            const backup::Manifest& manifest,
                                                            const FetchOptions& options,
                                                            const Env& env);

// Makes it a plain backup again, and holds it for kFetchedHold. Returns the new manifest.
Result<backup::Manifest> RecallToCatalogue(const config::BackupConfig& config,
                                           const backup::Manifest& manifest,
                                           const FetchOptions& options, const Env& env);

// Adds the hold that keeps the daemon from offloading the backup again during a restore.
backup::Manifest WithRecallHold(backup::Manifest manifest, WallTime now);

// Hashes the copy of an offloaded backup as it is stored, which needs neither key nor disk space.
Status VerifyOffloaded(const config::BackupConfig& config, const backup::Manifest& manifest,
                       const Env& env);

}  // namespace warden::offsite
