// A copy of a small file that stays readable after this process has dropped its privileges.
#pragma once

#include <filesystem>
#include <memory>
#include <string_view>

#include "exporter/base/posix_file.h"

namespace warden {

// The content never reaches a disk, and child processes do not inherit it.
class MemoryFile {
 public:
  static Result<std::unique_ptr<MemoryFile>> Create(std::string_view content);
  explicit MemoryFile(int descriptor) : descriptor_(descriptor) {}

  std::filesystem::path path() const;

 private:
  const Descriptor descriptor_;
};

}  // namespace warden
