#include "exporter/base/writable.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>

#include "exporter/base/posix_file.h"

namespace warden {
namespace {

bool IsDeniedTo(const std::filesystem::path& path, std::uint32_t user, mode_t of_others) {
  struct stat file {};
  return ::stat(path.c_str(), &file) == 0 && user != 0 && file.st_uid != user &&
         (file.st_mode & of_others) == 0;
}

}  // namespace

Status CheckWritable(const std::filesystem::path& directory) {
  const std::filesystem::path path = directory.empty() ? "." : directory;
  if (::faccessat(AT_FDCWD, path.c_str(), W_OK | X_OK, AT_EACCESS) == 0) return {};
  if (errno == ENOENT && path != "." && path != "/") return CheckWritable(path.parent_path());
  const Status denied = SystemError("cannot write to", path);
  return denied.WithCode(Code::kPermissionDenied).WithRemedy("choose another directory");
}

bool IsOnReadOnlyDisk(const std::filesystem::path& path) {
  struct statvfs disk {};
  return ::statvfs(path.c_str(), &disk) == 0 && (disk.f_flag & ST_RDONLY) != 0;
}

bool IsUnwritableBy(const std::filesystem::path& path, std::uint32_t user) {
  return IsDeniedTo(path, user, S_IWGRP | S_IWOTH);
}

bool IsUnreadableBy(const std::filesystem::path& path, std::uint32_t user) {
  return IsDeniedTo(path, user, S_IRGRP | S_IROTH);
}

}  // namespace warden
