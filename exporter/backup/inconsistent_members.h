// The members that recent backups found to be inconsistent when they compared hashes.
#pragma once

#include <cstdint>
#include <map>

#include "exporter/backup/summary.h"

namespace warden::backup {

// Returns the time of the backup that found it, by member ID. A member keeps its result while later
// backups leave it out.
std::map<std::uint64_t, WallTime> FindInconsistentMembers(const Summary& backups,
                                                          const etcd::MemberList& members,
                                                          WallTime now);

}  // namespace warden::backup
