// What the manual promises about space and retention, restated without the product's code. Pure.
#pragma once

#include <array>
#include <chrono>
#include <set>
#include <string>

#include "exporter/config/backup_config.h"
#include "tests/long/simulation/inventory.h"

namespace warden::simulation {

using Ids = std::set<std::string>;

inline constexpr Bytes kCapacity = 2'000'000'000;
// Bulk work starts only this far above the floor. That is more than all simulated backups together,
// so the checks must enforce this margin, and not only the floor.
inline constexpr Bytes kMargin = Bytes{16} << 20;

// A backup of at least each of these ages must stay.
inline constexpr std::array kSpreadAges = {std::chrono::days(1), std::chrono::days(7)};

Bytes FloorOf(const config::DiskConfig& config, Bytes database_bytes);

// The backups that retention keeps if there is enough space.
Ids FindRetained(const StoredBackups& backups, const config::RetentionConfig& retention,
                 WallTime now);

// The backups that may stay on the disk even if the next one is then refused: the newest, the last
// before each restore or wipe, and those that are pinned other than by an alert or as a base.
Ids FindExemptFromSpace(const StoredBackups& backups, const config::RetentionConfig& retention,
                        WallTime now);

// The good local backups among `retained` that are closest to one of kSpreadAges, on either side,
// and the bases. A host may favour them, because they provide the spread now or next.
Ids FindAroundSpreadAges(const StoredBackups& backups, const Ids& retained, WallTime now);

}  // namespace warden::simulation
