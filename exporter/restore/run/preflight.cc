#include "exporter/restore/run/preflight.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "exporter/base/host.h"
#include "exporter/base/record_store.h"
#include "exporter/base/text.h"
#include "exporter/datadir/wal.h"
#include "exporter/machine/api_server.h"
#include "exporter/machine/preflight.h"
#include "exporter/mvcc/key_space.h"

namespace warden::restore {
namespace {

using Path = Files::Path;

constexpr std::uint64_t kRoomBeside = 64ULL << 20;  // that is left for others

Status RefuseToWrite(std::string cause, Remedy remedy = {}) {
  return {Code::kFailedPrecondition, std::move(cause), std::move(remedy)};
}

Path ParentOf(const Path& path) {
  const Path parent = path.parent_path();
  return parent.empty() ? Path(".") : parent;
}

struct DirectoryState {
  bool is_there = false;
  bool is_mount = false;  // or a symbolic link; neither can be renamed with its data
};

// The user who can replace the link must own its target, or the link could lead root anywhere.
bool IsLinkToOwnDirectory(Files& files, const Path& path) {
  const Result<DirectoryEntry> target = files.Stat(FollowLinks(files, path));
  const Result<FileOwner> owner = files.Owner(path);
  const Result<FileOwner> around = files.Owner(ParentOf(path));
  return target.ok() && target->is_directory && owner.ok() && around.ok() &&
         (around->user == 0 || around->user == owner->user);
}

Result<DirectoryState> LookFor(Files& files, const Path& path) {
  WARDEN_ASSIGN_OR_RETURN(const auto found, IfPresent(files.Stat(path)));
  if (!found) return DirectoryState{};
  if (!found->is_directory) {
    if (IsLinkToOwnDirectory(files, path))
      return DirectoryState{.is_there = true, .is_mount = true};
    return Status(Code::kInvalidArgument, path.string() + " is not a directory",
                  "if it is a symbolic link, its target must exist and belong to the owner of " +
                      ParentOf(path).string());
  }
  WARDEN_ASSIGN_OR_RETURN(const bool is_mount, files.IsMountPoint(path));
  return DirectoryState{.is_there = true, .is_mount = is_mount};
}

// Whose the new data is to be. The directory of a volume is often root's, though its etcd is not:
// then what that has made in it tells.
Result<FileOwner> FindOwner(Files& files, const Path& data_dir, bool is_there) {
  WARDEN_ASSIGN_OR_RETURN(const FileOwner owner,
                          files.Owner(is_there ? data_dir : ParentOf(data_dir)));
  if (owner.user != 0) return owner;
  WARDEN_ASSIGN_OR_RETURN(const auto member, IfPresent(files.Owner(data_dir / "member")));
  if (member) return member->user != 0 ? *member : owner;
  // The empty volume of a pod is root's, and lets the group of etcd write.
  return IsRoot() ? owner : files.Owner("/proc/self");
}

// Where the new data is written, and so where room is needed.
Path StagingParent(const Path& path, bool inside) {
  return inside ? path : ParentOf(path);
}

// Whether the log is written somewhere else than within the new data directory.
bool HasLogApart(const MemberDirectories& place, const OldData& old) {
  if (!place.wal_dir) return false;
  return old.wal_inside || !datadir::IsWithin(*place.wal_dir, place.data_dir);
}

// Each check returns what it found, in a few words, or why the directory cannot be replaced.
using Found = Result<std::string>;

using machine::CheckRoom;

Found CheckSpace(Files& files, const RunOptions& options, const MemberDirectories& place,
                 const OldData& old) {
  const SnapshotFacts& snapshot = options.plan.snapshot;
  // A tool copies the free pages, too.
  const std::uint64_t database =
      options.tool.empty() ? snapshot.restored_bytes() : snapshot.database_bytes;
  const std::uint64_t needed = database + options.incoming_bytes + kRoomBeside;
  const Path directory = StagingParent(place.data_dir, old.inside);
  if (!HasLogApart(place, old)) {
    return CheckRoom(files, directory, needed + datadir::kWalFileBytes);
  }
  WARDEN_ASSIGN_OR_RETURN(const std::string data, CheckRoom(files, directory, needed));
  WARDEN_ASSIGN_OR_RETURN(const std::string log,
                          CheckRoom(files, StagingParent(*place.wal_dir, old.wal_inside),
                                    datadir::kWalFileBytes + kRoomBeside));
  return data + "; " + log;
}

// Makes and removes a file, and gives it away: what the writing will have to do.
Status TryToWrite(Files& files, const Path& directory, const Path& data_dir,
                  const FileOwner& owner) {
  const Path probe = directory / ProbeName(data_dir);
  WARDEN_RETURN_IF_ERROR(RemoveIfThere(files, probe));
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> file, files.Create(probe));
  Status status = file->Close();
  const Result<FileOwner> own = files.Owner(probe);
  if (status.ok()) status = own.status();
  if (status.ok() && *own != owner) status = files.ChangeOwner(probe, owner);
  const Status removed = files.Remove(probe);
  return status.ok() ? removed : status;
}

Found CheckRights(Files& files, const MemberDirectories& place, const OldData& old,
                  const FileOwner& owner) {
  std::vector<Path> directories = {StagingParent(place.data_dir, old.inside)};
  if (HasLogApart(place, old)) {
    directories.push_back(StagingParent(*place.wal_dir, old.wal_inside));
  }
  for (const Path& directory : directories) {
    const Status written = TryToWrite(files, directory, place.data_dir, owner);
    if (written.ok()) continue;
    if (IsRoot()) return written.AndRemedy("make " + directory.string() + " writable");
    return written.AndRemedy(fmt::format(
        "give user {} write access to {} and ownership of the data. With `restore run`, you can "
        "instead run as root, or set the owner of the data with --owner UID:GID",
        EffectiveUser(), directory.string()));
  }
  return "user " + std::to_string(owner.user) + ", group " + std::to_string(owner.group);
}

bool ShareAMember(const etcd::MemberList& found, const Plan& plan) {
  const auto known = [&](std::uint64_t id, const std::string& url) {
    for (const OldMember& old : plan.snapshot.members) {
      if (old.id == id || std::ranges::count(old.peer_urls, url) > 0) return true;
    }
    return std::ranges::any_of(plan.cluster.members, [&](const datadir::NewMember& member) {
      return member.id == id || std::ranges::count(member.peer_urls, url) > 0;
    });
  };
  return std::ranges::any_of(found, [&](const etcd::Member& member) {
    if (member.peer_urls.empty()) return known(member.id, "");
    return std::ranges::any_of(member.peer_urls,
                               [&](const std::string& url) { return known(member.id, url); });
  });
}

bool MayHaveDatabase(Files& files, const MemberDirectories& place) {
  const Result<bool> exists = Exists(files, datadir::DatabaseIn(place.data_dir));
  return !exists.ok() || *exists;
}

// A restore on the wrong machine, or of the wrong snapshot, is told by the members that the old
// data names. Old data that cannot be read proves nothing, and is why one restores.
Found CheckCluster(Files& files, const Plan& plan, const MemberDirectories& place) {
  if (!MayHaveDatabase(files, place)) return std::string("there is no old data");
  const Result<OldCluster> old = ReadOldCluster(files, place.data_dir);
  if (!old.ok() || old->members.empty()) return std::string("the old data cannot be read");
  if (ShareAMember(old->members, plan)) {
    return std::string("the old data has a member of the cluster in the snapshot");
  }
  // Packages start such a cluster when they are installed.
  if (!old->has_keys) return std::string("the old data belongs to a cluster that never had a key");
  return RefuseToWrite("the data in " + place.data_dir.string() +
                       " belongs to another cluster: the snapshot and the plan have none of its "
                       "members. To replace this data anyway, add --ignore cluster");
}

// Whether a log of an etcd is in the directory. One that cannot be looked into may have one.
bool MayHaveLog(Files& files, const Path& directory) {
  const auto entries = files.List(directory);
  if (!entries.ok()) return entries.error().code() != Code::kNotFound;
  return std::ranges::any_of(
      *entries, [](const DirectoryEntry& entry) { return datadir::IsWalFile(entry.name); });
}

// A database without a log where the plan has it: then the member has it elsewhere, and an etcd
// that finds it there would put the new database together with the old log.
Found CheckLog(Files& files, const MemberDirectories& place) {
  if (!MayHaveDatabase(files, place)) return std::string("there is no old data");
  const Path own = place.data_dir / "member" / "wal";
  const Path planned = place.wal_dir.value_or(own);
  if (MayHaveLog(files, planned)) return "the old WAL is in " + planned.string();
  const std::string ignore = ", add --ignore " + std::string(kLogElsewhere);
  if (planned != own && MayHaveLog(files, own)) {
    return RefuseToWrite(
        "the old WAL is in " + own.string() + ", but the plan has the WAL directory " +
        planned.string() +
        ": make a plan without --wal-dir; or if etcd uses the other directory from now on" +
        ignore);
  }
  return RefuseToWrite(
      place.data_dir.string() + " has a database, but " + planned.string() +
      " has no WAL: this member's WAL appears to be in another directory, where the new etcd would "
      "find it. Make a plan with this member's --wal-dir; or if the WAL is lost" +
      ignore);
}

// An entry of the directory for which `is_expected` is false; empty if there is none.
template <typename IsExpected>
Result<std::string> FindStranger(Files& files, const Path& directory,
                                 const IsExpected& is_expected) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<DirectoryEntry> entries, files.List(directory));
  const auto stranger = std::ranges::find_if_not(entries, is_expected);
  return stranger == entries.end() ? std::string() : stranger->name;
}

