// A file without a name: room for what is needed only while this process works with it.
#pragma once

#include <filesystem>
#include <memory>
#include <span>
#include <utility>

#include "exporter/base/files.h"
#include "exporter/base/result.h"

namespace warden {

// Only this user can read it. The kernel removes it once the object is gone, however the process
// ends. Not thread-safe.
class ScratchFile {
 public:
  static Result<ScratchFile> Create(const std::filesystem::path& directory);

  Status Append(std::span<const std::byte> bytes) { return file_->Append(bytes); }
  WritableFile& file() { return *file_; }
  // "/proc/<pid>/fd/<n>", where this process and the programs that it starts can open the file.
  const std::filesystem::path& path() const { return path_; }

 private:
  ScratchFile(std::filesystem::path path, std::unique_ptr<WritableFile> file)
      : path_(std::move(path)), file_(std::move(file)) {}

  std::filesystem::path path_;
  std::unique_ptr<WritableFile> file_;
};

// TMPDIR, or /var/tmp: /tmp may be in memory, which large files do not fit into. /tmp is used
// where /var/tmp cannot be written to, as in the image.
std::filesystem::path ScratchDirectory();

}  // namespace warden
