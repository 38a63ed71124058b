#include "exporter/archive/deleted.h"

#include <algorithm>
#include <set>

#include "exporter/base/record_store.h"

namespace warden::archive {
namespace {

constexpr const char* kDeletedName = "deleted.json";

}  // namespace

std::int64_t DeletedSegments::ExpiredUntil(const std::string& chain) const {
  const auto found = until.find(chain);
  std::int64_t expired = found == until.end() ? 0 : found->second;
  for (const OffsitePart& part : offsite) {
    if (part.chain == chain) expired = std::min(expired, part.after);
  }
  return expired;
}

DeletedSegments ReadDeleted(const ArchiveStore& store) {
  return LoadRecord<DeletedSegments>(store.files(), store.directory() / kDeletedName)
      .IgnoreError("deleted segments then count as missing, and their copies are kept")
      .value_or(DeletedSegments());
}

Status NoteDeleted(const ArchiveStore& store, const std::vector<SegmentFile>& segments,
                   std::optional<WallTime> keep_offsite_until) {
  if (segments.empty()) return {};
  DeletedSegments deleted = ReadDeleted(store);
  std::set<std::string> chains;
  for (const SegmentFile& segment : segments) {
    std::int64_t& until = deleted.until[segment.chain];
    if (keep_offsite_until && chains.insert(segment.chain).second) {
      deleted.offsite.push_back({segment.chain, until, *keep_offsite_until});
    }
    until = std::max(until, segment.last);
  }
  return SaveRecord(store.files(), store.directory() / kDeletedName, deleted);
}

Status ExpireOffsiteParts(const ArchiveStore& store, WallTime time) {
  DeletedSegments deleted = ReadDeleted(store);
  const auto has_expired = [&](const OffsitePart& part) { return part.keep_until <= time; };
  if (std::erase_if(deleted.offsite, has_expired) == 0) return {};
  return SaveRecord(store.files(), store.directory() / kDeletedName, deleted);
}

}  // namespace warden::archive
