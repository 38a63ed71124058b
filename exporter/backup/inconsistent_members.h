// Finds the members whose hashes were inconsistent in recent backups.
#pragma once

#include <cstdint>
#include <map>

#include "exporter/backup/summary.h"

namespace warden::backup {

// Maps each such member's ID to the time of the backup that found the mismatch. A member stays
// listed until a later backup has compared it again.
std::map<std::uint64_t, WallTime> FindInconsistentMembers(const Summary& backups,
                                                          const etcd::MemberList& members,
                                                          WallTime now);

}  // namespace warden::backup
