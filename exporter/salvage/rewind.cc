#include "exporter/salvage/rewind.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "exporter/bbolt/writer.h"
#include "exporter/datadir/edits.h"
#include "exporter/datadir/encode.h"
#include "exporter/salvage/alignment.h"
#include "exporter/salvage/audit.h"

namespace warden::salvage {
namespace {

// Stops at the first record that is malformed or follows a gap, or when `visit` returns false.
Status VisitIntactRecords(const Rewind& rewind, const mvcc::KeySpace::Visitor& visit,
                          const std::stop_token& stop) {
  bbolt::NodeReader reader(rewind.database);
  mvcc::Revision previous;
  for (const bbolt::PageId page : rewind.run.leaves) {
    if (stop.stop_requested()) return {Code::kCancelled, "cancelled"};
    WARDEN_ASSIGN_OR_RETURN(const auto pages, reader.Read(page, {}));
    WARDEN_ASSIGN_OR_RETURN(const auto leaf, bbolt::Node::Parse(pages.bytes, page));
    mvcc::Entry entry;
    entry.leaf = page;
    entry.offset = bbolt::kPageHeaderBytes + bbolt::kElementBytes * leaf.count();
    for (std::uint32_t i = 0; i < leaf.count(); ++i) {
      const bbolt::Element element = leaf[i];
      if (!mvcc::ParseRecord(element.key, element.value, entry.record).ok()) return {};
      if (!CanFollow(entry.record.revision, previous, rewind.compaction)) return {};
      entry.raw = {element.key.data(), element.key.size() + element.value.size()};
      if (!visit(entry)) return {};
      entry.offset += entry.raw.size();
      previous = entry.record.revision;
    }
  }
  return {};
}

// Returns the index of the last entry that could have a different effect when it is replayed, or 0.
Result<std::uint64_t> FindLastUnrepeatable(const Wal& wal, const mvcc::Contents& root) {
  for (auto entry = wal.entries.rbegin(); entry != wal.entries.rend(); ++entry) {
    // etcd 3.4, which stores no term, only advances its index when keys change.
    const bool is_in_root = !root.term || entry->index <= root.consistent_index;
    if (is_in_root && entry->kind == EntryKind::kConfChange) return entry->index;
    if (!entry->needs_etcd()) continue;
    WARDEN_ASSIGN_OR_RETURN(const std::string request, wal.ReadRequest(*entry));
    const Proposal proposal = ParseProposal(request);
    if (proposal.reads_history) return entry->index;
    if (is_in_root && (proposal.changes_admission || proposal.may_change_users))
      return entry->index;
  }
  return std::uint64_t{0};
}

Status UncertainLease(std::int64_t lease) {
  return {Code::kDataLoss, fmt::format("the WAL does not show when lease {:x} existed",
                                       static_cast<std::uint64_t>(lease))};
}

// Undoes the grants and revocations after `index`. If the WAL has no earlier event for a lease,
// this assumes that the later one succeeded, and fails if a put depends on that assumption.
Status RewindLeases(const Rewind& rewind, std::uint64_t index, Remains::Entries& leases) {
  std::map<std::int64_t, bool> existed;
  std::set<std::int64_t> rewound;
  std::map<std::int64_t, std::uint64_t> assumed_until;
  for (const LeaseEvent& event : rewind.wal.lease_events) {
    if (event.index <= index) {
      existed[event.lease] = event.is_grant;
      if (MayBeRejected(event.index, rewind.root.contents, rewind.wal)) existed.erase(event.lease);
      continue;
    }
    if (!rewound.insert(event.lease).second) continue;
    if (existed.try_emplace(event.lease, !event.is_grant).second)
      assumed_until[event.lease] = event.index;
    // The TTL does not matter, because the replay revokes the lease again.
    const auto record = datadir::LeaseRecord(static_cast<std::uint64_t>(event.lease));
    leases.try_emplace(record.key, record.value);
    if (!existed[event.lease]) leases.erase(record.key);
  }

  for (const WalEntry& entry : rewind.wal.RunAfter(index)) {
    if (entry.kind != EntryKind::kWrite) continue;
    WARDEN_ASSIGN_OR_RETURN(const std::string request, rewind.wal.ReadRequest(entry));
    for (const Operation& operation : ParseProposal(request).operations) {
      if (entry.index < assumed_until[operation.lease]) return UncertainLease(operation.lease);
    }
  }
  return {};
}

Status CopyRecordsUpTo(const Rewind& rewind, std::int64_t revision, bbolt::Writer& writer,
                       const std::stop_token& stop) {
  Status written;
  const auto copy = [&](const mvcc::Entry& entry) {
    if (entry.record.revision.main > revision) return false;
    const std::size_t key_bytes = mvcc::kRevisionBytes + (entry.record.is_tombstone ? 1 : 0);
    written = writer.Add(entry.raw.substr(0, key_bytes), entry.raw.substr(key_bytes));
    return written.ok();
  };
  WARDEN_RETURN_IF_ERROR(VisitIntactRecords(rewind, copy, stop));
  return written;
}

}  // namespace

Result<std::vector<Anchor>> Rewind::FindAnchors(const std::stop_token& stop) const {
  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t barrier, FindLastUnrepeatable(wal, root.contents));
  std::vector<Anchor> anchors;
  std::map<std::uint64_t, std::set<std::int64_t>> matches;  // the revisions that fit an entry
  std::int64_t last_revision = 0;
  std::uint64_t streak = 0;
  const auto match = [&](const mvcc::Entry& entry) {
    const mvcc::Record& record = entry.record;
    last_revision = record.revision.main;
    if (record.is_tombstone || record.only_raises_revision()) return true;
    const std::uint64_t digest = DigestPut(record.key, record.value);
    const std::uint64_t index = wal.FindPut(digest, wal.known_index);
    streak = index == 0 ? 0 : streak + 1;
    // Check for zeroed sectors here, because the copy that is audited has other sector boundaries.
    if (index == 0) return !HasZeroedSector(entry);

    // Clients can write the same value again, so only a unique put identifies its entry.
    if (wal.FindPut(digest, index - 1) != 0) return true;
    matches[index].insert(last_revision);
    const bool is_in_reach = index >= barrier && index <= root.contents.consistent_index;
    if (is_in_reach && last_revision >= compaction && streak >= kConvincingPuts)
      anchors.push_back({last_revision, wal.After(index - 1).front()});
    return true;
  };
  WARDEN_RETURN_IF_ERROR(VisitIntactRecords(*this, match, stop));

