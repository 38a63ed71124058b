#include "exporter/datadir/startup_check.h"

#include <algorithm>
#include <string>
#include <vector>

#include "exporter/base/crc32c.h"
#include "exporter/base/text.h"
#include "exporter/datadir/encode.h"
#include "exporter/mvcc/wire.h"

namespace warden::datadir {
namespace {

constexpr std::size_t kMemberFileBytesMax = std::size_t{1} << 30;
constexpr std::size_t kHexDigits = 16;

Result<bool> IsSnapFileIntact(Files& files, const Files::Path& path) {
  WARDEN_ASSIGN_OR_RETURN(const std::string bytes, files.ReadAll(path, kMemberFileBytesMax));
  std::uint64_t crc = 0;
  std::string_view data;
  mvcc::WireReader fields(bytes);
  while (fields.Next()) {
    if (fields.number() == 1) crc = fields.varint();
    if (fields.number() == 2) data = fields.bytes();
  }
  return fields.complete() && !data.empty() && Crc32c().Add(data).value() == crc;
}

// Returns the index of the newest committed snapshot whose file is intact, or 0 if there is none.
Result<std::uint64_t> FindSnapshot(Files& files, const StoppedMember& member, const LogState& log) {
  WARDEN_ASSIGN_OR_RETURN(const auto snaps,
                          ListNumbered(files, member.data_dir / "member" / "snap", ".snap"));
  for (auto index = log.snapshots.rbegin(); index != log.snapshots.rend(); ++index) {
    if (*index > log.commit) continue;
    if (!member.reads_snap_files) return *index;
    const auto file = std::ranges::find(snaps, *index, &NumberedFile::index);
    if (file == snaps.end()) continue;
    WARDEN_ASSIGN_OR_RETURN(const bool is_intact, IsSnapFileIntact(files, file->path));
    if (is_intact) return *index;
  }
  return std::uint64_t{0};
}

Result<LogState> ReadWalSegments(Files& files, const std::vector<NumberedFile>& segments) {
  if (segments.empty()) return Status(Code::kDataLoss, "its WAL is missing");
  LogState log;
  for (std::size_t i = 0; i < segments.size(); ++i) {
    const Files::Path& path = segments[i].path;
    if (i > 0 && segments[i].first != segments[i - 1].first + 1) {
      return Status(Code::kDataLoss, "the WAL file before " + path.string() + " is missing");
    }
    WARDEN_ASSIGN_OR_RETURN(const std::string bytes, files.ReadAll(path, kMemberFileBytesMax));
    WARDEN_RETURN_IF_ERROR(ReadWalFile(bytes, i + 1 == segments.size(), log)
                               .WithContext("the WAL file " + path.string()));
  }
  return log;
}

}  // namespace

Result<std::vector<NumberedFile>> ListNumbered(Files& files, const Files::Path& directory,
                                               std::string_view suffix) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<DirectoryEntry> entries, files.List(directory));
  std::vector<NumberedFile> found;
  for (const DirectoryEntry& entry : entries) {
    const std::string_view name = entry.name;
    if (!name.ends_with(suffix) || name.size() != 2 * kHexDigits + 1 + suffix.size()) continue;
    const auto first = ParseId(name.substr(0, kHexDigits));
    const auto index = ParseId(name.substr(kHexDigits + 1, kHexDigits));
    if (first.ok() && index.ok()) found.push_back({directory / name, *first, *index});
  }
  std::ranges::sort(found, {}, &NumberedFile::path);
  return found;
}

Result<LogState> ReadLog(Files& files, const Files::Path& directory) {
  WARDEN_ASSIGN_OR_RETURN(const auto segments, ListNumbered(files, directory, ".wal"));
  return ReadWalSegments(files, segments);
}

Result<bool> HasV2KeysInSnapFile(Files& files, const Files::Path& data_dir) {
  WARDEN_ASSIGN_OR_RETURN(const auto snaps,
                          IfPresent(ListNumbered(files, data_dir / "member" / "snap", ".snap")));
  if (!snaps || snaps->empty()) return false;
  WARDEN_ASSIGN_OR_RETURN(const auto bytes, files.ReadAll(snaps->back().path, kMemberFileBytesMax));
  return bytes.find(R"("Path":"/1/)") != std::string::npos;
}

Result<LogState> CheckLogAndSnapshots(Files& files, const StoppedMember& member) {
  const Files::Path directory = member.wal_dir.value_or(member.data_dir / "member" / "wal");
  const auto segments = ListNumbered(files, directory, ".wal");
  if (!segments.ok() && segments.error().code() != Code::kNotFound) return segments.error();
  if (!segments.ok()) return ReadWalSegments(files, {});
  WARDEN_ASSIGN_OR_RETURN(LogState log, ReadWalSegments(files, *segments));
  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t snapshot, FindSnapshot(files, member, log));
  const std::string applied = std::to_string(member.consistent_index);
  if (segments->front().index > snapshot + 1 || (log.first_entry > snapshot + 1 && snapshot == 0)) {
    return Status(Code::kDataLoss, "no intact .snap file matches the start of its WAL");
  }
  // A database received from the leader keeps this name until etcd switches to it.
  const Files::Path received =
      member.data_dir / "member" / "snap" / (FormatHex(BigEndian64(snapshot)) + ".snap.db");
  WARDEN_ASSIGN_OR_RETURN(const bool is_received, Exists(files, received));
  if (snapshot > member.consistent_index && !is_received) {
    return Status(Code::kDataLoss, "its database ends at raft entry " + applied +
                                       ", before its snapshot at " + std::to_string(snapshot));
  }
  if (member.consistent_index > std::max(log.last_entry, snapshot)) {
    return Status(Code::kDataLoss, "its WAL ends at raft entry " + std::to_string(log.last_entry) +
                                       ", before its database at " + applied);
  }
  return log;
}

}  // namespace warden::datadir
