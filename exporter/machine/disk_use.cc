#include "exporter/machine/disk_use.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/text.h"

namespace warden::machine {
namespace {

// Sums the files whose names end with the suffix, in those directories that are on the device.
std::uint64_t SumFilesOn(Files& files, std::uint64_t device,
                         const std::set<Files::Path>& directories, std::string_view suffix) {
  std::uint64_t bytes = 0;
  for (const Files::Path& directory : directories) {
    const auto entries = files.List(directory).IgnoreError("etcd need not use this directory");
    if (!entries || files.Device(directory).IgnoreError("it is not counted") != device) continue;
    for (const DirectoryEntry& entry : *entries) {
      if (entry.is_regular && entry.name.ends_with(suffix)) bytes += entry.size_bytes;
    }
  }
  return bytes;
}

}  // namespace

Remedy AdviseOnFullDisk(Files& files, const Files::Path& directory,
                        std::set<Files::Path> other_dirs) {
  constexpr const char* kDeleteOthers = "delete or move other files, or enlarge the disk";
  const Result<std::uint64_t> device = files.Device(directory);
  const Result<std::uint64_t> capacity = files.CapacityBytes(directory);
  const Result<std::uint64_t> free = files.FreeBytes(directory);
  if (!device.ok() || !capacity.ok() || !free.ok()) return kDeleteOthers;

  other_dirs.insert(directory);
  std::set<Files::Path> wal_dirs;
  std::set<Files::Path> snap_dirs;
  for (const Files::Path& each : other_dirs) {
    wal_dirs.insert({each, each / "member" / "wal"});
    snap_dirs.insert(each / "member" / "snap");
  }
  std::uint64_t wal = SumFilesOn(files, *device, wal_dirs, ".wal");
  // etcd preallocates the next WAL file under a temporary name.
  if (wal > 0) wal += SumFilesOn(files, *device, wal_dirs, ".tmp");
  const std::uint64_t database = SumFilesOn(files, *device, snap_dirs, "db");
  if (wal + database == 0) return kDeleteOthers;
  const std::uint64_t rest = *capacity - std::min(*capacity, *free + wal + database);

  std::vector<std::string> parts;
  if (wal > 0) parts.push_back("the WAL takes " + FormatBytes(wal));
  if (database > 0) parts.push_back("the database takes " + FormatBytes(database));
  const Remedy use = fmt::format("{}, and everything else {}. Do not delete etcd's files; ",
                                 Join(parts, ", "), FormatBytes(rest));
  if (rest >= std::max(wal, database)) return use.Then(kDeleteOthers);
  if (wal >= database) {
    return use.Then(
        "enlarge the disk. To keep fewer WAL files from then on, lower etcd's --snapshot-count "
        "and --max-wals");
  }
  return use.Then({"enlarge the disk. With room for a second copy of the database, ",
                   {"defragment", {"--compact-after", "5m"}},
                   " may then shrink it"});
}

}  // namespace warden::machine
