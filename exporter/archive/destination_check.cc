// The part of ArchiveDestination that checks and repairs.
#include <algorithm>

#include "exporter/archive/destination.h"
#include "exporter/archive/segment_collection.h"
#include "exporter/archive/shared.h"
#include "exporter/backup/changes.h"
#include "exporter/offsite/inspect.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/offsite/store.h"

namespace warden::archive {
namespace {

// Returns the chain's record as it was when `last` was its newest revision.
Chain TruncateChainRecord(Chain chain, std::int64_t last) {
  std::erase_if(chain.periods, [&](const Period& period) { return period.first_revision > last; });
  if (chain.covered_revision <= last) return chain;
  if (!chain.periods.empty() && chain.periods.back().last_revision > last) {
    chain.periods.back().to = chain.periods.back().from;
    chain.periods.back().last_revision = chain.periods.back().first_revision;
  }
  chain.covered = chain.periods.empty() ? WallTime() : chain.periods.back().to;
  chain.covered_revision = chain.periods.empty() ? 0 : chain.periods.back().last_revision;
  return chain;
}

// Whether the destination has lost the chain's final record.
bool LacksFinalRecord(const Chain& copy, const Chain& chain, const CopiedArchive& state) {
  return state.finals.contains(chain.id) &&
         (copy.is_open() || (copy.quarantined.empty() && !chain.quarantined.empty()));
}

Status CheckCopyOfBase(const backup::Manifest& copy, const config::DestinationConfig& destination,
                       bool reads, const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const offsite::SizesByName sizes,
                          offsite::ListDestination(destination, deadline));
  const auto file = sizes.find(copy.stored->file);
  if (file == sizes.end()) return {Code::kDataLoss, "is missing"};
  if (file->second != copy.stored->size_bytes) return {Code::kDataLoss, "has another size"};
  return offsite::CheckCopy(copy, destination, reads, deadline);
}

std::vector<backup::Brief> WithoutUnusableCopies(std::vector<backup::Brief> copies,
                                                 const offsite::Ledger& ledger) {
  std::erase_if(copies, [&](const backup::Brief& copy) {
    return ledger.lost.contains(copy.id) || ledger.lost_by_others.contains(copy.id) ||
           !ledger.WithMarks(copy).verified();
  });
  return copies;
}

}  // namespace

// Repairs the record of each of this host's chains, locally or at the destination.
Status ArchiveDestination::CheckRecords(const CopiedArchive& state, const RemoteArchive& remote,
                                        const Deadline& deadline, CheckReport& report) const {
  WARDEN_ASSIGN_OR_RETURN(const ArchiveReader local, ArchiveReader::Open(&store_, nullptr, keys_));
  for (const Chain& chain : local.listing().chains) {
    const auto until = state.until.find(chain.id);
    if (chain.is_fetched() || until == state.until.end()) continue;
    const std::string name = backup::ManifestName(chain.id);
    const bool is_remote_valid = remote.AuthenticateChain(chain.id).ok();
    if (chain.is_unreadable() && is_remote_valid) {
      Chain record = *remote.listing().Find(chain.id);
      record.fetched_from.clear();
      if (record.is_open()) record.ended = "the chain's metadata file was lost";
      WARDEN_RETURN_IF_ERROR(store_.Save(record));
      report.repairs.push_back(name + " was fetched again from " + destination_.name);
    } else if (!chain.is_unreadable() && !chain.periods.empty() &&
               (!is_remote_valid ||
                LacksFinalRecord(*remote.listing().Find(chain.id), chain, state))) {
      WARDEN_RETURN_IF_ERROR(Upload(TruncateChainRecord(chain, until->second), deadline));
      // Earlier versions uploaded no records, so their absence is not reported as a repair.
      if (!state.remote.empty())
        report.repairs.push_back(name + " was copied again to " + destination_.name);
    }
  }
  return {};
}

// Checks only the first base of each range, because the whole range can be replayed from it.
Status ArchiveDestination::CheckBases(const ArchiveReader& archive, const CheckOptions& options,
                                      const Deadline& deadline, CheckReport& report) const {
  offsite::DestinationStore store(store_.files(), backup_dir_, destination_.name);
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr summary,
                          store.summary().Read(backup::Freshness::kNames));
  WARDEN_ASSIGN_OR_RETURN(const offsite::Claims claims, store.ReadClaims());
  std::vector<backup::Brief> copies = SelectRelevant(archive, *summary);
  report.shared = FindSharedWindows(archive, WithoutUnusableCopies(copies, store.ReadLedger()));
  // An earlier host's archive may never be pruned, so its bases must not be downloaded forever.
  std::erase_if(copies, [&](const auto& copy) { return !claims.uploaded.contains(copy.id); });
  const std::vector<Range> ranges = FindCoverage(archive, copies).ranges;
  for (const backup::Brief& listed : copies) {
    if (std::ranges::count(ranges, listed.id, &Range::base) == 0) continue;
    WARDEN_ASSIGN_OR_RETURN(const auto record, IfPresent(store.Find(listed.id)));
    if (!record) continue;  // retention has just deleted the copy
    const backup::Manifest& copy = *record;
    Status checked = CheckCopyOfBase(copy, destination_, options.reads_bases, deadline);
    if (checked.ok()) continue;
    if (checked.code() != Code::kDataLoss) return checked;
    const std::string problem =
        "the copy of backup " + copy.id + " at " + destination_.name + " " + checked.message();
    const bool is_local = backup::ReadManifest(store_.files(), backup_dir_, copy.id).ok();
    if (is_local && store.Forget(copy.id).ok()) {
      report.awaited.push_back(problem + "; the daemon or `backup copy` copies the backup again");
    } else {
      report.faults.push_back(problem);
    }
  }
  return {};
}

Result<CheckReport> ArchiveDestination::Check(CopiedArchive state, const CheckOptions& options,
                                              const Deadline& deadline) const {
  if (state.until.empty()) WARDEN_RETURN_IF_ERROR(RecoverState(state, deadline));
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<RemoteArchive> remote,
                          OpenRemote(options.identity_file, deadline));
  CheckReport report;
  // A full destination rejects the records, but must still be pruned.
  const Status recorded = CheckRecords(state, *remote, deadline, report);
  if (offsite::IsAboutDestination(recorded.code())) return recorded;
  WARDEN_ASSIGN_OR_RETURN(const ArchiveReader archive,
                          ArchiveReader::Open(&store_, remote.get(), keys_));
  offsite::Names expired;
  if (options.prunes) {
    WARDEN_ASSIGN_OR_RETURN(expired, ListExpired(state, *remote));
    WARDEN_ASSIGN_OR_RETURN(const offsite::Names abandoned,
                            ListAbandonedFiles(store_.files(), backup_dir_, state, *remote));
    expired.insert(expired.end(), abandoned.begin(), abandoned.end());
  }
  SegmentCollection segments({*this, archive, *remote, state, options, expired, deadline, report});
  WARDEN_RETURN_IF_ERROR(offsite::Converge({&segments}, abilities()));
  WARDEN_RETURN_IF_ERROR(recorded);
  segments.FinishReport();
  WARDEN_RETURN_IF_ERROR(CheckBases(archive, options, deadline, report));
  return report;
}

}  // namespace warden::archive
