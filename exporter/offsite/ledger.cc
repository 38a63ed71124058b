#include "exporter/offsite/ledger.h"

namespace warden::offsite {

void Ledger::Learn(const DestinationRecords& records, const backup::Brief& copy) {
  if (!records.marks.contains(copy.id)) return;
  marks[copy.id] = records.MarksOf(copy.id, Marks::SharedOf(copy));
}

backup::Brief Ledger::WithMarks(backup::Brief copy) const {
  if (const auto found = marks.find(copy.id); found != marks.end()) {
    copy.holds = found->second.holds;
    copy.quarantined = found->second.quarantined;
  }
  return copy;
}

std::optional<WallTime> Ledger::NewestCopyTime(const backup::Summary& copies,
                                               WallTime until) const {
  for (const backup::Brief& copy : copies.backups) {
    if (copy.created > until || lost.contains(copy.id) || !WithMarks(copy).verified()) continue;
    return copy.started == WallTime() ? copy.created : copy.started;
  }
  return std::nullopt;
}

void Ledger::ListFields(RecordFields& fields) {
  fields("inspected", inspected);
  fields("can_read", can_read);
  fields("last_read", last_read);
  std::uint64_t unused = 0;  // earlier versions require the field
  fields("read_allowance", unused, Presence::kAdded);
  fields("scrubbed", scrubbed);
  fields("described", described);
  fields("marks", marks);
  fields("sent", sent);
  fields("lost", lost);
  fields("skipped", skipped);
  fields("other_hosts", other_hosts, Presence::kOptional);
  fields("lost_by_others", lost_by_others, Presence::kOptional);
  fields("running_peers", running_peers, Presence::kOptional);
}

}  // namespace warden::offsite
