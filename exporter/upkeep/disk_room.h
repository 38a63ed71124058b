// Checks that there is enough free disk space to replace or defragment a member.
#pragma once

#include <cstdint>
#include <vector>

#include "exporter/base/finding.h"
#include "exporter/machine/installed.h"
#include "exporter/upkeep/look.h"
#include "exporter/upkeep/space.h"

namespace warden::upkeep {

// A replacement keeps the old data, saves a snapshot into `snapshots`, and starts a new etcd.
Finding CheckRoomToReplace(Files& files, const machine::InstalledEtcd& etcd,
                           const Files::Path& snapshots, const Look& state);

// A defragmentation writes the used pages into a second file. The finding is kNotChecked unless the
// member is one of the installed etcds.
Finding CheckRoomToDefragment(Files& files,
                              const Result<std::vector<machine::InstalledEtcd>>& installed,
                              const MemberSpace& space);

}  // namespace warden::upkeep
