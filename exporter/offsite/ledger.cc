#include "exporter/offsite/ledger.h"

namespace warden::offsite {

void Ledger::Learn(const DestinationRecords& records, const backup::Summary& copies) {
  for (const auto& [id, record] : records.marks) {
    if (const backup::Brief* copy = copies.Find(id))
      marks[id] = records.MarksOf(id, Marks::Of(copy->holds, copy->quarantined));
  }
}

backup::Brief Ledger::WithMarks(backup::Brief copy) const {
  if (const auto found = marks.find(copy.id); found != marks.end()) {
    copy.holds = found->second.holds;
    copy.quarantined = found->second.quarantined;
  }
  return copy;
}

bool Ledger::AreMarksDue(const backup::Brief& local, const backup::Brief& copy) const {
  const auto last = sent.find(local.id);
  const Marks before =
      last == sent.end() ? Marks::Of(copy.holds, copy.quarantined) : last->second.marks;
  return Marks::Of(local.holds, local.quarantined) != before;
}

std::optional<WallTime> Ledger::NewestCopyTime(const backup::Summary& copies) const {
  for (const backup::Brief& copy : copies.backups) {
    if (lost.contains(copy.id) || !WithMarks(copy).verified()) continue;
    return copy.started == WallTime() ? copy.created : copy.started;
  }
  return std::nullopt;
}

void Ledger::Shrink(const backup::Summary& local, const backup::Summary& copies) {
  const auto has_no_copy = [&](const auto& each) { return copies.Find(each.first) == nullptr; };
  std::erase_if(marks, has_no_copy);
  std::erase_if(sent, has_no_copy);
  std::erase_if(skipped, [&](const auto& each) { return local.Find(each.first) == nullptr; });
}

void Ledger::ListFields(RecordFields& fields) {
  fields("inspected", inspected);
  fields("can_read", can_read);
  fields("last_read", last_read);
  fields("read_allowance", read_allowance);
  fields("described", described);
  fields("marks", marks);
  fields("sent", sent);
  fields("lost", lost);
  fields("skipped", skipped);
}

}  // namespace warden::offsite
