// The directories of a member that is replaced.
#pragma once

#include <functional>
#include <string>

#include "exporter/base/files.h"
#include "exporter/base/progress.h"
#include "exporter/upkeep/replace_journal.h"

namespace warden::upkeep {

// Creates the directory if it is missing, and gives it to the user of etcd if it belongs to root,
// as on a new disk. etcd could not write to it otherwise.
Status GiveDirectory(Files& files, const Files::Path& directory, const FileOwner& owner);

// Renames the data and the log of the old member, so that etcd begins without data. Nothing is
// deleted.
Status MoveDataAside(Files& files, const ReplaceJournal& journal, ProgressSink& progress);

}  // namespace warden::upkeep
