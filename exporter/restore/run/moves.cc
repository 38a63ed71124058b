#include "exporter/restore/run/moves.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <span>
#include <string>
#include <system_error>

#include "exporter/base/host.h"
#include "exporter/datadir/wal.h"

namespace warden::restore {
namespace {

using Path = Files::Path;

constexpr std::size_t kTimeDigits = 19;  // of an id: "20261123T101500042Z"

std::string KeptSuffix(const std::string& run_id) {
  return ".pre-restore-" + run_id.substr(0, kTimeDigits);
}

Path WithSuffix(Path path, const std::string& suffix) {
  path += suffix;
  return path;
}

Path Staged(const std::string& run_id, const Path& path, bool inside) {
  return inside ? path / ("restore-" + run_id) : WithSuffix(path, ".restore-" + run_id);
}

Status SyncBoth(Files& files, const Move& move) {
  WARDEN_RETURN_IF_ERROR(files.SyncDirectory(move.to.parent_path()));
  if (move.from.parent_path() == move.to.parent_path()) return {};
  return files.SyncDirectory(move.from.parent_path());
}

// Whether the rename puts new data in place; else it moves old data aside.
bool IsOfNewData(const Journal& journal, const Move& move) {
  const MemberDirectories& staging = journal.staging;
  return datadir::IsWithin(move.from, staging.data_dir) ||
         (staging.wal_dir && datadir::IsWithin(move.from, *staging.wal_dir));
}

// Where everybody looks for the data, be it old or new.
const Path& UsualPathOf(const Journal& journal, const Move& move) {
  return IsOfNewData(journal, move) ? move.to : move.from;
}

Status CreatedAgain(Code code, const std::string& context, const Path& path) {
  return {
      code, fmt::format("{} another process, possibly etcd, recreated {}", context, path.string()),
      fmt::format("stop that process, move {} away and run the same command again", path.string())};
}

// A rename that may have been made already, made durable. `usual` is one of its paths.
Status Make(Files& files, const Move& move, const Path& usual) {
  WARDEN_ASSIGN_OR_RETURN(const bool is_left, Exists(files, move.from));
  if (is_left) {
    WARDEN_RETURN_IF_ERROR(files.MakeDirectories(move.to.parent_path()));
    Status renamed = files.RenameNew(move.from, move.to);
    // The kubelet and Docker create a missing volume directory, and can do so between two renames.
    // Removing it loses nothing, because rmdir fails unless the directory is empty. If it is the
    // source, the rename was made before a crash.
    if (renamed.code() == Code::kAlreadyExists && files.RemoveDirectory(usual).ok()) {
      renamed = move.to == usual ? files.RenameNew(move.from, move.to) : Status();
    }
    if (renamed.code() == Code::kAlreadyExists) {
      return CreatedAgain(renamed.code(), renamed.message() + ";", usual);
    }
    WARDEN_RETURN_IF_ERROR(renamed);
    return SyncBoth(files, move);
  }
  WARDEN_ASSIGN_OR_RETURN(const bool is_made, Exists(files, move.to));
  if (is_made) return SyncBoth(files, move);
  return {Code::kDataLoss, "neither " + move.from.string() + " nor " + move.to.string() +
                               " exists: another process or user moved it"};
}

// Whether somebody has removed the new data that was put in place.
Result<bool> IsGone(Files& files, const Journal& journal, const Move& made) {
  if (!IsOfNewData(journal, made)) return false;
  WARDEN_ASSIGN_OR_RETURN(const bool is_in_place, Exists(files, made.to));
  if (is_in_place) return false;
  WARDEN_ASSIGN_OR_RETURN(const bool is_back, Exists(files, made.from));
  return !is_back;
}

// Of a log, in a directory that may have something else, such as lost+found.
Result<std::set<std::string>> LogFiles(Files& files, const Path& wal) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<DirectoryEntry> entries, files.List(wal));
  std::set<std::string> names;
  for (const DirectoryEntry& entry : entries) {
    const std::string_view name = entry.name;
    if (entry.is_regular && (name.ends_with(".wal") || name.ends_with(".tmp"))) {
      names.insert(entry.name);
    }
  }
  return names;
}

