#include "exporter/archive/proof.h"

#include <map>

#include "exporter/archive/bases.h"
#include "exporter/archive/history.h"
#include "exporter/mvcc/key_table.h"

namespace warden::archive {
namespace {

// Revisions that share a digest.
constexpr std::int64_t kBlock = 1'000;
constexpr std::uint64_t kFactor = 0x9E3779B97F4A7C15;

using Digests = std::map<std::int64_t, std::uint64_t>;  // by the first revision of the block

// Of the records that a compaction at `compacted` leaves. Those of deletions at this revision stay
// only in some versions of etcd, so they are left out.
Result<Digests> DigestRecords(const mvcc::RecordSource& records, std::int64_t compacted,
                              const std::stop_token& stop) {
  mvcc::VisibleRecords visible;
  if (compacted > 0) {
    WARDEN_ASSIGN_OR_RETURN(visible, mvcc::FindVisible(records, compacted, stop));
  }
  Digests digests;
  const Status read = records(
      [&](const mvcc::Entry& entry) {
        const std::int64_t revision = entry.record.revision.main;
        if (revision <= compacted && !visible.IsKept(entry.number)) return true;
        std::uint64_t& digest = digests[revision / kBlock * kBlock];
        digest = digest * kFactor + mvcc::HashOf(entry.raw);
        return true;
      },
      stop);
  WARDEN_RETURN_IF_ERROR(read);
  return digests;
}

// The first block in which the two differ; nullopt: there is none.
std::optional<std::int64_t> FirstDifference(const Digests& one, const Digests& other) {
  auto left = one.begin();
  auto right = other.begin();
  for (; left != one.end() && right != other.end(); ++left, ++right) {
    if (*left != *right) return std::min(left->first, right->first);
  }
  if (left != one.end()) return left->first;
  if (right != other.end()) return right->first;
  return std::nullopt;
}

}  // namespace

Result<std::string> CompareBackups(const ArchiveReader& archive, Files& files,
                                   const Files::Path& catalogue, const backup::Brief& before,
                                   const backup::Brief& after, const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(const OpenSnapshot old,
                          OpenSnapshotFile(files, catalogue / backup::SnapshotName(before.id)));
  WARDEN_ASSIGN_OR_RETURN(const OpenSnapshot fresh,
                          OpenSnapshotFile(files, catalogue / backup::SnapshotName(after.id)));
  const History history(archive, archive.EraOf(after));
  WARDEN_ASSIGN_OR_RETURN(const Position start, PositionOf(*old.keys, before.cluster_id, stop));
  WARDEN_ASSIGN_OR_RETURN(const Position end, PositionOf(*fresh.keys, after.cluster_id, stop));
  if (history.Reach(start.revision) < end.revision) {
    return Status(Code::kNotFound, "the archive does not reach backup " + after.id);
  }
  const std::int64_t compacted = fresh.keys->contents().compaction().revision;
  WARDEN_ASSIGN_OR_RETURN(
      const Digests archived,
      DigestRecords(JoinRecords(*old.keys, history, start, end.revision), compacted, stop));
  WARDEN_ASSIGN_OR_RETURN(
      const Digests taken,
      DigestRecords([&](const mvcc::KeySpace::Visitor& visitor,
                        const std::stop_token& wish) { return fresh.keys->ForEach(visitor, wish); },
                    compacted, stop));
  const auto difference = FirstDifference(archived, taken);
  if (!difference) return std::string();
  return "the archive differs from backup " + after.id + " between revision " +
         std::to_string(*difference) + " and revision " + std::to_string(*difference + kBlock - 1);
}

}  // namespace warden::archive
