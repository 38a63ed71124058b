// Groups the backups that alerts trigger into incidents, for `retention.keep_incidents`. Pure.
//
// Suppose that EtcdQuorumLost flaps 40 times in one night. Only its first job pins anything: the
// last backup from before the alert, and its own. Retention keeps those two and the last one.
#pragma once

#include <optional>
#include <vector>

#include "exporter/backup/jobs.h"

namespace warden::backup {

struct IncidentRole {
  std::string incident;  // the ID of the incident's first job
  // This alert has fired recently, so the state from before it is already pinned.
  bool is_repeat = false;
  bool has_backup = false;  // and one of those jobs took a backup
};

// `job` was triggered by an alert. `history` has the oldest job first, and may include `job`.
IncidentRole FindIncidentRole(const Job& job, const std::vector<Job>& history);

// Returns the start of the `count`th newest incident, or nullopt if there is no older one.
std::optional<WallTime> FindIncidentCutoff(const std::vector<Job>& history, int count,
                                           WallTime now);

}  // namespace warden::backup