bool IsOfAnyDisk(const DirectoryEntry& entry) {
  return entry.name == "lost+found";
}

// Only the data of an etcd may be moved aside. A plan with a wrong path would take a directory away
// from the program that uses it.
Status CheckIsOfEtcd(Files& files, const MemberDirectories& place, const OldData& old) {
  const Path member = place.data_dir / "member";
  const auto refuse = [](const Path& path, const std::string& stranger) {
    return RefuseToWrite(path.string() + " was not moved, because it contains " +
                             ToSingleLine(stranger, 64) + ", which is not an etcd file",
                         "correct the directory in the plan, or remove the other files");
  };
  WARDEN_ASSIGN_OR_RETURN(const auto found, IfPresent(files.Stat(member)));
  if (found && found->is_directory) {
    WARDEN_ASSIGN_OR_RETURN(
        const std::string stranger, FindStranger(files, member, [](const DirectoryEntry& entry) {
          return entry.name == "snap" || entry.name == "wal" || IsOfAnyDisk(entry);
        }));
    if (!stranger.empty()) {
      WARDEN_ASSIGN_OR_RETURN(const bool has_snap, Exists(files, member / "snap"));
      WARDEN_ASSIGN_OR_RETURN(const bool has_wal, Exists(files, member / "wal"));
      if (!has_snap && !has_wal) return refuse(member, stranger);
    }
  }
  // From a mount point, only the files of the log move. Every other log directory moves as a whole.
  if (!old.wal_is_there || old.wal_inside) return {};
  WARDEN_ASSIGN_OR_RETURN(const std::string stranger,
                          FindStranger(files, *place.wal_dir, [](const DirectoryEntry& entry) {
                            return IsOfAnyDisk(entry) || datadir::IsWalFile(entry.name) ||
                                   entry.name.ends_with(".tmp") || entry.name.ends_with(".broken");
                          }));
  return stranger.empty() ? Status() : refuse(*place.wal_dir, stranger);
}