// Adds what was moved aside, and the files in it that etcd needs. It is a data directory, its
// "member", a WAL directory, or one file of a log.
Status ListOldFiles(Files& files, const Path& kept, std::vector<std::string>& found) {
  found.push_back(kept.string());
  for (const char* inner : {"", "snap", "wal", "member/snap", "member/wal"}) {
    const Path directory = *inner == '\0' ? kept : kept / inner;
    WARDEN_ASSIGN_OR_RETURN(const auto stat, IfPresent(files.Stat(directory)));
    if (!stat) continue;
    if (!stat->is_directory && directory == kept) return {};
    if (!stat->is_directory) continue;
    WARDEN_ASSIGN_OR_RETURN(const std::vector<DirectoryEntry> entries, files.List(directory));
    for (const DirectoryEntry& entry : entries) {
      const std::string_view name = entry.name;
      if (name != "db" && !name.ends_with(".wal") && !name.ends_with(".snap")) continue;
      found.push_back((directory / entry.name).string());
    }
  }
  return {};
}

Status MissingOldData(const std::string& cause) {
  return {Code::kFailedPrecondition, cause + ", so it cannot be put back; nothing was changed"};
}

// Whether no file on the way from `kept` to `file` was deleted after the restore, by the times of
// the directories. A time that cannot be read counts as a change.
bool IsUntouched(const Journal& journal, const Path& kept, const Path& file) {
  for (Path each = file.parent_path(); datadir::IsWithin(each, kept); each = each.parent_path()) {
    std::error_code error;
    const auto modified = std::filesystem::last_write_time(each, error);
    if (error == std::errc::no_such_file_or_directory) continue;
    return !error && journal.ended && std::chrono::file_clock::to_sys(modified) <= *journal.ended;
  }
  return false;
}

// A directory that a cleanup has emptied would let etcd found an empty cluster.
Status CheckOldFiles(Files& files, const Journal& journal, const Move& move) {
  const Path& kept = move.to;
  const bool is_data = move.from == journal.data_dir || move.from == journal.data_dir / "member";
  // The receipt of an earlier build does not say whether the old data had a database.
  if (journal.old_files.empty() && journal.ended_well() && is_data) {
    const Path database = kept / (move.from == journal.data_dir ? "member/snap/db" : "snap/db");
    WARDEN_ASSIGN_OR_RETURN(const bool is_there, Exists(files, database));
    if (!is_there && !IsUntouched(journal, kept, database)) {
      return MissingOldData("the old data has no database " + database.string());
    }
  }
  for (const std::string& file : journal.old_files) {
    if (!datadir::IsWithin(file, kept)) continue;
    WARDEN_ASSIGN_OR_RETURN(const bool is_there, Exists(files, file));
    if (!is_there) return MissingOldData("the old data no longer has " + file);
  }
  return {};
}

}  // namespace

MemberDirectories StagingOf(const std::string& run_id, const MemberDirectories& place,
                            const OldData& old) {
  MemberDirectories staging{
      .name = place.name, .data_dir = Staged(run_id, place.data_dir, old.inside), .wal_dir = {}};
  if (!place.wal_dir) return staging;
  staging.wal_dir = datadir::IsWithin(*place.wal_dir, place.data_dir) && !old.wal_inside
                        ? staging.data_dir / place.wal_dir->lexically_relative(place.data_dir)
                        : Staged(run_id, *place.wal_dir, old.wal_inside);
  return staging;
}

