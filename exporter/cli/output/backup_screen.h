// How a terminal shows backups and drills. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/cli/output/console.h"
#include "exporter/drill/receipt.h"

namespace warden::cli {

// The random end of an id, which commands accept for the id.
std::string ShortId(const std::string& id);

// "hash verified by a quorum", or how far a snapshot of that level was checked without one.
std::string DescribeChecks(int level, const snapshot::Attestation& attestation);

// "manual", "assembled", or what triggered the backup.
std::string DescribeOrigin(const backup::Manifest& backup);

// Why the backup is kept from retention; empty: it is not.
std::string DescribePins(const backup::Manifest& backup, WallTime now);

struct BackupListing {
  std::string owner;                      // "Cluster prod", "Destination offsite"
  std::vector<backup::Manifest> backups;  // the newest first
  // The destinations of each backup, by its id; nullopt: the list is that of a destination.
  std::optional<std::map<std::string, std::vector<std::string>>> copies = {};
  std::vector<std::string> unknown_destinations = {};  // their records cannot be read
  Invocation if_empty = {"backup take"};
  // The destinations to which each backup still has to be uploaded, by its ID.
  std::map<std::string, std::vector<std::string>> pending = {};
  std::vector<std::string> remarks = {};  // sentences that follow the summary
};
std::string FormatBackupList(const Console& console, const BackupListing& listing, WallTime now);

// The sentences about one drill, and its steps if it has failed or the console is verbose.
std::string FormatDrill(const Console& console, const drill::DrillReceipt& receipt);
std::string FormatDrills(const Console& console, const std::vector<drill::DrillReceipt>& receipts,
                         WallTime now);

}  // namespace warden::cli
