// Which destinations have a backup, according to the records in the backup directory. This is the
// part of the catalog (recovery_point/backup_index.h) that listings and the data loss checks need.
// It never contacts a destination. offsite/store.h writes the records.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "exporter/backup/summary.h"

namespace warden::backup {

// The index of a location that is no longer in use is renamed to "<destination>@<digest>". No
// destination can have such a name.
inline constexpr char kFormerIndexMark = '@';

inline bool IsFormerIndex(const std::string& name) {
  return name.find(kFormerIndexMark) != std::string::npos;
}

// No listing can show which copies were lost or found damaged, so they are also kept outside the
// cache, in claims/<destination>.lost.
struct LossReport {
  std::map<std::string, std::string> lost = {};  // the reason, by backup ID

  void ListFields(RecordFields& fields) { fields("lost", lost); }
};

struct IndexedCopy {
  std::string destination;
  Manifest manifest;  // `stored` is set
};

// The copies of a backup, except those that were found missing or damaged.
Result<std::vector<IndexedCopy>> ListIndexedCopies(Files& files, const Files::Path& directory,
                                                   const std::string& id);

// The backups of `local` and the copies that this host has uploaded, newest first. A backup without
// a local file has the form kOffloaded. Other hosts' copies are left out, since they may come from
// a clone, and so are the destinations whose records cannot be read.
std::vector<Brief> ListOwnBackups(Files& files, const Files::Path& directory, const Summary& local);

}  // namespace warden::backup
