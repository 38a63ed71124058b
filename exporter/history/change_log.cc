#include "exporter/history/change_log.h"

#include <algorithm>

#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/search.h"

namespace warden::history {
namespace {

Result<std::unique_ptr<ChangeLog>> OpenAnyArchiveLog(const recovery_point::Request& request,
                                                     const Period& period, const Env& env,
                                                     UseOffsite use) {
  {
    Result<std::unique_ptr<ChangeLog>> local = OpenArchiveLog(request, period, env);
    const bool is_missing =
        local.ok() ? *local == nullptr : local.error().code() == Code::kNotFound;
    const bool is_incomplete = !is_missing && local.ok() && (*local)->lacks_changes();
    const bool needs_more = is_missing || (is_incomplete && use == UseOffsite::kIfIncomplete);
    if (!needs_more || !recovery_point::CanSearchOffsiteArchives(request)) return local;
    // A log holds the privileges of the backup directory's owner, so only one is open at a time.
  }
  std::unique_ptr<ChangeLog> log;
  const auto open = [&](const recovery_point::Request& narrowed) {
    WARDEN_ASSIGN_OR_RETURN(log, OpenArchiveLog(narrowed, period, env));
    return log != nullptr ? Status() : Status(Code::kNotFound, "it has no archive");
  };
  if (recovery_point::SearchOffsiteArchives(request, env, open)) return log;
  return OpenArchiveLog(request, period, env);
}

}  // namespace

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
                                                 const Period& period, const Env& env,
                                                 UseOffsite use) {
  const bool can_have_archive = request.source == recovery_point::kLatest &&
                                !request.is_plain_file && request.cluster != nullptr &&
                                request.cluster->backup;
  if (can_have_archive) {
    Result<std::unique_ptr<ChangeLog>> log = OpenAnyArchiveLog(request, period, env, use);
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
