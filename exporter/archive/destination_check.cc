// The part of ArchiveDestination that checks and repairs.
#include <algorithm>
#include <set>

#include "exporter/archive/destination.h"
#include "exporter/backup/changes.h"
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

// Those that one side may lack, and then the next ones in turn.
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

Status CheckCopyOfBase(const backup::Manifest& copy, const offsite::Rclone& rclone, bool reads,
                       const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<offsite::RemoteFile> files, rclone.List(deadline));
  const auto file = std::ranges::find(files, copy.stored->file, &offsite::RemoteFile::name);
  const bool has_manifest =
      std::ranges::count(files, backup::ManifestName(copy.id), &offsite::RemoteFile::name) > 0;
  if (!has_manifest || file == files.end()) return {Code::kDataLoss, "is missing"};
  if (file->size_bytes != copy.stored->size_bytes) return {Code::kDataLoss, "has another size"};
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

// The first backup of a range leads to all its states.
Status ArchiveDestination::CheckBases(const ArchiveReader& archive, const CheckOptions& options,
                                      const Deadline& deadline, CheckReport& report) const {
  offsite::DestinationStore store(store_.files(), catalogue_, destination_.name);
  WARDEN_ASSIGN_OR_RETURN(const std::vector<backup::Manifest> copies, store.List());
  const std::vector<Range> ranges = FindCoverage(archive, copies).ranges;
  for (const backup::Manifest& copy : copies) {
    if (std::ranges::count(ranges, copy.id, &Range::base) == 0) continue;
    const Status checked =
        CheckCopyOfBase(copy, offsite::MakeRclone(destination_), options.reads_bases, deadline);
    if (checked.ok()) continue;
    if (checked.code() != Code::kDataLoss) return checked;
    const std::string fault =
        "the copy of backup " + copy.id + " at " + destination_.name + " " + checked.message();
    const bool is_here = backup::ReadManifest(store_.files(), catalogue_, copy.id).ok();
    if (is_here && store.Forget(copy.id).ok()) {
      report.repairs.push_back(fault + "; the daemon or `backup copy` copies the backup again");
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
  WARDEN_ASSIGN_OR_RETURN(const ArchiveReader archive,
                          ArchiveReader::Open(&store_, there.get(), keys_));
  CheckReport report;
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
