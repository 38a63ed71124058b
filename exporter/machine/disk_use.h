// Explains what fills a disk that etcd uses. `status`, `doctor` and `recover` all give this advice.
#pragma once

#include <set>

#include "exporter/base/files.h"
#include "exporter/base/remedy.h"

namespace warden::machine {

// Says how much of the disk of `directory` the WAL, the database and everything else take, and what
// helps with the largest. `directory` can be a data directory, a WAL directory or neither.
// The member's `other_dirs` count too if they are on the same disk.
Remedy AdviseOnFullDisk(Files& files, const Files::Path& directory,
                        std::set<Files::Path> other_dirs = {});

}  // namespace warden::machine
