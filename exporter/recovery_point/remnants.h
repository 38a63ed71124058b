// Where the data of a backup can remain after `backup delete`. The key or value in question is not
// known, so no contents are searched, and a place is left out only if it is known to be empty.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/base/remedy.h"
#include "exporter/config/config.h"
#include "exporter/offsite/round.h"

namespace warden::recovery_point {

enum class Certainty {
  kPresent,   // the place has this backup
  kPossible,  // it has data from the same cluster
  kUnknown,   // it was not or could not be checked
};

struct Remnant {
  std::string place;  // "backup", "other-backups", "archive", ...; scripts rely on these names
  std::string destination = {};  // empty unless the place is at a destination
  Certainty certainty = Certainty::kPossible;
  std::string detail = {};  // a sentence without its full stop
  Remedy removal = {};
  std::vector<std::string> paths = {};  // files and directories
};

// A configured destination, and what it has or why that is unknown.
struct DestinationView {
  const config::DestinationConfig* config;
  Result<offsite::Round> round;
};

// Omits the paths in `to_delete`, so that a preview describes the state after the deletion.
Result<std::vector<Remnant>> ListRemnants(const config::BackupConfig& config, const std::string& id,
                                          const std::vector<DestinationView>& destinations,
                                          const std::vector<std::string>& to_delete, Files& files);

// "pinned by archive until 2026-11-23 10:15:00 UTC (base backup for PITR)"
std::string DescribePin(const backup::Hold& pin);

// Without a destination, the command deletes the local backup.
Invocation DeleteCommand(const std::string& id, const std::string& destination);

}  // namespace warden::recovery_point