Result<std::vector<Move>> PlanMoves(Files& files, const std::string& run_id,
                                    const MemberDirectories& place, const OldData& old) {
  const MemberDirectories staging = StagingOf(run_id, place, old);
  const std::string kept = KeptSuffix(run_id);
  std::vector<Move> aside;
  std::vector<Move> placed;
  const auto change = [&](const Path& from_staging, const Path& to, bool is_there) {
    if (is_there) aside.push_back({.from = to, .to = WithSuffix(to, kept)});
    placed.push_back({.from = from_staging, .to = to});
  };
  const bool only_member = old.inside || old.has_others;  // the other files stay
  if (only_member) {
    const Path member = place.data_dir / "member";
    WARDEN_ASSIGN_OR_RETURN(const bool is_there, Exists(files, member));
    change(staging.data_dir / "member", member, is_there);
  } else {
    change(staging.data_dir, place.data_dir, old.is_there);
  }
  if (place.wal_dir && old.wal_inside) {
    // A mount point cannot be renamed, so the WAL files move into a directory inside it.
    const Path& wal = *place.wal_dir;
    WARDEN_ASSIGN_OR_RETURN(const std::set<std::string> names, LogFiles(files, wal));
    for (const std::string& name : names) {
      aside.push_back({.from = wal / name, .to = wal / kept.substr(1) / name});
    }
    placed.push_back({.from = *staging.wal_dir / datadir::kWalFileName,
                      .to = *place.wal_dir / datadir::kWalFileName});
  } else if (place.wal_dir && !datadir::IsWithin(*place.wal_dir, place.data_dir / "member") &&
             (!datadir::IsWithin(*place.wal_dir, place.data_dir) || only_member)) {
    change(*staging.wal_dir, *place.wal_dir, old.wal_is_there);
  }
  aside.insert(aside.end(), placed.begin(), placed.end());
  return aside;
}

const Path& OwnPathOf(const Journal& journal, const Move& move) {
  return IsOfNewData(journal, move) ? move.from : move.to;
}

std::set<Path> KeptIn(const Journal& journal) {
  std::set<Path> kept;
  for (const Move& move : journal.moves) {
    if (IsOfNewData(journal, move)) continue;
    // The files of a log in a mount point are renamed one by one.
    const bool is_whole = move.to.filename().string().find("pre-restore-") != std::string::npos;
    kept.insert(is_whole ? move.to : move.to.parent_path());
  }
  return kept;
}

std::vector<Path> DatabasesOf(const Journal& journal) {
  std::vector<Path> databases = {datadir::DatabaseIn(journal.data_dir)};
  for (const Move& move : journal.moves) {
    if (move.from == journal.data_dir) databases.push_back(datadir::DatabaseIn(move.to));
    if (move.from == journal.data_dir / "member") databases.push_back(move.to / "snap" / "db");
  }
  return databases;
}

Status MakeMoves(Files& files, Journal& journal) {
  while (journal.moved < journal.moves.size()) {
    const Move& next = journal.moves[journal.moved];
    WARDEN_RETURN_IF_ERROR(Make(files, next, UsualPathOf(journal, next)));
    if (!IsOfNewData(journal, next)) {
      WARDEN_RETURN_IF_ERROR(ListOldFiles(files, next.to, journal.old_files));
    }
    ++journal.moved;
    WARDEN_RETURN_IF_ERROR(SaveJournal(files, journal));
  }
  return {};
}

Status FindLastMove(Files& files, Journal& journal) {
  if (journal.moved >= journal.moves.size()) return {};
  const Move& next = journal.moves[journal.moved];
  WARDEN_ASSIGN_OR_RETURN(const bool is_left, Exists(files, next.from));
  WARDEN_ASSIGN_OR_RETURN(const bool is_made, Exists(files, next.to));
  const bool is_recreated = is_left && is_made && !IsOfNewData(journal, next);
  if (is_recreated && !files.RemoveDirectory(next.from).ok()) {
    return CreatedAgain(Code::kFailedPrecondition,
                        "the old data is in " + next.to.string() + ", and", next.from);
  }
  if (is_recreated || (!is_left && is_made)) ++journal.moved;
  return {};
}

