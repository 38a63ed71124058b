// The part of ArchiveDestination that checks and repairs.
#include <algorithm>
#include <set>

#include "exporter/archive/destination.h"
#include "exporter/backup/changes.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/offsite/store.h"

namespace warden::archive {
namespace {

// So many copies are downloaded at once, which bounds the space that a check takes.
constexpr std::size_t kCheckBatch = 200;

bool IsSuspect(const SegmentFile& file, const CheckOptions& options) {
  return !options.suspects || std::ranges::any_of(*options.suspects, [&](const Hole& hole) {
    return hole.chain == file.chain && file.first <= hole.last && hole.first <= file.last;
  });
}

// The segments of this machine that should be on both sides.
std::vector<SegmentFile> ListCopied(const ArchiveReader& archive, const CopiedArchive& state) {
  std::vector<SegmentFile> copied;
  for (const Chain& chain : archive.listing().chains) {
    const auto until = state.until.find(chain.id);
    if (chain.is_fetched() || until == state.until.end()) continue;
    for (const SegmentFile& file : archive.listing().SegmentsOf(chain)) {
      const bool is_kept = file.last > archive.DeletedUntil(chain);
      if (!file.is_open && is_kept && file.last <= until->second) copied.push_back(file);
    }
  }
  return copied;
}

// Chooses the segments that may be missing or damaged, and the segments whose turn it is.
std::vector<SegmentFile> ChooseToRead(const std::vector<SegmentFile>& copied,
                                      const CheckOptions& options, std::string& last_read) {
  std::vector<SegmentFile> chosen;
  std::size_t reads = 0;
  for (const SegmentFile& file : copied) {
    const bool has_turn = file.name > options.after && reads < options.reads_max;
    if (has_turn && ++reads == options.reads_max) last_read = file.name;
    if (has_turn || !file.is_here || !file.is_there || IsSuspect(file, options)) {
      chosen.push_back(file);
    }
  }
  return chosen;
}

// The record as it was when the chain had only the revisions up to `last`.
Chain CutRecord(Chain chain, std::int64_t last) {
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

Status CheckManifestOfCopy(const backup::Manifest& record,
                           const config::DestinationConfig& destination, const DigestKeys& keys,
                           const Deadline& deadline) {
  const Result<offsite::FoundCopy> copy = offsite::AskForCopy(destination, record.id, deadline);
  const Code code = copy.status().code();
  if (!copy.ok() && code != Code::kDataLoss && code != Code::kInvalidArgument) return copy.error();
  const bool is_same = copy.ok() && copy->manifest.sha256 == record.sha256 &&
                       copy->manifest.stored->sha256 == record.stored->sha256 &&
                       copy->manifest.revision == record.revision &&
                       copy->manifest.cluster_id == record.cluster_id &&
                       backup::Prove(copy->text, keys) != backup::ManifestProof::kForged;
  return is_same ? Status() : Status(Code::kDataLoss, "has a damaged manifest");
}

Status CheckCopyOfBase(const backup::Manifest& copy, const config::DestinationConfig& destination,
                       const DigestKeys& keys, bool reads, const Deadline& deadline) {
  const offsite::Rclone rclone = offsite::MakeRclone(destination);
  WARDEN_ASSIGN_OR_RETURN(const std::vector<offsite::RemoteFile> files, rclone.List(deadline));
  const auto file = std::ranges::find(files, copy.stored->file, &offsite::RemoteFile::name);
  const bool has_manifest =
      std::ranges::count(files, backup::ManifestName(copy.id), &offsite::RemoteFile::name) > 0;
  if (!has_manifest || file == files.end()) return {Code::kDataLoss, "is missing"};
  if (file->size_bytes != copy.stored->size_bytes) return {Code::kDataLoss, "has another size"};
  WARDEN_RETURN_IF_ERROR(CheckManifestOfCopy(copy, destination, keys, deadline));
  if (!reads) return {};
  WARDEN_ASSIGN_OR_RETURN(const std::string sha256, rclone.HashWhole(file->name, deadline));
  return sha256 == copy.stored->sha256 ? Status() : Status(Code::kDataLoss, "is damaged");
}

}  // namespace

// Returns kDataLoss if the destination is left without a good copy.
Status ArchiveDestination::CheckSegment(const SegmentFile& file, bool is_good_here,
                                        RemoteArchive& there, const Deadline& deadline,
                                        CheckReport& report) const {
  Status copy = file.is_there ? there.CompareWithRecord(file) : Status(Code::kDataLoss, "missing");
  const bool is_recorded = copy.ok();
  if (copy.code() == Code::kNotFound || (is_recorded && !is_good_here)) {
    const Result<std::string> bytes = there.ReadFile(file);
    if (!is_recorded) copy = bytes.status();
    // Without a record or a signature, the copy would gain the trust of a file of this machine.
    if (bytes.ok() && !is_good_here && (is_recorded || !keys_.empty())) {
      WARDEN_RETURN_IF_ERROR(
          WriteAtomically(store_.files(), store_.directory() / file.name, *bytes));
      report.repairs.push_back(file.name + " was fetched again from " + destination_.name);
    }
  }
  const Code code = copy.code();
  if (code == Code::kInvalidArgument || code == Code::kFailedPrecondition) {
    ++report.unchecked;
    return {};
  }
  ++report.checked;
  if (code != Code::kDataLoss && code != Code::kUnauthenticated) return copy;
  if (!is_good_here) return {Code::kDataLoss, copy.message()};
  WARDEN_RETURN_IF_ERROR(Upload(file, deadline));
  report.repairs.push_back(file.name + " was copied again to " + destination_.name);
  return {};
}

// Repairs the record of each chain of this machine, on either side.
Status ArchiveDestination::CheckRecords(const CopiedArchive& state, const RemoteArchive& there,
                                        const Deadline& deadline, CheckReport& report) const {
  WARDEN_ASSIGN_OR_RETURN(const ArchiveReader here, ArchiveReader::Open(&store_, nullptr, keys_));
  for (const Chain& chain : here.listing().chains) {
    const auto until = state.until.find(chain.id);
    if (chain.is_fetched() || until == state.until.end()) continue;
    const std::string name = backup::ManifestName(chain.id);
    const bool is_good_there = there.ProveChain(chain.id).ok();
    if (chain.is_unreadable() && is_good_there) {
      Chain record = *there.listing().Find(chain.id);
      record.fetched_from.clear();
      if (record.is_open()) record.ended = "the file of the chain was lost";
      WARDEN_RETURN_IF_ERROR(store_.Save(record));
      report.repairs.push_back(name + " was fetched again from " + destination_.name);
    } else if (!chain.is_unreadable() && !is_good_there && !chain.periods.empty()) {
      WARDEN_RETURN_IF_ERROR(Upload(CutRecord(chain, until->second), deadline));
      // Earlier versions copied no records.
      if (!state.remote.empty())
        report.repairs.push_back(name + " was copied again to " + destination_.name);
    }
  }
  return {};
}

// The first backup of a range leads to all its states.
Status ArchiveDestination::CheckBases(const ArchiveReader& archive, const CheckOptions& options,
                                      const Deadline& deadline, CheckReport& report) const {
  offsite::DestinationStore store(store_.files(), catalogue_, destination_.name);
  WARDEN_ASSIGN_OR_RETURN(const std::vector<backup::Manifest> copies, store.List());
  const std::vector<Range> ranges = FindCoverage(archive, copies).ranges;
  for (const backup::Manifest& copy : copies) {
    if (std::ranges::count(ranges, copy.id, &Range::base) == 0) continue;
    Status checked = CheckCopyOfBase(copy, destination_, keys_, options.reads_bases, deadline);
    if (checked.ok()) continue;
    if (checked.code() != Code::kDataLoss) return checked;
    const std::string fault =
        "the copy of backup " + copy.id + " at " + destination_.name + " " + checked.message();
    const bool is_here = backup::ReadManifest(store_.files(), catalogue_, copy.id).ok();
    if (is_here && store.Forget(copy.id).ok()) {
      report.awaited.push_back(fault + "; the daemon or `backup copy` copies the backup again");
    } else {
      report.faults.push_back(fault);
    }
  }
  return {};
}

Result<CheckReport> ArchiveDestination::Check(const CopiedArchive& state,
                                              const CheckOptions& options,
                                              const Deadline& deadline) const {
  WARDEN_RETURN_IF_ERROR(CheckIsMounted());
  Files& files = store_.files();
  WARDEN_ASSIGN_OR_RETURN(
      const std::unique_ptr<RemoteArchive> there,
      RemoteArchive::Open(files,
                          {.destination = destination_,
                           .keys = keys_,
                           .fetch = {.identity_file = options.identity_file},
                           .scratch = store_.spool(),
                           .records = CopyRecords::Read(files, catalogue_, destination_.name),
                           .deadline = deadline}));
  CheckReport report;
  WARDEN_RETURN_IF_ERROR(CheckRecords(state, *there, deadline, report));
  WARDEN_ASSIGN_OR_RETURN(const ArchiveReader archive,
                          ArchiveReader::Open(&store_, there.get(), keys_));
  const std::vector<SegmentFile> chosen =
      ChooseToRead(ListCopied(archive, state), options, report.last_read);
  std::set<std::string> lost;
  for (std::size_t i = 0; i < chosen.size(); ++i) {
    if (i % kCheckBatch == 0) {
      std::vector<std::string> batch;
      for (std::size_t j = i; j < std::min(i + kCheckBatch, chosen.size()); ++j) {
        batch.push_back(chosen[j].name);
      }
      there->RemoveDownloads();
      WARDEN_RETURN_IF_ERROR(there->Prefetch(batch));
    }
    const bool is_good_here = chosen[i].is_here && ReadSigned(store_, chosen[i], keys_).ok();
    const Status checked = CheckSegment(chosen[i], is_good_here, *there, deadline, report);
    if (!checked.ok() && checked.code() != Code::kDataLoss) return checked;
    if (!checked.ok()) lost.insert(chosen[i].name);
  }
  const auto condition = [&](const SegmentFile& file) {
    return lost.contains(file.name) ? Condition::kDamaged : Condition::kGood;
  };
  for (const Chain& chain : archive.listing().chains) {
    if (chain.is_fetched() || !state.until.contains(chain.id)) continue;
    const std::int64_t after = std::max(chain.RecordedAfter(), archive.DeletedUntil(chain));
    for (const Hole& hole : FindHoles(chain.id, archive.listing().SegmentsOf(chain), after,
                                      state.until.at(chain.id), condition)) {
      report.holes.push_back(hole);
      report.faults.push_back(hole.Describe());
    }
  }
  WARDEN_RETURN_IF_ERROR(CheckBases(archive, options, deadline, report));
  return report;
}

}  // namespace warden::archive
