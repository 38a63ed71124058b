// Checks the file of a backup, and releases a good backup from quarantine.
#pragma once

#include <string>

#include "exporter/backup/manifest.h"
#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/result.h"

namespace warden::backup {

// Reads every byte of the backup. Returns what is wrong with its file, or an empty text.
std::string FindDamage(Files& files, const Files::Path& directory, const Manifest& backup);

struct ReleaseOptions {
  std::string reason;             // one line, which is kept in the notes of the backup
  bool has_destinations = false;  // errors may suggest fetching a copy
  bool is_preview = false;        // only the checks are made
};

// Ends the quarantine of the backup. kFailedPrecondition: it is not in quarantine, or it differed
// from the data of the other members. kDataLoss: its file is damaged. kAborted: the reason for its
// quarantine has changed since `backup` was read.
Status ReleaseFromQuarantine(Files& files, const Files::Path& directory, const Manifest& backup,
                             const ReleaseOptions& options, const Clock& clock);

}  // namespace warden::backup
