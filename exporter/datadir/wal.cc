#include "exporter/datadir/wal.h"

#include <algorithm>
#include <array>
#include <optional>

#include "exporter/base/crc32c.h"
#include "exporter/datadir/encode.h"
#include "exporter/mvcc/wire.h"

namespace warden::datadir {
namespace {

using mvcc::ReadNumber;

// The records with which etcd creates a log: etcdserverpb.Metadata, and an empty snapshot.
WalWriter BeginWal(const WalIds& ids) {
  WalWriter wal;
  wal.AddCrc();
  wal.Add(RecordType::kMetadata,
          MessageWriter().Varint(1, ids.member_id).Varint(2, ids.cluster_id));
  wal.Add(RecordType::kSnapshot, MessageWriter().Varint(1, 0).Varint(2, 0));
  return wal;
}

// raftpb.HardState. Who was voted for in the term of the restore has no meaning afterwards, but
// etcd's tools name the first member.
MessageWriter HardState(const NewCluster& cluster) {
  return MessageWriter()
      .Varint(1, kFirstTerm)
      .Varint(2, cluster.members.front().id)
      .Varint(3, LastIndex(cluster));
}

// walpb.Snapshot: up to where the .snap file and the database go.
MessageWriter Snapshot(const NewCluster& cluster, Target target) {
  MessageWriter snapshot;
  snapshot.Varint(1, LastIndex(cluster)).Varint(2, kFirstTerm);
  if (target >= Target::k35) snapshot.Bytes(3, ConfStateMessage(cluster, target));
  return snapshot;
}

// Whether the record at this offset was not written completely: it reaches past the end of the
// file, or its part in one sector of the disk has only zeros.
bool IsTorn(std::string_view file, std::size_t offset) {
  constexpr std::size_t kSectorBytes = 512;
  const std::uint64_t length = ReadFrameField(file.substr(offset)) & kLengthMask;
  if (length > file.size() - offset - kFieldBytes) return true;
  const std::size_t end = offset + kFieldBytes + length;
  for (std::size_t at = offset + kFieldBytes; at < end;) {
    const std::string_view part =
        file.substr(at, std::min(end - at, kSectorBytes - at % kSectorBytes));
    if (part.find_first_not_of('\0') == std::string_view::npos) return true;
    at += part.size();
  }
  return false;
}

// Whether an InternalRaftRequest is a put, a deletion, a transaction or the end of a lease.
bool CanChangeKeys(std::string_view request) {
  constexpr std::array<std::uint32_t, 4> kWrites = {4, 5, 6, 9};
  constexpr std::uint32_t kVersion2 = 2;  // such a request has other fields with these numbers
  mvcc::WireReader fields(request);
  while (fields.Next() && fields.number() != kVersion2) {
    if (std::ranges::count(kWrites, fields.number()) > 0) return true;
  }
  return false;
}

void AddEntry(std::string_view bytes, LogState& log) {
  LogEntry entry;
  bool is_request = true;
  std::string_view data;
  mvcc::WireReader fields(bytes);
  while (fields.Next()) {
    if (fields.number() == 1) is_request = fields.varint() == 0;
    if (fields.number() == 2) entry.term = fields.varint();
    if (fields.number() == 3) entry.index = fields.varint();
    if (fields.number() == 4) data = fields.bytes();
  }
  entry.crc = Crc32c().Add(data).value();
  entry.is_write = is_request && CanChangeKeys(data);
  if (is_request && IsV2Write(data)) log.last_v2_write = entry.index;
  while (!log.entries.empty() && log.entries.back().index >= entry.index) log.entries.pop_back();
  log.entries.push_back(entry);
  log.last_entry = entry.index;
}

// Returns false if the checksum is wrong.
bool AddToLog(const WalRecord& record, LogState& log) {
  const bool is_first = record.type == RecordType::kCrc && log.crc == 0;
  if (!is_first && Crc32c(log.crc).Add(record.data).value() != record.crc) return false;
  log.crc = static_cast<std::uint32_t>(record.crc);
  if (record.type == RecordType::kEntry) AddEntry(record.data, log);
  if (record.type == RecordType::kState) log.term = ReadNumber(record.data, 1);
  if (record.type == RecordType::kState) log.commit = ReadNumber(record.data, 3);
  if (record.type == RecordType::kEntry ||
      (record.type == RecordType::kSnapshot && ReadNumber(record.data, 1) > log.last_entry)) {
    log.last_term = ReadNumber(record.data, 2);
  }
  if (record.type == RecordType::kSnapshot) log.snapshots.push_back(ReadNumber(record.data, 1));
  if (log.first_entry == 0) log.first_entry = log.last_entry;
  return true;
}

}  // namespace

std::string EmptyWalBytes(const WalIds& ids) {
  return BeginWal(ids).bytes();
}

MessageWriter AddMemberEntry(const NewMember& member, std::uint64_t index, Target target) {
  constexpr std::uint64_t kConfChange = 1;
  constexpr std::uint64_t kAddNode = 0;
  MessageWriter change;
  // The id of the change. Until 3.6 etcd spells out what is zero, 3.7 what was set.
  if (target < Target::k37) change.Varint(1, 0);
  change.Varint(2, kAddNode).Varint(3, member.id).Bytes(4, MemberJson(member));
  return MessageWriter()
      .Varint(1, kConfChange)
      .Varint(2, kFirstTerm)
      .Varint(3, index)
      .Bytes(4, change.bytes());
}

WalWriter BeginRestoredWal(const NewCluster& cluster, const NewMember& self, Target target) {
  WalWriter wal = BeginWal({.member_id = self.id, .cluster_id = cluster.id});
  std::uint64_t index = 0;
  for (const NewMember& member : cluster.members) {
    wal.Add(RecordType::kEntry, AddMemberEntry(member, ++index, target));
  }
  wal.Add(RecordType::kState, HardState(cluster));
  wal.Add(RecordType::kSnapshot, Snapshot(cluster, target));
  return wal;
}

std::string WalBytes(const NewCluster& cluster, const NewMember& self, Target target) {
  return BeginRestoredWal(cluster, self, target).bytes();
}

Status ReadWalFile(std::string_view bytes, bool is_last, LogState& log) {
  for (std::string_view rest = bytes; ReadFrameField(rest) != 0;) {
    const std::size_t offset = bytes.size() - rest.size();
    const std::optional<WalRecord> record = TakeRecord(rest);
    if (record && AddToLog(*record, log)) continue;
    if (is_last && IsTorn(bytes, offset)) break;
    return {Code::kDataLoss, "the record at byte " + std::to_string(offset) + " is damaged"};
  }
  return {};
}

// A request of the API v2 has a method and a path. The keys of clients are below /1.
bool IsV2Write(std::string_view request) {
  std::string_view method;
  mvcc::WireReader fields(request);
  while (fields.Next() && fields.number() <= 3) {
    if (fields.number() == 2) method = fields.bytes();
    if (fields.number() == 3)
      return (method == "PUT" || method == "POST") && fields.bytes().starts_with("/1/");
  }
  return false;
}

bool BeginsEmpty(std::string_view bytes) {
  // A restore writes a snapshot behind the entries of the members; etcd writes its first much
  // later.
  constexpr std::uint64_t kRestoredIndexMax = 50;
  LogState log;
  ReadWalFile(bytes, true, log).IgnoreError("only the records before any damage are needed");
  return log.first_entry == 1 && std::ranges::none_of(log.snapshots, [](std::uint64_t index) {
           return index > 0 && index <= kRestoredIndexMax;
         });
}

std::vector<std::uint64_t> RequestsIn(std::string_view bytes) {
  std::vector<std::uint64_t> requests;
  while (const std::optional<WalRecord> record = TakeRecord(bytes)) {
    if (record->type != RecordType::kEntry) continue;
    std::uint64_t kind = 0;
    std::uint64_t index = 0;
    bool is_empty = true;
    mvcc::WireReader fields(record->data);
    while (fields.Next()) {
      if (fields.number() == 1) kind = fields.varint();
      if (fields.number() == 3) index = fields.varint();
      if (fields.number() == 4) is_empty = fields.bytes().empty();
    }
    // A new leader can replace the last entries.
    while (!requests.empty() && requests.back() >= index) requests.pop_back();
    constexpr std::uint64_t kNormal = 0;
    if (kind == kNormal && !is_empty) requests.push_back(index);
  }
  return requests;
}

Result<WalIds> ReadWalIds(std::string_view bytes) {
  const std::optional<WalRecord> first = TakeRecord(bytes);
  const std::optional<WalRecord> second = first ? TakeRecord(bytes) : std::nullopt;
  if (!second || first->type != RecordType::kCrc || second->type != RecordType::kMetadata) {
    return Status(Code::kDataLoss, "the file is not an etcd WAL");
  }
  // The first record has the sum of the files before this one, which etcd may have deleted.
  if (Crc32c(static_cast<std::uint32_t>(first->crc)).Add(second->data).value() != second->crc) {
    return Status(Code::kDataLoss, "the checksum at the start of the WAL is wrong");
  }
  const WalIds ids{.member_id = ReadNumber(second->data, 1),
                   .cluster_id = ReadNumber(second->data, 2)};
  if (ids.member_id == 0 || ids.cluster_id == 0) {
    return Status(Code::kDataLoss, "the WAL has no member ID or cluster ID");
  }
  return ids;
}

}  // namespace warden::datadir
