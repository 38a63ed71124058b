#include "exporter/backup/last_writes.h"

#include <algorithm>

#include "exporter/backup/locations.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/mvcc/history_summary.h"

namespace warden::backup {
namespace {

bool EndsAtRevision(const mvcc::Samples& sample, std::int64_t revision) {
  return !sample.records.empty() && sample.records.back().revision.main == revision;
}

std::string FormatLastWrites(const mvcc::Samples& sample) {
  return "last writes " + DumpJson(WriteRecord(sample));
}

}  // namespace

Result<std::string> DigestLastWrites(const mvcc::KeySpace& snapshot, std::int64_t revision,
                                     const DigestKeys& keys) {
  WARDEN_ASSIGN_OR_RETURN(const auto sample, mvcc::SampleRecords(snapshot, {revision}, {}));
  return EndsAtRevision(sample, revision) ? keys.Make(FormatLastWrites(sample)) : std::string();
}

Result<mvcc::Answer> ContinuesCopy(const mvcc::KeySpace& snapshot, Files& files,
                                   const Files::Path& directory, const std::string& id,
                                   const DigestKeys& keys) {
  WARDEN_ASSIGN_OR_RETURN(const auto copies, ListIndexedCopies(files, directory, id));
  const std::int64_t compacted = snapshot.contents().compaction().revision;
  for (const IndexedCopy& each : copies) {
    const std::string& expected = each.manifest.stored->last_writes;
    const std::int64_t revision = each.manifest.revision.value_or(0);
    // After a compaction, finding a sample can be slow.
    if (expected.empty() || revision <= compacted) continue;
    // A valid signature shows that the key that made the digest is still available.
    const auto signature = ProveStored(files, directory / kCopiesName / each.destination, id, keys);
    if (!signature.ok() || *signature != ManifestProof::kProven) continue;

    WARDEN_ASSIGN_OR_RETURN(const auto sample, mvcc::SampleRecords(snapshot, {revision}, {}));
    if (!EndsAtRevision(sample, revision)) break;
    if (keys.Match(FormatLastWrites(sample), expected)) return mvcc::Answer::kYes;
    // A compaction on either side removes records from a sample, which also changes the digest.
    const std::int64_t earlier = each.manifest.CompactRevision().value_or(revision);
    const bool is_full = sample.records.size() == mvcc::kRecordsPerSample;
    const bool is_untouched =
        (is_full && sample.records.front().revision.main > std::max(compacted, earlier)) ||
        (compacted <= 0 && earlier <= 0);
    if (is_untouched) return mvcc::Answer::kNo;
  }
  return mvcc::Answer::kUnknown;
}

}  // namespace warden::backup
