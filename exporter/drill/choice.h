// Which backup a drill is of.
//
// Scheduled drills go round in a rota of four: the newest verified backup, a copy, the newest
// again, and the one whose last drill was longest ago. What there is none of is replaced by the
// newest. "Newest" passes over backups that are dated in the future, as backup::FindLatest does.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "exporter/backup/brief.h"
#include "exporter/backup/catalogue.h"
#include "exporter/base/result.h"
#include "exporter/config/backup_config.h"
#include "exporter/drill/receipt.h"

namespace warden::drill {

inline constexpr int kDrillTurns = 4;

struct DestinationCopies {
  std::string destination;
  std::vector<backup::Brief> copies;  // newest first
};

struct DrillSources {
  std::vector<backup::Brief> backups;           // of the catalogue, newest first
  std::vector<DestinationCopies> destinations;  // with the copies that can be opened
};

// What a scheduled drill may choose from. A destination of which nothing is known is left out.
// Fails as backup::ListBackups.
Result<DrillSources> FindSources(Files& files, const config::BackupConfig& backup,
                                 const config::DrillConfig& drill);

// All copies that are known to be there. kInvalidArgument: there is no such destination.
Result<DestinationCopies> FindCopies(Files& files, const config::BackupConfig& backup,
                                     const std::string& destination);

struct ChosenBackup {
  backup::Brief backup;     // of a copy: as the destination has it
  std::string destination;  // empty: from the catalogue
  DrillChoice choice = DrillChoice::kNamed;
  int turn = -1;
};

// Of the scheduled drill to come. `receipts` are the newest first. `destinations` are those whose
// copies can be opened. kNotFound: there is no verified backup at all. Pure.
Result<ChosenBackup> ChooseForSchedule(const std::vector<backup::Brief>& backups,
                                       const std::vector<DrillReceipt>& receipts,
                                       const std::vector<DestinationCopies>& destinations,
                                       WallTime now);

// By hand: "latest", the newest verified one, or an id. kNotFound says where it is not. Pure.
Result<ChosenBackup> ChooseNamed(const std::vector<backup::Brief>& backups, const std::string& id,
                                 WallTime now);
Result<ChosenBackup> ChooseNamedCopy(const DestinationCopies& destination, const std::string& id,
                                     WallTime now);

// Whether a scheduled drill may begin with a copy from there: it may be read, not only written to.
// Whether the private key is there to open them is known of each copy.
bool CanDrillFrom(const config::DestinationConfig& destination);
bool CanOpen(const backup::Brief& copy, const config::DrillConfig& drill);

}  // namespace warden::drill
