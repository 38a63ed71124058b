// This host's state for a destination, stored next to the cached manifests in
// copies/<destination>/.ledger. If the file is lost, the next round recreates it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/backup/summary.h"
#include "exporter/offsite/description.h"

namespace warden::offsite {

struct Ledger {
  std::optional<WallTime> inspected = {};        // the last round
  bool can_read = false;                         // that round could list the destination
  std::string last_read = {};                    // the copy that `backup verify` read last
  std::optional<WallTime> scrubbed = {};         // the end of the last ScrubWindow
  std::string described = {};                    // a digest of the last uploaded description
  std::map<std::string, Marks> marks = {};       // as last seen remotely, by backup ID
  std::map<std::string, MarksRecord> sent = {};  // the last upload, for its sequence number
  std::map<std::string, std::string> lost = {};  // why each unrepairable copy is lost
  // The backups that are excluded from upload, by ID, with the reason: for example, the operator
  // deleted the copy. Backups that retention would not keep are not recorded here.
  std::map<std::string, std::string> skipped = {};
  // The names of the active hosts that share the destination, and which has lost which copy.
  std::vector<std::string> other_hosts = {};
  std::map<std::string, std::string> lost_by_others = {};
  std::uint64_t running_peers = 0;  // the other host names whose records are still being renewed

  void Learn(const DestinationRecords& records, const backup::Brief& copy);
  // Returns the copy with its current pins and quarantine state.
  backup::Brief WithMarks(backup::Brief copy) const;
  // The time of the newest restorable copy, or nullopt if there is none.
  std::optional<WallTime> NewestCopyTime(const backup::Summary& copies, WallTime until) const;
  void ListFields(RecordFields& fields);
};

}  // namespace warden::offsite