Status CheckOldIsKept(Files& files, const Journal& journal) {
  const auto made = std::span(journal.moves).first(journal.moved);
  for (const Move& move : made) {
    if (IsOfNewData(journal, move)) continue;
    WARDEN_ASSIGN_OR_RETURN(const bool is_kept, Exists(files, move.to));
    if (is_kept) {
      WARDEN_RETURN_IF_ERROR(CheckOldFiles(files, journal, move));
      continue;
    }
    // Somebody may have put it back by hand, unless new data is there.
    const bool is_replaced = std::ranges::any_of(made, [&](const Move& other) {
      return IsOfNewData(journal, other) && other.to == move.from;
    });
    WARDEN_ASSIGN_OR_RETURN(const bool is_back, Exists(files, move.from));
    if (is_back && !is_replaced) continue;
    return MissingOldData("the old data is not in " + move.to.string() + " any more");
  }
  return {};
}

Status AdoptLog(Files& files, Journal& journal) {
  const std::optional<Path>& staging = journal.staging.wal_dir;
  const bool is_inside = staging && journal.wal_dir && staging->parent_path() == *journal.wal_dir;
  if (!is_inside || journal.moved < journal.moves.size()) return {};
  WARDEN_ASSIGN_OR_RETURN(const std::set<std::string> names, LogFiles(files, *journal.wal_dir));
  std::erase_if(journal.moves,
                [&](const Move& move) { return move.from.parent_path() == *staging; });
  for (const std::string& name : names) {
    journal.moves.push_back({.from = *staging / name, .to = *journal.wal_dir / name});
  }
  journal.moved = journal.moves.size();
  return {};
}

Status TakeBackMoves(Files& files, Journal& journal) {
  while (journal.moved > 0) {
    const Move& made = journal.moves[journal.moved - 1];
    WARDEN_ASSIGN_OR_RETURN(const bool is_gone, IsGone(files, journal, made));
    if (!is_gone) {
      const Move back{.from = made.to, .to = made.from};
      WARDEN_RETURN_IF_ERROR(Make(files, back, UsualPathOf(journal, made)));
    }
    --journal.moved;
    WARDEN_RETURN_IF_ERROR(SaveJournal(files, journal));
  }
  return {};
}

Status CheckCanTakeBack(Files& files, const Journal& journal) {
  std::set<Path> directories = {JournalPath(journal).parent_path()};
  for (const Move& move : std::span(journal.moves).first(journal.moved)) {
    directories.insert(UsualPathOf(journal, move).parent_path());
    // A file that is immutable cannot even be given to its owner.
    WARDEN_ASSIGN_OR_RETURN(const auto owner, IfPresent(files.Owner(move.to)));
    // Other users cannot try this, although they may be allowed to rename the file.
    const bool may_try = owner && (IsRoot() || owner->user == EffectiveUser());
    if (may_try) WARDEN_RETURN_IF_ERROR(files.ChangeOwner(move.to, *owner));
  }
  for (const Path& directory : directories) {
    const Path probe = directory / ProbeName(journal.data_dir);
    const Status created = files.Create(probe).status();
    if (created.code() == Code::kNotFound) continue;  // the undo makes the directory
    if (created.code() != Code::kAlreadyExists) WARDEN_RETURN_IF_ERROR(created);
    WARDEN_RETURN_IF_ERROR(files.Remove(probe));
  }
  return {};
}

Status ForgetMovesTakenBack(Files& files, Journal& journal) {
  if (journal.state == RunState::kUndoing && journal.moved > 0) {
    const Move& last = journal.moves[journal.moved - 1];
    WARDEN_ASSIGN_OR_RETURN(const bool is_made, Exists(files, last.to));
    if (!is_made) --journal.moved;
  }
  // MakeMoves lists the old files again, which an etcd can have changed meanwhile.
  for (const Move& move : std::span(journal.moves).subspan(journal.moved)) {
    std::erase_if(journal.old_files,
                  [&](const std::string& file) { return datadir::IsWithin(file, move.to); });
  }
  return {};
}

}  // namespace warden::restore
