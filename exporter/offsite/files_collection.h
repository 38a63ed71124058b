// Copies the versions of this host's control plane files to a destination, repairs them there, and
// deletes those that no copy needs. Other hosts' versions are never touched.
#pragma once

#include <string>

#include "exporter/offsite/file_versions.h"
#include "exporter/offsite/round.h"

namespace warden::offsite {

// Call it after the backups have converged. Does nothing if this host has no versions. Once all
// are copied, it contacts the destination only hourly, unless `is_forced`.
Status ConvergeFiles(const Round& round, bool is_forced);

// Changes whenever a version is added or removed locally. Empty if there are none.
std::string DigestFileVersions(Files& files, const Files::Path& backup_dir);

// Whether the last round left this version at the destination.
Result<bool> IsFileVersionCopied(Files& files, const Files::Path& backup_dir,
                                 const config::DestinationConfig& destination,
                                 const FileVersion& version);

// Downloads the records of all hosts.
Result<FileVersions> ReadRemoteFileVersions(const Round& round, const DigestKeys& keys);

}  // namespace warden::offsite
