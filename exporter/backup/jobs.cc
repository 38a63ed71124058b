#include "exporter/backup/jobs.h"

#include <algorithm>

namespace warden::backup {

std::string_view JobStateName(JobState state) {
  switch (state) {
    case JobState::kQueued:
      return "queued";
    case JobState::kRunning:
      return "running";
    case JobState::kSucceeded:
      return "succeeded";
    case JobState::kFailed:
      return "failed";
    case JobState::kSkipped:
      return "skipped";
  }
  return "failed";
}

void Order::ListFields(RecordFields& fields) {
  fields("action", Named{action, config::RuleActionName, config::RuleAction::kFreeSpace},
         Presence::kAdded);
  fields("class", backup_class);
  fields("hold_seconds", hold);
  if (fields.from() != nullptr) hold = std::clamp(hold, Seconds(0), config::kHoldMax);
  fields("skip_if_unchanged", skip_if_unchanged);
  fields("may_cross_floor", may_cross_floor, Presence::kAdded);
  fields("reason", reason, Presence::kOptional);
}

void Job::ListFields(RecordFields& fields) {
  fields("id", id);
  // It becomes the name of a file.
  if (!IsId(id)) fields.Complain("id");
  fields("cluster", cluster);
  fields("state", Named{state, JobStateName, JobState::kSkipped});
  fields("trigger", trigger);
  fields("order", order);
  fields("created", created);
  fields("started", started);
  fields("finished", finished);
  // For programs that ask for one backup: the first of the list.
  std::string first = backup_ids.empty() ? "" : backup_ids.front();
  fields("backup_id", first, Presence::kNullable);
  fields("backup_ids", backup_ids);
  fields("stage", stage, Presence::kNullable);
  fields("error", error, Presence::kNullable);
  fields("cause", cause, Presence::kOptional);
  fields("remedy", remedy, Presence::kOptional);
  fields("next_try", next_try);
  fields("notes", notes);
  fields("freed_bytes", freed_bytes, Presence::kOptional);
  fields("database_bytes", database_bytes, Presence::kOptional);
}

}  // namespace warden::backup
