// `backup delete`: removes one backup from the backup directory or from one destination, and
// reports where its data remains (remnants.h).
#pragma once

#include <string>
#include <vector>

#include "exporter/recovery_point/remnants.h"

namespace warden::recovery_point {

// The checks that --ignore accepts.
inline constexpr const char* kCheckPins = "pins";
inline constexpr const char* kCheckLastBackup = "last-backup";
inline constexpr const char* kCheckDataLoss = "data-loss";
inline constexpr const char* kCheckOtherHosts = "other-hosts";

struct DeletionRequest {
  const config::ClusterConfig& cluster;
  std::string name;                              // an ID or a part of one
  const config::DestinationConfig* destination;  // null: the backup directory
  std::vector<std::string> ignored;              // the names of checks whose failure is ignored
  Milliseconds timeout;                          // for each destination
};

struct FailedCheck {
  std::string check;
  std::string reason;
};

struct DeletionPlan {
  std::string id;
  std::vector<std::string> paths = {};  // the files to delete
  // Also true for the copy of an offloaded backup, whose manifest would be reported as lost.
  bool deletes_local = false;
  std::vector<FailedCheck> failed_checks = {};  // including the ignored ones
  std::vector<std::string> warnings = {};
  Status refusal = {};  // ok if every failed check is ignored
  std::vector<Remnant> remnants = {};
};

// Changes nothing. kNotFound: the place does not have the backup.
Result<DeletionPlan> PlanBackupDeletion(const DeletionRequest& request,
                                        const offsite::CopyContext& context);

// Repeats the checks, because the confirmation can take any time, and deletes the files. Returns
// what was deleted, with the remnants as they are afterwards.
Result<DeletionPlan> DeleteBackup(const DeletionRequest& request, const DeletionPlan& confirmed,
                                  const offsite::CopyContext& context);

}  // namespace warden::recovery_point
