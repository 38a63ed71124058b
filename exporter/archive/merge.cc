#include "exporter/archive/merge.h"

#include <array>
#include <utility>

#include "exporter/archive/index.h"
#include "exporter/archive/reader.h"

namespace warden::archive {
namespace {

// A reader loads a whole segment into memory. The daily level has a lower size limit, so that
// restoring an old point in time is as fast as restoring a recent one.
struct MergeLevel {
  int factor = 1;
  std::uint64_t plain_bytes_max = 0;
};
constexpr std::array<MergeLevel, 3> kMergeLevels = {{{.factor = 1, .plain_bytes_max = 16 << 20},
                                                     {.factor = 12, .plain_bytes_max = 16 << 20},
                                                     {.factor = 288, .plain_bytes_max = 4 << 20}}};
// The temporary name of a merged file until it is complete.
constexpr const char* kMergingName = "merging";

struct MergeGroup {
  std::vector<const SegmentFile*> files;
  SegmentFacts facts;  // of all files together
};

// Joins adjacent groups that fall into the same time span, once that span is over.
std::vector<MergeGroup> JoinGroups(std::vector<MergeGroup> groups, Seconds span,
                                   std::uint64_t plain_bytes_max, WallTime now) {
  const auto span_of = [&](WallTime time) { return time.time_since_epoch() / span; };
  std::vector<MergeGroup> joined;
  for (MergeGroup& next : groups) {
    MergeGroup* last = joined.empty() ? nullptr : &joined.back();
    const bool fits = last != nullptr && last->files.back()->last + 1 == next.files[0]->first &&
                      last->facts.is_signed == next.facts.is_signed &&
                      span_of(last->facts.time) == span_of(next.facts.time) &&
                      span_of(next.facts.time) != span_of(now) &&
                      last->facts.plain_bytes + next.facts.plain_bytes <= plain_bytes_max;
    if (!fits) {
      joined.push_back(std::move(next));
      continue;
    }
    last->files.insert(last->files.end(), next.files.begin(), next.files.end());
    last->facts.plain_bytes += next.facts.plain_bytes;
    last->facts.time = next.facts.time;
  }
  return joined;
}

// Returns one group per mergeable segment. Also adds a merge that deletes any parts left behind by
// a crash.
std::vector<MergeGroup> FindMergeable(const ArchiveListing& listing, const Chain& chain,
                                      const FactsOf& facts_of, bool can_sign,
                                      std::vector<Merge>& merges) {
  // The recorder resumes from the newest complete segment, so that one is not merged.
  const SegmentFile* newest = chain.is_open() ? listing.NewestCompleteOf(chain) : nullptr;
  std::vector<MergeGroup> groups;
  const SegmentFile* cover = nullptr;
  for (const SegmentFile& file : listing.SegmentsOf(chain)) {
    if (file.is_open) continue;
    if (cover != nullptr && cover->Covers(file)) {
      if (merges.empty() || merges.back().merged.name != cover->name)
        merges.push_back({*cover, {}});
      merges.back().parts.push_back(file);
      continue;
    }
    const std::optional<SegmentFacts> facts = facts_of(file);
    if (!facts) continue;
    cover = &file;
    // Without the key, a merge would lose the signatures.
    if (&file != newest && (can_sign || !facts->is_signed)) groups.push_back({{&file}, *facts});
  }
  return groups;
}

Status WriteMerged(const ArchiveStore& store, const Merge& merge, const DigestKeys& keys) {
  std::optional<Segment> merged;
  bool is_signed = true;
  for (const SegmentFile& file : merge.parts) {
    WARDEN_ASSIGN_OR_RETURN(Segment part, ReadSigned(store, file, keys));
    is_signed = is_signed && part.Prove(keys) == backup::ManifestProof::kProven;
    if (!merged) {
      merged = std::move(part);
    } else if (!merged->Append(part)) {
      return {Code::kDataLoss, file.name + " does not continue the segment before it"};
    }
  }
  // Sign only if every part was signed, or a merge would authenticate unverified data.
  const DigestKeys signing = is_signed ? keys : DigestKeys();
  WARDEN_ASSIGN_OR_RETURN(const std::string bytes, Compress(merged->Finish(signing)));
  WARDEN_RETURN_IF_ERROR(WriteIndex(store, merge.merged, *merged, signing));
  Files& files = store.files();
  WARDEN_RETURN_IF_ERROR(WriteAtomically(files, store.directory() / kMergingName, bytes));
  return files.Rename(store.directory() / kMergingName, store.directory() / merge.merged.name);
}

}  // namespace

SegmentFacts SegmentFacts::Of(const Segment& segment) {
  return {.time = TimesOf(segment).last,
          .plain_bytes = segment.size_bytes(),
          .is_signed = segment.is_signed()};
}

std::vector<Merge> PlanMerges(const ArchiveListing& listing, const FactsOf& facts_of,
                              const MergeRules& rules, WallTime now) {
  std::vector<Merge> merges;
  for (const Chain& chain : listing.chains) {
    if (chain.is_fetched() || !chain.quarantined.empty()) continue;
    std::vector<MergeGroup> groups =
        FindMergeable(listing, chain, facts_of, rules.can_sign, merges);
    for (const MergeLevel& level : kMergeLevels) {
      const Seconds span = std::min(rules.merge_after * level.factor, rules.keep_within / 4);
      groups = JoinGroups(std::move(groups), span, level.plain_bytes_max, now);
    }
    for (const MergeGroup& group : groups) {
      if (group.files.size() == 1) continue;
      const std::int64_t first = group.files.front()->first;
      const std::int64_t last = group.files.back()->last;
      Merge& merge = merges.emplace_back();
      merge.merged = {.name = SegmentName(chain.id, first, last),
                      .chain = chain.id,
                      .first = first,
                      .last = last};
      for (const SegmentFile* file : group.files) merge.parts.push_back(*file);
    }
  }
  return merges;
}

Status IndexSegments(const ArchiveStore& store, const ArchiveListing& listing,
                     const FactsOf& facts_of, const DigestKeys& keys, WallTime older_than,
                     const std::function<bool()>& has_time) {
  constexpr std::uint64_t kIndexedBytesMin = 1 << 20;
  for (const SegmentFile& file : listing.segments) {
    const std::optional<SegmentFacts> facts = file.is_open ? std::nullopt : facts_of(file);
    const bool is_worth_it = facts && facts->plain_bytes >= kIndexedBytesMin &&
                             facts->time < older_than && facts->is_signed != keys.empty();
    if (!is_worth_it || ReadIndexTimes(store, file)) continue;
    if (!has_time()) break;
    WARDEN_ASSIGN_OR_RETURN(const Segment segment, ReadSigned(store, file, keys));
    WARDEN_RETURN_IF_ERROR(WriteIndex(store, file, segment, keys));
  }
  return {};
}

Result<SegmentFacts> ExecuteMerge(const ArchiveStore& store, const Merge& merge,
                                  const DigestKeys& keys) {
  if (merge.merged.size_bytes == 0) WARDEN_RETURN_IF_ERROR(WriteMerged(store, merge, keys));
  WARDEN_RETURN_IF_ERROR(store.files().SyncDirectory(store.directory()));
  WARDEN_ASSIGN_OR_RETURN(const Segment merged, ReadSigned(store, merge.merged, keys));
  for (const SegmentFile& part : merge.parts) {
    // A file without a signature must not replace a signed file.
    if (!merged.is_signed() && merge.merged.size_bytes > 0) {
      const Result<Segment> old = store.Read(part);
      if (old.ok() && old->is_signed()) continue;
    }
    WARDEN_RETURN_IF_ERROR(store.Remove(part));
  }
  return SegmentFacts::Of(merged);
}

}  // namespace warden::archive
