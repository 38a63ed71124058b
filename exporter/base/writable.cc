#include "exporter/base/writable.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace warden {

Status CheckWritable(const std::filesystem::path& directory) {
  const std::filesystem::path path = directory.empty() ? "." : directory;
  if (::faccessat(AT_FDCWD, path.c_str(), W_OK | X_OK, AT_EACCESS) == 0) return {};
  const int error = errno;
  if (error == ENOENT && path != "." && path != "/") return CheckWritable(path.parent_path());
  return {Code::kPermissionDenied, "cannot write into " + path.string() + ": " +
                                       std::generic_category().message(error) +
                                       "; choose another directory"};
}

}  // namespace warden
