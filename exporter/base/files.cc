#include "exporter/base/files.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <system_error>
#include <utility>

#include "exporter/base/posix_file.h"
#include "exporter/base/temporary_name.h"

namespace warden {
namespace {

// Opens a regular file to read. O_NONBLOCK: opening a FIFO must not wait for a writer.
Result<Descriptor> OpenRegular(const std::filesystem::path& path) {
  Descriptor descriptor = OpenDescriptor(path, O_RDONLY | O_NONBLOCK);
  if (!descriptor.valid()) return SystemError("open", path);
  struct stat info = {};
  if (::fstat(descriptor.get(), &info) < 0) return SystemError("stat", path);
  if (S_ISREG(info.st_mode)) return descriptor;
  return Status(Code::kInvalidArgument,
                "read " + path.string() + ": " +
                    (S_ISDIR(info.st_mode) ? "is a directory" : "not a regular file"));
}

// The directory in which something is made. It is held open, so that what belongs to it is known of
// the very one, whatever becomes of its path meanwhile.
class Parent {
 public:
  explicit Parent(const std::filesystem::path& child)
      : name_(child.has_filename() ? child.filename() : "."),
        descriptor_(OpenDescriptor(child.has_parent_path() ? child.parent_path() : ".",
                                   O_PATH | O_DIRECTORY)) {}

  Descriptor Open(int flags, mode_t mode = 0) const {
    if (!descriptor_.valid()) return Descriptor(-1);
    return Descriptor(RetryOnInterrupt([&] {
      return ::openat(descriptor_.get(), name_.c_str(), flags | O_CLOEXEC | O_NOFOLLOW, mode);
    }));
  }
  int MakeDirectory(mode_t mode) const {
    return descriptor_.valid() ? ::mkdirat(descriptor_.get(), name_.c_str(), mode) : -1;
  }
  // Files that root creates in another user's directory belong to that user, who can then read and
  // replace them. Best effort: a user without access gets an error on the next use.
  void GiveToOwner(const Descriptor& made) const {
    struct stat info = {};
    if (::geteuid() != 0 || !made.valid()) return;
    if (::fstat(descriptor_.get(), &info) < 0 || info.st_uid == 0) return;
    (void)!::fchown(made.get(), info.st_uid, info.st_gid);
  }

 private:
  const std::filesystem::path name_;
  const Descriptor descriptor_;
};

}  // namespace

Result<std::unique_ptr<WritableFile>> PosixFiles::Create(const Path& path) {
  const Parent parent(path);
  Descriptor descriptor = parent.Open(O_WRONLY | O_CREAT | O_EXCL, 0600);
  if (!descriptor.valid()) return SystemError("create", path);
  if (new_files_ == NewFiles::kOfDirectory) parent.GiveToOwner(descriptor);
  return std::unique_ptr<WritableFile>(
      std::make_unique<PosixWritableFile>(path, std::move(descriptor)));
}

Result<std::string> PosixFiles::ReadAll(const Path& path, std::size_t bytes_max) {
  WARDEN_ASSIGN_OR_RETURN(const Descriptor descriptor, OpenRegular(path));
  const auto too_large = [&] {
    return Status(Code::kResourceExhausted, "read " + path.string() + ": the file is larger than " +
                                                std::to_string(bytes_max) + " bytes");
  };
  // Files in /proc have the size 0, so the loop checks again.
  struct stat info = {};
  if (::fstat(descriptor.get(), &info) < 0) return SystemError("stat", path);
  if (static_cast<std::uint64_t>(info.st_size) > bytes_max) return too_large();
  std::string content;
  content.reserve(static_cast<std::size_t>(info.st_size));
  char buffer[16 * 1024];
  while (true) {
    const ssize_t count =
        RetryOnInterrupt([&] { return ::read(descriptor.get(), buffer, sizeof(buffer)); });
    if (count < 0) return SystemError("read", path);
    if (count == 0) return content;
    content.append(buffer, static_cast<std::size_t>(count));
    if (content.size() > bytes_max) return too_large();
  }
}

Result<std::unique_ptr<ReadableFile>> PosixFiles::Open(const Path& path) {
  WARDEN_ASSIGN_OR_RETURN(Descriptor descriptor, OpenRegular(path));
  return std::unique_ptr<ReadableFile>(
      std::make_unique<PosixReadableFile>(path, std::move(descriptor)));
}

namespace {

bool IsUnsupported(int error) {
  return error == EINVAL || error == ENOSYS || error == EOPNOTSUPP;
}

// For file systems without hard links, such as mounted buckets and shares: a placeholder takes the
// name, so that no other program can, and is then replaced. The placeholder is not empty, because
// rclone stores an empty file only some time after close(), and would then replace the real file.
Status RenameOntoOwn(const Files::Path& from, const Files::Path& to) {
  const std::string action = "rename " + from.string() + " to";
  Descriptor placeholder = OpenDescriptor(to, O_WRONLY | O_CREAT | O_EXCL, 0600);
  if (!placeholder.valid()) return SystemError(action, to);
  const bool is_stored =
      ::write(placeholder.get(), "\n", 1) == 1 && ::close(placeholder.Release()) == 0;
  if (is_stored && ::rename(from.c_str(), to.c_str()) == 0) return {};
  const Status failed = SystemError(action, to);
  ::unlink(to.c_str());
  return failed;
}

// For file systems that cannot refuse by themselves. The call replaces nothing but an empty
// directory, which somebody would have to make between the look and the call.
Status RenameNewDirectory(const Files::Path& from, const Files::Path& to) {
  struct stat info = {};
  const std::string action = "rename " + from.string() + " to";
  if (::lstat(to.c_str(), &info) == 0) {
    errno = EEXIST;
    return SystemError(action, to);
  }
  if (::rename(from.c_str(), to.c_str()) < 0) return SystemError(action, to);
  return {};
}

}  // namespace

Status PosixFiles::Rename(const Path& from, const Path& to) {
  if (::rename(from.c_str(), to.c_str()) < 0) {
    return SystemError("rename " + from.string() + " to", to);
  }
  return {};
}

Status PosixFiles::RenameNew(const Path& from, const Path& to) {
  const std::string action = "rename " + from.string() + " to";
  if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE) == 0) return {};
  if (!IsUnsupported(errno)) return SystemError(action, to);
  const Result<DirectoryEntry> source = Stat(from);
  if (source.ok() && source->is_directory) return RenameNewDirectory(from, to);
  // A file system without that flag (NFS is one) has hard links, which replace nothing either.
  if (::link(from.c_str(), to.c_str()) == 0) return Remove(from);
  // File systems without hard links answer with different errors.
  return errno == EEXIST ? SystemError(action, to) : RenameOntoOwn(from, to);
}

