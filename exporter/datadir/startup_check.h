// Checks the WAL and the .snap files of a stopped member, as etcd does at startup.
#pragma once

#include <cstdint>
#include <optional>

#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/datadir/wal.h"

namespace warden::datadir {

struct StoppedMember {
  Files::Path data_dir;
  std::optional<Files::Path> wal_dir;
  std::uint64_t consistent_index = 0;  // of the database
  bool reads_snap_files = true;        // etcd 3.7 finds its snapshot in the log alone
};

// A file whose name has two numbers: "0000000000000002-00000000000186a1.wal".
struct NumberedFile {
  Files::Path path;
  std::uint64_t first = 0;  // the sequence of a log file, or the term of a .snap file
  std::uint64_t index = 0;
};

// Returns the files with this suffix, sorted by name.
Result<std::vector<NumberedFile>> ListNumbered(Files& files, const Files::Path& directory,
                                               std::string_view suffix);

// Reads all WAL files. Fails with kDataLoss if the WAL is missing or damaged.
Result<LogState> ReadLog(Files& files, const Files::Path& directory);

// Whether the newest .snap file has v2 API keys.
Result<bool> HasV2KeysInSnapFile(Files& files, const Files::Path& data_dir);

// Fails with kDataLoss, and the reason, if etcd would refuse to start. A torn record at the end of
// the WAL is not an error, because etcd truncates it. Any other failure is a read error.
Result<LogState> CheckLogAndSnapshots(Files& files, const StoppedMember& member);

}  // namespace warden::datadir
