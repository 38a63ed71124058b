#include "exporter/offsite/old_history.h"

#include "exporter/backup/changes.h"

namespace warden::offsite {

const backup::Brief* FindLastCopyOfOthers(const Round& round, std::uint64_t new_cluster_id) {
  if (!round.listing) return nullptr;
  for (auto each = round.copies.rbegin(); each != round.copies.rend(); ++each) {
    const backup::Brief& copy = each->second;
    if (copy.cluster_id == new_cluster_id || !copy.verified() || copy.is_assembled) continue;
    if (round.CheckListed(copy).ok()) return &copy;
  }
  return nullptr;
}

Status PinCopy(Round& round, const backup::Brief& copy, const backup::Hold& pin) {
  const DestinationRecords& records = round.destination.records();
  if (records.HasUnknownMarks(copy.id)) {
    return {Code::kFailedPrecondition, "its current pins cannot be read, and would be replaced",
            "restore " + std::string(kMetaName) + "/" + MarksPrefix(copy.id) +
                "* at the destination, or delete the damaged file to give up those pins"};
  }
  const Status local = backup::Pin(round.files(), round.directory(), copy.id, pin).status();
  if (local.code() != Code::kNotFound) WARDEN_RETURN_IF_ERROR(local);
  Marks marks = records.MarksOf(copy.id, Marks::SharedOf(copy));
  marks.holds.push_back(pin);
  return round.destination.WriteMarks(copy.id, marks, 0, round.Limit()).status();
}

}  // namespace warden::offsite