// Two levels down, as deep as etcd's own directories go, something may be mounted that a rename of
// the data directory would carry along: a disk of its own for the log is usual.
Status CheckNothingIsMountedIn(Files& files, const Path& data_dir) {
  for (const Path& directory : {data_dir, data_dir / "member"}) {
    const auto entries = files.List(directory);
    if (entries.status().code() == Code::kNotFound || entries.status().Is(kNotADirectory)) continue;
    WARDEN_RETURN_IF_ERROR(entries.status());
    for (const DirectoryEntry& entry : *entries) {
      if (!entry.is_directory) continue;
      const Path path = directory / entry.name;
      WARDEN_ASSIGN_OR_RETURN(const bool is_mount, files.IsMountPoint(path));
      if (!is_mount) continue;
      return RefuseToWrite(
          path.string() + " is a mount point in the data directory " + data_dir.string() +
          ", so the data directory cannot be replaced as a whole. Unmount it for the restore, or "
          "mount the WAL disk elsewhere and specify it with --wal-dir");
    }
  }
  return {};
}

// Whether the data directory has files that are not etcd's. etcd only has the directory `member`
// and perhaps the log. Bitnami's `member_id` belongs to the old data: its scripts can empty the
// directory, so this data must not be kept inside.
Result<bool> HasOthers(Files& files, const MemberDirectories& place, bool is_there) {
  if (!is_there) return false;
  WARDEN_ASSIGN_OR_RETURN(const std::vector<DirectoryEntry> entries, files.List(place.data_dir));
  return std::ranges::any_of(entries, [&](const DirectoryEntry& entry) {
    const bool is_log =
        place.wal_dir && datadir::IsWithin(*place.wal_dir, place.data_dir / entry.name);
    return entry.name != "member" && entry.name != "member_id" && !is_log;
  });
}

}  // namespace

