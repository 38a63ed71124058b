// The knowledge of this machine about a destination, next to the records of its copies, in
// copies/<destination>/.ledger. If the file is lost, the next round writes it again.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "exporter/backup/summary.h"
#include "exporter/offsite/description.h"

namespace warden::offsite {

struct Ledger {
  std::optional<WallTime> inspected = {};        // the last hourly check
  bool can_read = false;                         // this check has listed the destination
  std::string last_read = {};                    // the id of the copy that was read last
  std::uint64_t read_allowance = 0;              // bytes that the next check may read in addition
  std::string described = {};                    // a digest of the last description there
  std::map<std::string, Marks> marks = {};       // that the destination had, by backup
  std::map<std::string, MarksRecord> sent = {};  // the own marks at their last upload
  std::map<std::string, std::string> lost = {};  // faults of copies that cannot be made again
  std::map<std::string, std::string> skipped = {};  // backups that are not copied again, and why

  void Learn(const DestinationRecords& records, const backup::Summary& copies);
  // The copy with the pins and the quarantine that it has today.
  backup::Brief WithMarks(backup::Brief copy) const;
  // Whether the marks of the backup have changed on this machine since they were last copied.
  bool AreMarksDue(const backup::Brief& local, const backup::Brief& copy) const;
  // The time of the newest copy that can be restored; nullopt: there is none.
  std::optional<WallTime> NewestCopyTime(const backup::Summary& copies) const;
  // Drops the entries about backups that are neither here nor there.
  void Shrink(const backup::Summary& local, const backup::Summary& copies);
  void ListFields(RecordFields& fields);
};

}  // namespace warden::offsite
