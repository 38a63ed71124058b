// The only door to the file system, so that tests can make any call fail or lose what was not
// synced.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/open_file.h"  // IWYU pragma: export
#include "exporter/base/result.h"

namespace warden {

struct DirectoryEntry {
  std::string name;
  std::uint64_t size_bytes = 0;
  bool is_regular = false;
  bool is_directory = false;
  std::uint64_t inode = 0;    // 0: unknown
  std::uint64_t version = 0;  // changes with the content and the attributes; 0: unknown
};

// Whose a file or directory is, by the numbers of the system.
struct FileOwner {
  std::uint32_t user = 0;
  std::uint32_t group = 0;
  friend bool operator==(const FileOwner&, const FileOwner&) = default;
};

// Thread-safe. Every failure names the call, the path and the system's reason; ENOENT is kNotFound,
// EACCES, EPERM and EROFS kPermissionDenied, ENOSPC and EDQUOT kResourceExhausted.
class Files {
 public:
  using Path = std::filesystem::path;
  virtual ~Files() = default;

  // Creates the file with mode 0600; an existing one is kAlreadyExists.
  virtual Result<std::unique_ptr<WritableFile>> Create(const Path& path) = 0;
  // Reads a regular file of at most `bytes_max` bytes; a larger one is kResourceExhausted.
  virtual Result<std::string> ReadAll(const Path& path, std::size_t bytes_max) = 0;
  // Opens a regular file, through symbolic links; anything else is kInvalidArgument.
  virtual Result<std::unique_ptr<ReadableFile>> Open(const Path& path) = 0;
  virtual Status Rename(const Path& from, const Path& to) = 0;
  // The same, and for directories as well, but an existing `to` stays and is kAlreadyExists.
  virtual Status RenameNew(const Path& from, const Path& to) = 0;
  // Removes a file; a missing one is kNotFound.
  virtual Status Remove(const Path& path) = 0;
  // An empty directory; a missing one is kNotFound, one with entries kFailedPrecondition.
  virtual Status RemoveDirectory(const Path& path) = 0;
  // Makes renames, creations and removals in the directory durable.
  virtual Status SyncDirectory(const Path& directory) = 0;
  // Creates the directory and its parents where missing, mode 0700, durably.
  virtual Status MakeDirectories(const Path& directory) = 0;
  // Entries in no particular order, without "." and "..".
  virtual Result<std::vector<DirectoryEntry>> List(const Path& directory) = 0;
  // The same, but faster: only `name` and `inode` are set for certain.
  virtual Result<std::vector<DirectoryEntry>> ListNames(const Path& directory) {
    return List(directory);
  }
  virtual Result<DirectoryEntry> Stat(const Path& path) = 0;
  virtual Result<FileOwner> Owner(const Path& path) = 0;  // follows symbolic links
  // Of the path itself, be it a symbolic link. Only root may give anything away.
  virtual Status ChangeOwner(const Path& path, const FileOwner& owner) = 0;
  // Which file system the path, or what it links to, is on: the same number, the same one.
  virtual Result<std::uint64_t> Device(const Path& path) = 0;
  // Whether something is mounted at this directory: then it cannot be renamed.
  virtual Result<bool> IsMountPoint(const Path& path) = 0;
  // Bytes that an unprivileged process may still write there.
  virtual Result<std::uint64_t> FreeBytes(const Path& directory) = 0;
  // The size of the file system.
  virtual Result<std::uint64_t> CapacityBytes(const Path& directory) = 0;
  // An exclusive advisory lock on the file, created if missing; kFailedPrecondition if another
  // process (or this one) holds it.
  virtual Result<std::unique_ptr<FileLock>> Lock(const Path& path) = 0;
  // Whether somebody holds one, as a running etcd does on its database. Makes no file.
  virtual Result<bool> IsLocked(const Path& path) = 0;
  // Removes a file, or a directory with everything in it. Follows no symbolic link. It is a success
  // if nothing is there. For files of this program only.
  virtual Status RemoveTree(const Path& path) = 0;
  // Gives a directory of ours and everything in it to the owner, durably. Follows no symbolic link.
  virtual Status GiveTree(const Path& path, const FileOwner& owner) = 0;
  // Gives the file `to` the owner and the permissions of the file `from`.
  virtual Status CopyRights(const Path& from, const Path& to) = 0;
  // The target of a symbolic link; fails for everything else.
  virtual Result<Path> ReadLink(const Path& path) = 0;
};

// The machine's own file system.
class PosixFiles : public Files {
 public:
  enum class NewFiles {
    kOfDirectory,  // belong to the owner of their directory if root creates them
    kOfCaller,     // belong to the caller
  };
  explicit PosixFiles(NewFiles new_files = NewFiles::kOfDirectory) : new_files_(new_files) {}

  Result<std::unique_ptr<WritableFile>> Create(const Path& path) override;
  Result<std::string> ReadAll(const Path& path, std::size_t bytes_max) override;
  Result<std::unique_ptr<ReadableFile>> Open(const Path& path) override;
  Status Rename(const Path& from, const Path& to) override;
  Status RenameNew(const Path& from, const Path& to) override;
  Status Remove(const Path& path) override;
  Status RemoveDirectory(const Path& path) override;
  Status SyncDirectory(const Path& directory) override;
  Status MakeDirectories(const Path& directory) override;
  Result<std::vector<DirectoryEntry>> List(const Path& directory) override;
  Result<std::vector<DirectoryEntry>> ListNames(const Path& directory) override;
  Result<DirectoryEntry> Stat(const Path& path) override;
  Result<FileOwner> Owner(const Path& path) override;
  Status ChangeOwner(const Path& path, const FileOwner& owner) override;
  Result<std::uint64_t> Device(const Path& path) override;
  Result<bool> IsMountPoint(const Path& path) override;
  Result<std::uint64_t> FreeBytes(const Path& directory) override;
  Result<std::uint64_t> CapacityBytes(const Path& directory) override;
  Result<std::unique_ptr<FileLock>> Lock(const Path& path) override;
  Result<bool> IsLocked(const Path& path) override;
  Status RemoveTree(const Path& path) override;
  Status GiveTree(const Path& path, const FileOwner& owner) override;
  Status CopyRights(const Path& from, const Path& to) override;
  Result<Path> ReadLink(const Path& path) override;

 private:
  const NewFiles new_files_;
};

// The operating system denied access (EACCES), so root might succeed.
inline constexpr ErrorReason kAccessDenied{"access_denied"};
inline constexpr ErrorReason kNotADirectory{"not_a_directory"};

// False only if the path is known to be absent.
Result<bool> Exists(Files& files, const Files::Path& path);

// The suffix of every file that is not finished; whatever bears it may be removed at start.
inline constexpr std::string_view kPartialSuffix = ".partial";

// Replaces `path` so that a reader, and a machine after a power cut, sees the old content or the
// new, never a mixture: writes `path`.partial, syncs, renames, syncs the directory.
Status WriteAtomically(Files& files, const Files::Path& path, std::string_view content);

// The file at the end of a chain of symbolic links; the path itself if it is no link.
Files::Path FollowLinks(Files& files, Files::Path path);

// WriteAtomically for a file of people, which keeps its owner, its permissions and the links to it.
Status EditAtomically(Files& files, const Files::Path& path, std::string_view content);

}  // namespace warden