  // Skip the last revision, whose remaining records may be lost, and entries that match several.
  std::erase_if(anchors, [&](const Anchor& anchor) {
    return anchor.revision == last_revision || matches[anchor.entry.index].size() > 1;
  });
  if (anchors.size() > 2) anchors.erase(anchors.begin() + 1, anchors.end() - 1);
  return anchors;
}

Status Rewind::Write(const Anchor& anchor, WritableFile& output,
                     const std::stop_token& stop) const {
  auto buckets = root.buckets;
  WARDEN_RETURN_IF_ERROR(
      RewindLeases(*this, anchor.entry.index, buckets[std::string(mvcc::kLeaseBucket)]));
  Remains::Entries& meta = buckets[std::string(mvcc::kMetaBucket)];
  meta["consistent_index"] = datadir::BigEndian64(anchor.entry.index);
  if (root.contents.term) meta["term"] = datadir::BigEndian64(anchor.entry.term);
  // The leaves can be newer than the root. etcd finishes the compaction when it starts.
  if (compaction > 0) meta["scheduledCompactRev"] = datadir::RevisionKey(compaction);
  buckets.try_emplace(std::string(mvcc::kKeyBucket));

  bbolt::Writer writer(output, database.meta().page_size);
  for (const auto& [name, entries] : buckets) {
    WARDEN_RETURN_IF_ERROR(writer.BeginBucket(name, 0));
    if (name == mvcc::kKeyBucket)
      WARDEN_RETURN_IF_ERROR(CopyRecordsUpTo(*this, anchor.revision, writer, stop));
    for (const auto& [key, value] : entries) WARDEN_RETURN_IF_ERROR(writer.Add(key, value));
    WARDEN_RETURN_IF_ERROR(writer.EndBucket());
  }
  return writer.Finish().status();
}

}  // namespace warden::salvage
