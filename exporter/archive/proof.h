// Each new backup proves the archive behind it: an earlier backup and the archived revisions must
// be the same records, compacted as the new backup is. etcd is not asked for anything.
#pragma once

#include <stop_token>
#include <string>

#include "exporter/archive/reader.h"
#include "exporter/backup/brief.h"
#include "exporter/base/files.h"
#include "exporter/base/result.h"

namespace warden::archive {

// Returns where the two differ, in one line; empty: nowhere. kNotFound: the archive does not lead
// from the one to the other. Else fails as History::ForEachAfter and mvcc::KeySpace::ForEach.
Result<std::string> CompareBackups(const ArchiveReader& archive, Files& files,
                                   const Files::Path& catalogue, const backup::Brief& before,
                                   const backup::Brief& after, const std::stop_token& stop);

}  // namespace warden::archive
