// The knowledge of this machine about a destination, next to the records of its copies, in
// copies/<destination>/.ledger. If the file is lost, the next round writes it again.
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
  std::optional<WallTime> inspected = {};           // the last round
  bool can_read = false;                            // it has listed the destination
  std::string last_read = {};                       // the copy that `backup verify` read last
  std::optional<WallTime> scrubbed = {};            // the end of the last ScrubWindow
  std::string described = {};                       // a digest of the last description there
  std::map<std::string, Marks> marks = {};          // that the destination had, by backup
  std::map<std::string, MarksRecord> sent = {};     // the last upload, for its sequence number
  std::map<std::string, std::string> lost = {};     // faults of copies that cannot be made again
  std::map<std::string, std::string> skipped = {};  // backups that are not copied again, and why
  // The names of the active hosts that share the destination, and which has lost which copy.
  std::vector<std::string> other_hosts = {};
  std::map<std::string, std::string> lost_by_others = {};

  void Learn(const DestinationRecords& records, const backup::Brief& copy);
  // The copy with the pins and the quarantine that it has today.
  backup::Brief WithMarks(backup::Brief copy) const;
  // The time of the newest copy that can be restored; nullopt: there is none.
  std::optional<WallTime> NewestCopyTime(const backup::Summary& copies, WallTime until) const;
  void ListFields(RecordFields& fields);
};

}  // namespace warden::offsite
