// The backup families of one cluster's part of the page, from what is on disk now.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/backup/jobs.h"
#include "exporter/backup/summary.h"
#include "exporter/backup/thinning.h"
#include "exporter/disk/policy.h"
#include "exporter/metrics/page.h"

namespace warden::backup {

struct Subject {
  std::string cluster;             // the configured name
  SummaryPtr listing;              // null: the directory could not be read
  std::vector<Job> jobs;
  std::optional<Seconds> objective;
  std::optional<disk::Space> space;
  std::optional<WallTime> next_run;  // nullopt: there is no schedule
  std::optional<WallTime> due;       // LatestDue
  WallTime now{};
  std::optional<config::MinFree> min_free = {};
  std::optional<Thinning> thinning = {};  // nullopt: unknown
};

// When the newest good backup was complete. A run that was skipped since nothing had changed proves
// that this backup is still as good as new: its time counts as that of a backup. Pure.
std::optional<WallTime> LastSaved(const Summary& listing, const std::vector<Job>& jobs,
                                  WallTime now);

// The disk budget, with the size of the database at the latest backup or attempt. Pure.
disk::Budget BudgetOf(const Subject& subject);

// Pure. What is not known is absent; what never happened is 0, but for the age, which is absent
// then.
void Render(metrics::Page& page, const Subject& subject);

// The revisions that are not in a backup of `saved_revision`. Pure.
void RenderAtRisk(metrics::Page& page, const std::string& cluster, std::int64_t saved_revision,
                  std::int64_t live_revision);

}  // namespace warden::backup
