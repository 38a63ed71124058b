#include "exporter/base/reopen.h"

#include <fcntl.h>

#include <utility>

#include "exporter/base/posix_file.h"

namespace warden {

Result<std::unique_ptr<WritableFile>> ReopenAt(const std::filesystem::path& path,
                                               std::uint64_t offset) {
  Descriptor descriptor = OpenDescriptor(path, O_RDWR | O_NOFOLLOW);
  if (!descriptor.valid()) return SystemError("open", path);
  std::unique_ptr<WritableFile> file =
      std::make_unique<PosixWritableFile>(path, std::move(descriptor));
  WARDEN_RETURN_IF_ERROR(file->Extend(offset));  // keeps the existing bytes
  return file;
}

}  // namespace warden
