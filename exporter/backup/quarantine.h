// What leads to a quarantine, what it protects, and how a good backup is released from it.
#pragma once

#include <string>

#include "exporter/backup/manifest.h"
#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/etcd/view.h"

namespace warden::backup {

// Returns "" unless the member reports a CORRUPT alarm.
std::string DescribeCorruptAlarm(const etcd::MemberStatus& member);

// Pins the last good backup for a week, because the cluster is corrupt. To bound the pins of a
// flapping alarm, it does so at most once a day.
Status PinBeforeCorruption(Files& files, const Files::Path& directory, WallTime now);

// Reads the whole backup, and describes any damage. Returns an empty string if it is intact.
std::string FindDamage(Files& files, const Files::Path& directory, const Manifest& backup);

struct ReleaseOptions {
  std::string reason;             // one line, which is kept in the notes of the backup
  bool has_destinations = false;  // errors may suggest fetching a copy
  bool is_preview = false;        // only run the checks
};

// Ends the quarantine of the backup. kFailedPrecondition: it is not in quarantine, or it differed
// from the data of the other members. kDataLoss: its file is damaged. kAborted: the reason for its
// quarantine has changed since `backup` was read.
Status ReleaseFromQuarantine(Files& files, const Files::Path& directory, const Manifest& backup,
                             const ReleaseOptions& options, const Clock& clock);

}  // namespace warden::backup
