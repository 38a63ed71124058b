#include "exporter/upkeep/old_data.h"

#include <vector>

namespace warden::upkeep {
namespace {

using Path = Files::Path;

// etcd may have begun an empty database in the place of the old data, so a name can be taken.
Status MoveAside(Files& files, const Path& from, const std::string& suffix,
                 ProgressSink& progress) {
  for (int again = 1; again < 100; ++again) {
    Path to = from;
    to += suffix + (again == 1 ? "" : "-" + std::to_string(again));
    const Status moved = files.RenameNew(from, to);
    if (moved.code() == Code::kNotFound) return {};
    if (moved.code() == Code::kAlreadyExists) continue;
    WARDEN_RETURN_IF_ERROR(moved);
    progress.Step("moved " + from.string() + " to " + to.string());
    return files.SyncDirectory(from.parent_path());
  }
  return {Code::kAlreadyExists, "move " + from.string() + " away: 99 names are taken"};
}

}  // namespace

Status GiveDirectory(Files& files, const Path& directory, const FileOwner& owner) {
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(directory));
  WARDEN_ASSIGN_OR_RETURN(const FileOwner now, files.Owner(directory));
  return now.user == 0 && owner.user != 0 ? files.ChangeOwner(directory, owner) : Status();
}

Status MoveDataAside(Files& files, const ReplaceJournal& journal, ProgressSink& progress) {
  const std::string suffix = ".replaced-" + journal.id.substr(0, journal.id.find('-'));
  WARDEN_RETURN_IF_ERROR(MoveAside(files, journal.data_dir / "member", suffix, progress));
  if (!journal.wal_dir) return {};
  // A new etcd deletes its log directory before it creates the log, so the whole directory moves.
  const Path& log = *journal.wal_dir;
  const Result<std::vector<DirectoryEntry>> entries = files.List(log);
  if (entries.status().code() == Code::kNotFound) return {};
  if (!entries.ok()) return entries.error();
  if (entries->empty()) return {};
  WARDEN_ASSIGN_OR_RETURN(const FileOwner owner, files.Owner(log));
  WARDEN_RETURN_IF_ERROR(MoveAside(files, log, suffix, progress));
  // The volume of a container must exist.
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(log));
  return files.ChangeOwner(log, owner);
}

}  // namespace warden::upkeep
