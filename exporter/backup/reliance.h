// Pins the backups that a restore plan or an adoption relies on. The pins expire, and the next
// upload shares them with the destinations (marks.h).
#pragma once

#include <string>

#include "exporter/backup/hold.h"
#include "exporter/base/files.h"

namespace warden::backup {

Hold MakePlanPin(const std::string& plan_id, WallTime now);
Hold MakeOldHistoryPin(WallTime now);

// "backup ID is pinned until TIME UTC"
std::string DescribePin(const std::string& backup_id, const Hold& pin);

// The ID of the last backup of the history that an adoption would give up, or "" if the directory
// has none. Call it before the adoption, which forgets where that history ended.
Result<std::string> FindLastOfOldHistory(Files& files, const Files::Path& directory, WallTime now);

}  // namespace warden::backup