Status PosixFiles::Remove(const Path& path) {
  if (::unlink(path.c_str()) < 0) return SystemError("remove", path);
  return {};
}

Status PosixFiles::RemoveDirectory(const Path& path) {
  if (::rmdir(path.c_str()) < 0) return SystemError("remove directory", path);
  return {};
}

Status PosixFiles::SyncDirectory(const Path& directory) {
  const Descriptor descriptor = OpenDescriptor(directory, O_RDONLY | O_DIRECTORY);
  if (!descriptor.valid()) return SystemError("open", directory);
  // A mounted bucket or share without this call has nothing to make durable either.
  if (RetryOnInterrupt([&] { return ::fsync(descriptor.get()); }) < 0 && !IsUnsupported(errno)) {
    return SystemError("sync", directory);
  }
  return {};
}

Status PosixFiles::MakeDirectories(const Path& directory) {
  const Result<DirectoryEntry> found = Stat(directory);
  if (found.ok()) {
    std::error_code ignored;
    if (std::filesystem::is_directory(directory, ignored)) return {};
    errno = ENOTDIR;
    return SystemError("create directory", directory);
  }
  if (found.error().code() != Code::kNotFound) return found.error();
  const Path parent = directory.parent_path();
  if (parent != directory && !parent.empty()) WARDEN_RETURN_IF_ERROR(MakeDirectories(parent));
  const Parent place(directory);
  if (place.MakeDirectory(0700) == 0) {
    if (new_files_ == NewFiles::kOfDirectory) {
      place.GiveToOwner(place.Open(O_RDONLY | O_DIRECTORY));
    }
  } else if (errno != EEXIST) {
    return SystemError("create directory", directory);
  }
  // It need not survive a power cut, and the archive makes one for every upload.
  if (directory.filename().native().starts_with(kTemporaryDirectoryPrefix)) return {};
  return SyncDirectory(parent.empty() ? Path(".") : parent);
}

Result<FileOwner> PosixFiles::Owner(const Path& path) {
  struct stat info = {};
  if (::stat(path.c_str(), &info) < 0) return SystemError("stat", path);
  return FileOwner{.user = info.st_uid, .group = info.st_gid};
}

Status PosixFiles::ChangeOwner(const Path& path, const FileOwner& owner) {
  if (::lchown(path.c_str(), owner.user, owner.group) < 0) {
    return SystemError("change the owner of", path);
  }
  return {};
}

Result<Files::Path> PosixFiles::ReadLink(const Path& path) {
  std::error_code error;
  Path target = std::filesystem::read_symlink(path, error);
  if (!error) return target;
  errno = error.value();
  return SystemError("read link", path);
}

Status PosixFiles::CopyRights(const Path& from, const Path& to) {
  struct stat info = {};
  if (::stat(from.c_str(), &info) < 0) return SystemError("stat", from);
  WARDEN_RETURN_IF_ERROR(ChangeOwner(to, {.user = info.st_uid, .group = info.st_gid}));
  constexpr mode_t kPermissions = 07777;
  if (::chmod(to.c_str(), info.st_mode & kPermissions) < 0) {
    return SystemError("change the mode of", to);
  }
  return {};
}

Result<std::uint64_t> PosixFiles::Device(const Path& path) {
  struct stat info = {};
  if (::stat(path.c_str(), &info) < 0) return SystemError("stat", path);
  return static_cast<std::uint64_t>(info.st_dev);
}

