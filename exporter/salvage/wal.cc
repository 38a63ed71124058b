#include "exporter/salvage/wal.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "exporter/datadir/startup_check.h"
#include "exporter/datadir/wal_scan.h"
#include "exporter/mvcc/key_table.h"
#include "exporter/mvcc/wire.h"

namespace warden::salvage {
namespace {

constexpr std::uint64_t kWalFileBytesMax = 1ULL << 30;
constexpr std::size_t kDamageNotesMax = 10;
// Far above any real index, and low enough that sums cannot overflow.
constexpr std::uint64_t kRaftIndexMax = 1ULL << 62;

// Leaves out the preallocated zeros, except for one block: a record can end in a few zeros.
Result<std::string> ReadUsedPart(const ReadableFile& file) {
  constexpr std::uint64_t kBlockBytes = 64 << 10;
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file.State());
  const std::uint64_t size = std::min(state.size_bytes, kWalFileBytesMax);
  const std::string zeros(kBlockBytes, '\0');
  std::string bytes = zeros;
  std::uint64_t blocks = (size + kBlockBytes - 1) / kBlockBytes;
  for (; blocks > 0; --blocks) {
    const auto buffer = std::as_writable_bytes(std::span(bytes));
    WARDEN_RETURN_IF_ERROR(file.ReadAt((blocks - 1) * kBlockBytes, buffer).status());
    if (bytes != zeros) break;
  }

  bytes.resize(std::min(size, (blocks + 1) * kBlockBytes));
  WARDEN_ASSIGN_OR_RETURN(const std::size_t count,
                          file.ReadAt(0, std::as_writable_bytes(std::span(bytes))));
  bytes.resize(count);
  return bytes;
}

class WalIndexer {
 public:
  Status AddFile(const datadir::NumberedFile& name, Files& files) {
    WARDEN_ASSIGN_OR_RETURN(auto file, files.Open(name.path));
    WARDEN_ASSIGN_OR_RETURN(const std::string bytes, ReadUsedPart(*file));
    const std::string label = name.path.filename().string();
    if (!wal_.files.empty() && name.first != sequence_ + 1) {
      NoteDamage(fmt::format("the file before {} is missing", label));
    }
    sequence_ = name.first;

    const auto ids = datadir::ReadWalIds(bytes).IgnoreError("the scan reports the damage");
    if (ids && wal_.ids.member_id != 0 && *ids != wal_.ids) {
      return {Code::kFailedPrecondition,
              fmt::format("{} belongs to a different member than the WAL files before it",
                          name.path.string()),
              "move the files of the other member out of this directory"};
    }
    if (ids) wal_.ids = *ids;

    const std::size_t end = datadir::ScanWalFile(
        bytes, {.record = [&](const datadir::WalRecord& record) { AddRecord(record, bytes); },
                .damage =
                    [&](std::size_t offset) {
                      NoteDamage(fmt::format("{} is damaged at byte {}", label, offset));
                    }});
    if (end == 0) NoteDamage(fmt::format("{} has no readable record", label));
    wal_.is_truncated = bytes.size() - end < datadir::kFieldBytes;
    // The name holds the index that the file's first entry was going to get.
    if (name.index > last_index() + 1) wal_.known_index = name.index - 1;
    wal_.files.push_back(std::move(file));
    return {};
  }

  Wal Finish() {
    wal_.known_index = std::max({wal_.known_index, wal_.commit, last_index()});
    wal_.begins_empty = has_first_election_ && !wal_.is_restored && revision_votes_ >= 0;
    std::sort(wal_.puts.begin(), wal_.puts.end());
    return std::move(wal_);
  }

 private:
  std::uint64_t last_index() const { return wal_.entries.empty() ? 0 : wal_.entries.back().index; }
  std::uint64_t last_term() const { return wal_.entries.empty() ? 0 : wal_.entries.back().term; }

  void NoteDamage(std::string note) {
    wal_.is_torn = true;
    if (wal_.damage.size() < kDamageNotesMax) wal_.damage.push_back(std::move(note));
  }

  void AddRecord(const datadir::WalRecord& record, std::string_view file) {
    if (record.type == datadir::RecordType::kEntry) AddEntry(record.data, file);
    if (record.type == datadir::RecordType::kState) {
      wal_.commit = std::max(wal_.commit, mvcc::ReadNumber(record.data, 3));
    }
    if (record.type == datadir::RecordType::kSnapshot) {
      AddSnapshot(mvcc::ReadNumber(record.data, 1), mvcc::ReadNumber(record.data, 2));
    }
  }

  void AddSnapshot(std::uint64_t index, std::uint64_t term) {
    // Only a restore takes a snapshot before the first election.
    if (term == datadir::kFirstTerm) wal_.is_restored = true;
    if (index <= wal_.commit) return;
    // A snapshot from a new leader supersedes the uncommitted entries.
    const WalEntries from = wal_.After(index - 1);
    if (term != (from.empty() ? last_term() : from.front().term)) DropAfter(wal_.commit);
    wal_.commit = index;
  }