bool CanBeIgnored(std::string_view check) {
  return check == kOtherCluster || check == kDataElsewhere || check == kLogElsewhere ||
         check == kPeersDown || check == machine::kSpaceCheck || machine::IsStartCheck(check) ||
         check == machine::kCaCheck || check == machine::kEncryptionCheck ||
         check == machine::kApiServerCheck;
}

Result<OldCluster> ReadOldCluster(Files& files, const Path& data_dir) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<ReadableFile> file,
                          files.Open(datadir::DatabaseIn(data_dir)));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  WARDEN_ASSIGN_OR_RETURN(const mvcc::KeySpace keys, mvcc::KeySpace::Open(*file, state.size_bytes));
  OldCluster old{.members = keys.contents().members};
  const Status read = keys.ForEach(
      [&](const mvcc::Entry& /*entry*/) {
        old.has_keys = true;
        return false;
      },
      {});
  if (!read.ok()) old.has_keys = true;  // unknown: assume that it has
  return old;
}

Result<OldData> FindOldData(Files& files, const MemberDirectories& place) {
  OldData old;
  WARDEN_ASSIGN_OR_RETURN(const DirectoryState data, LookFor(files, place.data_dir));
  WARDEN_RETURN_IF_ERROR(CheckNothingIsMountedIn(files, place.data_dir));
  old.is_there = data.is_there;
  old.inside = data.is_mount;
  WARDEN_ASSIGN_OR_RETURN(old.has_others, HasOthers(files, place, data.is_there));
  WARDEN_ASSIGN_OR_RETURN(old.owner, FindOwner(files, place.data_dir, data.is_there));
  if (!place.wal_dir) return old;
  WARDEN_ASSIGN_OR_RETURN(const DirectoryState wal, LookFor(files, *place.wal_dir));
  old.wal_is_there = wal.is_there;
  old.wal_inside = wal.is_mount;
  return old;
}

Preflight CheckBeforeWriting(Files& files, const RunOptions& options,
                             const MemberDirectories& place, const OldData& old,
                             const FileOwner& owner) {
  Preflight preflight;
  const auto add = [&](std::string_view name, const Found& found) {
    preflight.checks.push_back({.severity = found.ok() ? Severity::kOk : Severity::kError,
                                .subject = std::string(name),
                                .found = found.ok() ? *found : found.error().message()});
    const bool is_ignored = CanBeIgnored(name) && std::ranges::count(options.ignored, name) > 0;
    if (preflight.status.ok() && !is_ignored) preflight.status = found.status();
  };
  const Status is_of_etcd = CheckIsOfEtcd(files, place, old);
  const std::string moved =
      old.is_there ? "the directory to be moved belongs to etcd" : "there is no directory to move";
  add("directory", is_of_etcd.ok() ? Found(moved) : is_of_etcd);
  add(kOtherCluster, CheckCluster(files, options.plan, place));
  add(kLogElsewhere, CheckLog(files, place));
  add("space", CheckSpace(files, options, place, old));
  add("owner", CheckRights(files, place, old, owner));
  return preflight;
}

}  // namespace warden::restore
