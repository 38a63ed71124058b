// What the daemon has done and will do next, from the records in the backup directory. `backup
// list` and `status` show it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/backup/jobs.h"
#include "exporter/base/finding.h"
#include "exporter/cli/output/console.h"
#include "exporter/config/config.h"
#include "exporter/diagnosis/incident.h"

namespace warden::cli {

struct DaemonActivity {
  std::optional<WallTime> next_run = {};  // by the configured schedules, whether or not they run
  std::vector<backup::Job> jobs = {};     // the oldest first
  Result<std::vector<diagnosis::Incident>> incidents = std::vector<diagnosis::Incident>();
};

// The cluster must have a `backup` section, and the caller acts as the owner of its directory.
// Gives up on a disk that hangs.
Result<DaemonActivity> ReadDaemonActivity(const config::ClusterConfig& cluster);

// Returns text such as "due in 12 min" or "overdue by 3 h".
std::string DescribeDueTime(WallTime due, WallTime now);

// The line of `status` about the next backup. `due` follows from the file, so it is not shown if
// the running daemon has loaded other settings.
Finding DescribeSchedule(const std::string& config_file, const config::ClusterConfig& cluster,
                         WallTime due, WallTime now);

// A sentence about the newest failed job, or an empty string if there is none. A failure is left
// out once it is a day old and a later job has succeeded.
std::string DescribeLastFailure(const std::vector<backup::Job>& jobs, WallTime now);

// Formats the newest jobs and incidents as two tables.
std::string FormatRecentActivity(const DaemonActivity& activity, const Console& console);

}  // namespace warden::cli
