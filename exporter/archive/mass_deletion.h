// Detects unusual mass deletions, and preserves the preceding state as a pinned backup. The pin
// also records the deletion, so the alert survives a restart.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/archive/assemble.h"
#include "exporter/archive/standing.h"
#include "exporter/backup/brief.h"
#include "exporter/backup/summary.h"
#include "exporter/deletions/incidents.h"

namespace warden::archive {

// Returns the incidents that deleted at least `keys_min` keys or nearly all objects of a resource.
// A `keys_min` of 0 disables detection. An incident is ignored if three similar ones occurred in
// the preceding week, so an hourly or daily cleanup job is only reported for its first three runs.
// Keys that were created minutes earlier, as by a benchmark, do not count.
//
// `incidents` covers only a day, so `memory` keeps the earlier ones from call to call.
std::vector<deletions::DeletionIncident> FindMassDeletions(
    const std::vector<deletions::DeletionIncident>& incidents, std::uint64_t keys_min,
    std::vector<deletions::DeletionIncident>& memory);

// Returns a text such as "214 keys (120 in pods, 94 in secrets)". Key names can be sensitive, so
// like all metrics, it mentions only Kubernetes resources and `named_prefixes`.
std::string DescribeForMetrics(const deletions::DeletionIncident& incident,
                               const std::vector<std::string>& named_prefixes);

// Pins the last backup before the incident. The archive keeps the changes after it too.
Status PinClosestBackup(const deletions::DeletionIncident& incident, Files& files,
                        const Files::Path& backup_dir);

// Assembles and pins the state just before the incident, and returns the backup's ID. Returns the
// errors of FindMoment() and AssembleBackup(). If the state is unavailable or does not fit on disk,
// it first pins the closest earlier backup.
Result<std::string> KeepStateBefore(const deletions::DeletionIncident& incident,
                                    const Files::Path& backup_dir, const ArchiveReader& archive,
                                    const std::vector<backup::Brief>& backups,
                                    const AssembleContext& context);

// Which of the cluster's changes this process has seen.
struct SeenChanges {
  std::int64_t after_revision = 0;
  WallTime since{};
};

// For changes that the archive has missed, as when it lacked space: compares the snapshot `after`
// with the one before it, unless everything between them was seen. Pins the older one and returns
// true if the number of keys has dropped by at least `keys_min` and by a tenth. Keys with a lease,
// and Kubernetes' Events and Leases, do not count. nullopt: it has not read the snapshots.
Result<std::optional<bool>> PinBeforeDropInKeys(Files& files, const Files::Path& backup_dir,
                                                const backup::Summary& summary,
                                                const backup::Brief& after, const SeenChanges& seen,
                                                std::uint64_t keys_min);

// Returns the newest mass deletion among `noticed` and the pins in `backups`, which may be null.
std::optional<MassDeletion> NewestMassDeletion(const std::vector<MassDeletion>& noticed,
                                               const backup::Summary* backups);

}  // namespace warden::archive