Result<bool> PosixFiles::IsMountPoint(const Path& path) {
  struct statx info = {};
  if (::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, STATX_TYPE, &info) < 0) {
    return SystemError("stat", path);
  }
  if (!S_ISDIR(info.stx_mode)) return false;
  if ((info.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) != 0) {
    return (info.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
  }
  // Before Linux 5.8 only another file system can be told.
  struct stat own = {};
  struct stat around = {};
  if (::stat(path.c_str(), &own) < 0) return SystemError("stat", path);
  if (::stat((path / "..").c_str(), &around) < 0) return SystemError("stat", path / "..");
  return own.st_dev != around.st_dev;
}

Result<std::uint64_t> PosixFiles::FreeBytes(const Path& directory) {
  struct statvfs info = {};
  if (RetryOnInterrupt([&] { return ::statvfs(directory.c_str(), &info); }) < 0) {
    return SystemError("get the free space of", directory);
  }
  return static_cast<std::uint64_t>(info.f_bavail) * info.f_frsize;
}

Result<std::uint64_t> PosixFiles::CapacityBytes(const Path& directory) {
  struct statvfs info = {};
  if (RetryOnInterrupt([&] { return ::statvfs(directory.c_str(), &info); }) < 0) {
    return SystemError("get the capacity of", directory);
  }
  return static_cast<std::uint64_t>(info.f_blocks) * info.f_frsize;
}

Result<std::unique_ptr<FileLock>> PosixFiles::Lock(const Path& path) {
  // Never through a symbolic link, and only a new file is given away: the directory may be somebody
  // else's, and the link lead to a file that is not.
  const Parent parent(path);
  Descriptor descriptor = parent.Open(O_RDWR | O_CREAT | O_EXCL, 0600);
  if (descriptor.valid()) {
    parent.GiveToOwner(descriptor);
  } else {
    descriptor = parent.Open(O_RDWR | O_CREAT, 0600);
  }
  if (!descriptor.valid()) return SystemError("open", path);
  if (::flock(descriptor.get(), LOCK_EX | LOCK_NB) < 0) {
    if (IsUnsupported(errno) || errno == ENOLCK) {
      return Status(Code::kFailedPrecondition,
                    "lock " + path.string() +
                        ": the file system cannot lock files, so two processes could write to the "
                        "directory at the same time",
                    "use a directory on a local disk");
    }
    if (errno != EWOULDBLOCK) return SystemError("lock", path);
    return Status(Code::kFailedPrecondition,
                  "lock " + path.string() + ": another process holds the lock");
  }
  return std::unique_ptr<FileLock>(std::make_unique<PosixFileLock>(std::move(descriptor)));
}

Result<bool> PosixFiles::IsLocked(const Path& path) {
  const Descriptor descriptor = OpenDescriptor(path, O_RDONLY | O_NONBLOCK);
  if (!descriptor.valid()) return SystemError("open", path);
  // Shared: two who ask at the same moment are not in each other's way.
  if (::flock(descriptor.get(), LOCK_SH | LOCK_NB) == 0) return false;
  if (errno != EWOULDBLOCK) return SystemError("check the lock on", path);
  return true;
}

namespace {

// `like` is a file whose rights the new one gets; nullptr: none.
Status WriteAndRename(Files& files, const Files::Path& path, std::string_view content,
                      const Files::Path* like) {
  Files::Path partial = path;
  partial += kPartialSuffix;
  if (Status removed = files.Remove(partial); !removed.ok() && removed.code() != Code::kNotFound) {
    return removed;
  }
  WARDEN_ASSIGN_OR_RETURN(std::unique_ptr<WritableFile> file, files.Create(partial));
  Status written = file->Append(std::as_bytes(std::span(content)));
  if (written.ok() && like != nullptr) written = files.CopyRights(*like, partial);
  if (written.ok()) written = file->Sync();
  if (written.ok()) written = file->Close();
  if (written.ok()) written = files.Rename(partial, path);
  if (!written.ok()) {
    files.Remove(partial).IgnoreError("the next write or start removes it");
    return written;
  }
  return files.SyncDirectory(path.has_parent_path() ? path.parent_path() : Files::Path("."));
}

}  // namespace

Result<bool> Exists(Files& files, const Files::Path& path) {
  const Status found = files.Stat(path).status();
  if (found.ok()) return true;
  if (found.code() == Code::kNotFound || found.Is(kNotADirectory)) return false;
  return found;
}

Status WriteAtomically(Files& files, const Files::Path& path, std::string_view content) {
  return WriteAndRename(files, path, content, nullptr);
}

Files::Path FollowLinks(Files& files, Files::Path path) {
  constexpr int kSymlinksMax = 40;  // as in Linux
  for (int links = 0; links < kSymlinksMax; ++links) {
    const Result<Files::Path> target = files.ReadLink(path);
    if (!target.ok()) break;
    path = path.parent_path() / *target;
  }
  return path;
}

Status EditAtomically(Files& files, const Files::Path& path, std::string_view content) {
  const Files::Path file = FollowLinks(files, path);
  return WriteAndRename(files, file, content, &file);
}

}  // namespace warden
