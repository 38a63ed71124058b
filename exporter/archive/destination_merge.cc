// The part of ArchiveDestination that replaces the copies of small segments by merged segments.
#include <algorithm>
#include <set>

#include "exporter/archive/destination.h"

namespace warden::archive {
namespace {

// New segments wait while a round runs, so a round does little.
constexpr std::size_t kRemovalsOfOneRound = 3'000;
constexpr std::uint64_t kMergedBytesOfOneRound = std::uint64_t{32} << 20;

// The segments here of which the destination has parts.
std::vector<Merge> FindCopiedParts(const ArchiveListing& here, const ArchiveListing& there,
                                   const CopiedArchive& state) {
  std::vector<Merge> merges;
  for (const Chain& chain : here.chains) {
    const auto until = state.until.find(chain.id);
    if (chain.is_fetched() || until == state.until.end()) continue;
    const std::span<const SegmentFile> copies = there.SegmentsOf(chain);
    const SegmentFile* widest = nullptr;
    for (const SegmentFile& file : here.SegmentsOf(chain)) {
      // After a crash, this machine can still have parts, too.
      const bool is_part = widest != nullptr && widest->Covers(file);
      if (file.is_open || is_part || file.last > until->second) continue;
      widest = &file;
      Merge merge{.merged = file, .parts = {}};
      for (auto copy = std::ranges::lower_bound(copies, file.first, {}, &SegmentFile::first);
           copy != copies.end() && copy->first <= file.last; ++copy) {
        if (file.Covers(*copy)) merge.parts.push_back(*copy);
      }
      if (!merge.parts.empty()) merges.push_back(std::move(merge));
    }
  }
  return merges;
}

// Returns whether merges were left for a later round.
bool ChooseForOneRound(const ArchiveStore& store, const DigestKeys& keys,
                       std::vector<Merge>& merges) {
  std::vector<Merge> chosen;
  std::size_t removals = 0;
  std::uint64_t bytes = 0;
  auto next = merges.begin();
  for (; next != merges.end() && removals < kRemovalsOfOneRound && bytes < kMergedBytesOfOneRound;
       ++next) {
    // The parts of a damaged segment are its only good copy.
    if (!ReadSigned(store, next->merged, keys).ok()) continue;
    removals += next->parts.size();
    bytes += next->merged.size_bytes;
    chosen.push_back(std::move(*next));
  }
  const bool has_more = next != merges.end();
  merges = std::move(chosen);
  return has_more;
}

}  // namespace

Result<bool> ArchiveDestination::ReplaceParts(const CopiedArchive& state,
                                              const Deadline& deadline) const {
  WARDEN_RETURN_IF_ERROR(CheckIsMounted());
  WARDEN_ASSIGN_OR_RETURN(const ArchiveListing here, store_.List());
  WARDEN_ASSIGN_OR_RETURN(std::unique_ptr<RemoteArchive> there, OpenRemote({}, deadline));
  std::vector<Merge> merges = FindCopiedParts(here, there->listing(), state);
  const bool has_more = ChooseForOneRound(store_, keys_, merges);
  if (merges.empty()) return false;
  UploadBatch batch = NewBatch();
  std::vector<std::string> names;
  for (const Merge& merge : merges) {
    const Status added = batch.Add(merge.merged, "", deadline);
    if (added.code() == Code::kAborted || added.code() == Code::kNotFound) continue;
    WARDEN_RETURN_IF_ERROR(added);
    names.push_back(merge.merged.name);
  }
  WARDEN_RETURN_IF_ERROR(batch.Send(deadline));
  // A reader finds the merged segments by the listing, so they must be in it.
  WARDEN_ASSIGN_OR_RETURN(there, OpenRemote({}, deadline));
  WARDEN_RETURN_IF_ERROR(there->Prefetch(names));
  std::set<std::string> replaced;
  for (const Merge& merge : merges) {
    if (std::ranges::count(names, merge.merged.name) == 0) continue;
    WARDEN_RETURN_IF_ERROR(there->CompareWithRecord(merge.merged).WithContext(merge.merged.name));
    for (const SegmentFile& part : merge.parts) replaced.insert(part.name);
  }
  WARDEN_RETURN_IF_ERROR(there->Remove(replaced, deadline));
  WARDEN_RETURN_IF_ERROR(CopyRecords::Read(store_.files(), catalogue_, destination_.name)
                             .Remove(store_.files(), [&](const std::string& name) {
                               return replaced.contains(name);
                             }));
  return has_more && !replaced.empty();
}

}  // namespace warden::archive