  void AddEntry(std::string_view bytes, std::string_view file) {
    const std::uint64_t term = mvcc::ReadNumber(bytes, 2);
    const std::uint64_t index = mvcc::ReadNumber(bytes, 3);
    const std::string_view request = mvcc::ReadBytes(bytes, 4);
    if (index == 0 || index > kRaftIndexMax) return;
    // After a power cut, a file can expose blocks of a deleted WAL file.
    if (wal_.is_torn && index <= last_index() && term <= last_term()) return;
    // The lost records may have replaced uncommitted entries.
    const bool follows_hole = wal_.is_torn || index > last_index() + 1;
    if (follows_hole && term != last_term()) DropAfter(wal_.commit);
    DropAfter(index - 1);
    wal_.is_torn = false;

    const bool is_unbroken = wal_.damage.empty() && index == wal_.entries.size() + 1;
    if (is_unbroken && term > datadir::kFirstTerm) has_first_election_ = true;
    EntryKind kind = EntryKind::kConfChange;
    if (mvcc::ReadNumber(bytes, 1) == 0) {
      const Proposal proposal = ParseProposal(request);
      AddProposal(proposal, index);
      kind = proposal.kind;
      if (datadir::IsV2Write(request)) wal_.has_v2_writes = true;
    }
    wal_.entries.push_back(
        {.index = index,
         .term = term,
         .offset = static_cast<std::uint32_t>(request.empty() ? 0 : request.data() - file.data()),
         .size = static_cast<std::uint32_t>(request.size()),
         .crc = Crc32c().Add(request).value(),
         .file = static_cast<std::uint16_t>(wal_.files.size()),
         .kind = kind});
  }

  void AddProposal(const Proposal& proposal, std::uint64_t index) {
    for (const Operation& operation : proposal.operations) {
      if (operation.keeps_value) wal_.keys_without_value.insert(mvcc::HashOf(operation.key));
      if (operation.is_put) wal_.puts.push_back({DigestPut(operation.key, operation.value), index});
    }
    if (proposal.granted_lease != 0)
      wal_.lease_events.push_back({index, proposal.granted_lease, true});
    if (proposal.revoked_lease != 0)
      wal_.lease_events.push_back({index, proposal.revoked_lease, false});
    if (proposal.changes_admission) wal_.last_admission_change = index;

    VoteOnRevision(proposal.compaction, index);
    for (const Condition& condition : proposal.conditions) {
      if (condition.counter == Condition::Counter::kModRevision)
        VoteOnRevision(condition.value, index);
    }
  }

  // Estimates whether the cluster started from a copied database. Its clients then refer to more
  // revisions than the entries can have created. One client can be wrong, so the majority decides.
  void VoteOnRevision(std::int64_t revision, std::uint64_t index) {
    if (revision > 0) revision_votes_ += static_cast<std::uint64_t>(revision) <= index ? 1 : -1;
  }

  void DropAfter(std::uint64_t index) {
    const auto drop = [index](auto& list) {
      while (!list.empty() && list.back().index > index) list.pop_back();
    };
    drop(wal_.entries);
    drop(wal_.puts);
    drop(wal_.lease_events);
  }

  Wal wal_;
  std::uint64_t sequence_ = 0;
  bool has_first_election_ = false;
  std::int64_t revision_votes_ = 0;
};

}  // namespace

std::uint64_t CountWrites(WalEntries entries) {
  return static_cast<std::uint64_t>(
      std::ranges::count(entries, EntryKind::kWrite, &WalEntry::kind));
}

WalEntries Wal::After(std::uint64_t index) const {
  return {std::ranges::upper_bound(entries, index, {}, &WalEntry::index), entries.end()};
}

WalEntries Wal::RunAfter(std::uint64_t index) const {
  const WalEntries later = After(index);
  std::size_t count = 0;
  while (count < later.size() && later[count].index == index + count + 1) ++count;
  return later.first(count);
}

WalEntries Wal::RunUpTo(std::uint64_t index) const {
  const std::size_t end = entries.size() - After(index).size();
  std::size_t count = 0;
  while (count < end && entries[end - count - 1].index == index - count) ++count;
  return WalEntries(entries).subspan(end - count, count);
}

std::uint64_t Wal::FindPut(std::uint64_t digest, std::uint64_t index) const {
  const auto next = std::upper_bound(puts.begin(), puts.end(), LoggedPut{digest, index});
  if (next == puts.begin()) return 0;
  const LoggedPut& put = *std::prev(next);
  return put.digest == digest ? put.index : 0;
}

Result<std::string> Wal::ReadRequest(const WalEntry& entry) const {
  std::string request(entry.size, '\0');
  const auto buffer = std::as_writable_bytes(std::span(request));
  WARDEN_RETURN_IF_ERROR(files[entry.file]->ReadAt(entry.offset, buffer).status());
  if (Crc32c().Add(request).value() != entry.crc) return InputChanged();
  return request;
}

Result<Wal> ReadWal(const Files::Path& directory, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const auto names,
                          IfPresent(datadir::ListNumbered(env.files, directory, ".wal")));
  if (!names) return Wal();
  if (names->size() > std::numeric_limits<decltype(WalEntry::file)>::max()) {
    return Status(Code::kResourceExhausted, directory.string() + " has too many WAL files",
                  "move the oldest files out of this directory");
  }

  const ByteProgress progress = env.progress.Measure("reading the WAL");
  WalIndexer indexer;
  std::uint64_t done = 0;
  for (const datadir::NumberedFile& name : *names) {
    if (env.stop.stop_requested()) return Status(Code::kCancelled, "cancelled");
    WARDEN_RETURN_IF_ERROR(indexer.AddFile(name, env.files));
    done += datadir::kWalFileBytes;
    if (progress) progress(done, names->size() * datadir::kWalFileBytes);
  }
  return indexer.Finish();
}

Status InputChanged() {
  return {Code::kAborted, "the member's files changed while they were read",
          "stop etcd, and run the command again"};
}

}  // namespace warden::salvage
