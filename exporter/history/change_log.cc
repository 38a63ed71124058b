#include "exporter/history/change_log.h"

#include <algorithm>

#include "exporter/recovery_point/lookup.h"

namespace warden::history {

std::vector<Revisions> ChangeLog::WantedParts() const {
  std::vector<Revisions> cut;
  for (const Revisions& part : parts_) {
    const Revisions own{std::max(part.first, wanted_.first), std::min(part.last, wanted_.last)};
    if (own.first <= own.last) cut.push_back(own);
  }
  return cut;
}

Status ChangeLog::Count(Revisions part, const KeyTest& keys, const CountVisitor& visitor) {
  return Visit(part, keys, [&](const Change& change) {
    const std::uint64_t deletions = change.record.is_tombstone ? 1 : 0;
    visitor(change.record.key,
            {.puts = 1 - deletions, .deletions = deletions, .bytes = change.bytes});
  });
}

Result<std::unique_ptr<ChangeLog>> OpenChangeLog(const recovery_point::Request& request,
                                                 const Period& period, const Env& env) {
  const bool can_have_archive = request.source == recovery_point::kLatest &&
                                !request.is_plain_file && request.cluster != nullptr &&
                                request.cluster->backup;
  if (can_have_archive) {
    Result<std::unique_ptr<ChangeLog>> log = OpenArchiveLog(request, period, env);
    if (!log.ok() || *log != nullptr) return log;
  }
  return OpenSnapshotLog(request, period, env);
}

Status VisitRecords(const mvcc::KeySpace& snapshot, Revisions revisions, const KeyTest& keys,
                    const ChangeVisitor& visitor, const std::stop_token& stop) {
  const auto visit = [&](const mvcc::Entry& entry) {
    const mvcc::Record& record = entry.record;
    if (record.revision.main > revisions.last) return false;
    if (record.revision.main >= revisions.first && !record.only_raises_revision() &&
        keys(record.key)) {
      visitor({.record = record, .bytes = entry.raw.size() - mvcc::kRevisionBytes});
    }
    return true;
  };
  return snapshot.ForEachFrom(revisions.first, visit, stop);
}

}  // namespace warden::history
