#include "exporter/base/file_tree.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <map>
#include <utility>

#include "exporter/base/posix_file.h"
#include "exporter/base/text.h"

namespace warden {
namespace {

constexpr unsigned kRestoredModeBits = 01777;

WallTime WallTimeOf(const timespec& time) {
  return WallTime(Seconds(time.tv_sec) + Nanoseconds(time.tv_nsec));
}

bool IsSingleComponent(std::string_view name) {
  return !name.empty() && name != "." && name != ".." &&
         name.find_first_of(std::string_view("/\0", 2)) == std::string_view::npos;
}

Status CheckEntriesStayInside(const std::vector<TreeEntry>& entries) {
  std::map<std::string, TreeEntry::Kind> seen = {{"", TreeEntry::Kind::kDirectory}};
  for (const TreeEntry& entry : entries) {
    const auto parent = seen.find(Files::Path(entry.path).parent_path());
    bool is_safe = parent != seen.end() && parent->second == TreeEntry::Kind::kDirectory &&
                   entry.kind != TreeEntry::Kind::kOther &&
                   (entry.kind != TreeEntry::Kind::kLink || IsSingleComponent(entry.content));
    for (const std::string_view name : Split(entry.path, '/'))
      is_safe = is_safe && IsSingleComponent(name);
    if (!is_safe || !seen.emplace(entry.path, entry.kind).second)
      return {Code::kDataLoss, "the archive has an unsafe entry: " + ToSingleLine(entry.path)};
  }
  return {};
}

Result<bool> IsSameOnDisk(const Files::Path& path, const struct stat& found,
                          const TreeEntry& entry) {
  PosixFiles files;
  if (entry.kind == TreeEntry::Kind::kDirectory) return S_ISDIR(found.st_mode);
  if (entry.kind == TreeEntry::Kind::kLink) {
    if (!S_ISLNK(found.st_mode)) return false;
    WARDEN_ASSIGN_OR_RETURN(const Files::Path target, files.ReadLink(path));
    return target == entry.content || target == path.parent_path() / entry.content;
  }
  if (!S_ISREG(found.st_mode) || found.st_size != std::ssize(entry.content)) return false;
  WARDEN_ASSIGN_OR_RETURN(const std::string content, files.ReadAll(path, entry.content.size()));
  return content == entry.content;
}

// Opens one component at a time, so a directory that is swapped for a link cannot redirect a write.
Result<Descriptor> OpenBeneath(Files::Path path, const Files::Path& relative) {
  Descriptor directory = OpenDescriptor(path, O_RDONLY | O_DIRECTORY);
  if (!directory.valid()) return SystemError("open", path);
  for (const Files::Path& name : relative) {
    path /= name;
    Descriptor next(
        ::openat(directory.get(), name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!next.valid()) return SystemError("open", path);
    directory = std::move(next);
  }
  return {std::move(directory)};
}

Status FillEntry(const Descriptor& file, const Files::Path& path, const TreeEntry& entry) {
  for (std::string_view rest = entry.content; !rest.empty();) {
    const auto count =
        RetryOnInterrupt([&] { return ::write(file.get(), rest.data(), rest.size()); });
    if (count < 0) return SystemError("write", path);
    rest.remove_prefix(static_cast<std::size_t>(count));
  }
  const bool is_root = ::geteuid() == 0;
  if (is_root && ::fchown(file.get(), entry.owner.user, entry.owner.group) != 0)
    return SystemError("set the owner of", path);
  // Only root can fill a read-only directory.
  const unsigned added = entry.kind == TreeEntry::Kind::kDirectory && !is_root ? 0700 : 0;
  if (::fchmod(file.get(), (entry.mode & kRestoredModeBits) | added) != 0)
    return SystemError("set the mode of", path);
  return ::fsync(file.get()) == 0 ? Status() : SystemError("sync", path);
}

Status CreateEntryAt(const Descriptor& parent, const Files::Path& path, const TreeEntry& entry) {
  const std::string name = path.filename();
  if (entry.kind == TreeEntry::Kind::kLink) {
    const int linked = ::symlinkat(entry.content.c_str(), parent.get(), name.c_str());
    return linked == 0 ? Status() : SystemError("create", path);
  }
  const bool is_directory = entry.kind == TreeEntry::Kind::kDirectory;
  if (is_directory && ::mkdirat(parent.get(), name.c_str(), 0700) != 0)
    return SystemError("create", path);
  const int flags = is_directory ? O_RDONLY | O_DIRECTORY : O_WRONLY | O_CREAT | O_EXCL;
  const Descriptor file(::openat(parent.get(), name.c_str(), flags | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file.valid()) return SystemError("create", path);
  Status filled = FillEntry(file, path, entry);
  // An incomplete entry would block the next attempt.
  if (!filled.ok()) ::unlinkat(parent.get(), name.c_str(), is_directory ? AT_REMOVEDIR : 0);
  return filled;
}

}  // namespace

Result<PathInfo> InspectPath(const Files::Path& path) {
  struct stat found = {};
  if (::stat(path.c_str(), &found) != 0) return SystemError("read", path);
  TreeEntry entry{.path = path.relative_path(),
                  .kind = TreeEntry::Kind::kOther,
                  .mode = found.st_mode & 07777,
                  .owner = {.user = found.st_uid, .group = found.st_gid},
                  .modified = WallTimeOf(found.st_mtim)};
  if (S_ISREG(found.st_mode)) entry.kind = TreeEntry::Kind::kFile;
  if (S_ISDIR(found.st_mode)) entry.kind = TreeEntry::Kind::kDirectory;
  return PathInfo{.entry = std::move(entry),
                  .size_bytes = static_cast<std::uint64_t>(found.st_size),
                  .inode = found.st_ino,
                  .changed = WallTimeOf(found.st_ctim)};
}

Result<TreeDifference> CompareEntries(const Files::Path& root,
                                      const std::vector<TreeEntry>& entries) {
  WARDEN_RETURN_IF_ERROR(CheckEntriesStayInside(entries));
  TreeDifference difference;
  for (const TreeEntry& entry : entries) {
    const Files::Path path = root / entry.path;
    struct stat found = {};
    if (::lstat(path.c_str(), &found) != 0) {
      if (errno != ENOENT) return SystemError("read", path);
      difference.missing.push_back(entry);
      continue;
    }
    WARDEN_ASSIGN_OR_RETURN(const bool is_same, IsSameOnDisk(path, found, entry));
    if (is_same) continue;
    if (S_ISDIR(found.st_mode))
      return Status(Code::kAlreadyExists, path.string() + " is a directory");
    if (entry.kind == TreeEntry::Kind::kDirectory) {
      const char* kind = S_ISLNK(found.st_mode) ? " is a symbolic link" : " is not a directory";
      return Status(Code::kAlreadyExists, path.string() + kind);
    }
    difference.changed.push_back(entry);
  }
  return difference;
}

Status RenameEntry(const Files::Path& root, const TreeEntry& entry, const std::string& name) {
  const Files::Path path = root / entry.path;
  WARDEN_ASSIGN_OR_RETURN(const Descriptor parent,
                          OpenBeneath(root, Files::Path(entry.path).parent_path()));
  // Unlike a rename, a hard link fails on every file system if the name is taken.
  if (::linkat(parent.get(), path.filename().c_str(), parent.get(), name.c_str(), 0) != 0 ||
      ::unlinkat(parent.get(), path.filename().c_str(), 0) != 0) {
    return SystemError("rename", path);
  }
  return {};
}

Status CreateEntries(const Files::Path& root, const std::vector<TreeEntry>& entries) {
  for (const TreeEntry& entry : entries) {
    const Files::Path path = root / entry.path;
    WARDEN_ASSIGN_OR_RETURN(const Descriptor parent,
                            OpenBeneath(root, Files::Path(entry.path).parent_path()));
    WARDEN_RETURN_IF_ERROR(CreateEntryAt(parent, path, entry));
    if (::fsync(parent.get()) != 0) return SystemError("sync", path.parent_path());
  }
  return {};
}

}  // namespace warden
