// Formats backups and drill reports for a terminal, without any I/O.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/cli/output/console.h"
#include "exporter/drill/receipt.h"

namespace warden::cli {

// Returns the random suffix of a backup ID, which commands accept in place of the full ID.
std::string ShortId(const std::string& id);

// Describes a verification level, such as "hash verified by a quorum".
std::string DescribeChecks(int level, const snapshot::Attestation& attestation);

// Returns "manual", "assembled", or what triggered the backup.
std::string DescribeOrigin(const backup::Manifest& backup);

// Describes the active pins, or returns an empty string if there are none.
std::string DescribePins(const backup::Manifest& backup, WallTime now);

struct BackupListing {
  std::string owner;                      // "Cluster prod", "Destination offsite"
  std::vector<backup::Manifest> backups;  // the newest first
  // The destinations that have a copy, by backup ID. Unset when a destination is being listed.
  std::optional<std::map<std::string, std::vector<std::string>>> copies = {};
  std::vector<std::string> unknown_destinations = {};  // their records cannot be read
  Invocation if_empty = {"backup take"};
  // The destinations to which each backup still has to be uploaded, by its ID.
  std::map<std::string, std::vector<std::string>> pending = {};
  std::vector<std::string> remarks = {};  // sentences that follow the summary
};
std::string FormatBackupList(const Console& console, const BackupListing& listing, WallTime now);

// Summarizes one drill, and lists its steps if it failed or the console is verbose.
std::string FormatDrill(const Console& console, const drill::DrillReceipt& report);
std::string FormatDrills(const Console& console, const std::vector<drill::DrillReceipt>& reports,
                         WallTime now);

}  // namespace warden::cli
