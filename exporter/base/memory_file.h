// A copy of a small file that stays readable after this process has given up its rights.
#pragma once

#include <filesystem>
#include <memory>
#include <string_view>

#include "exporter/base/result.h"

namespace warden {

// No disk has the content, and programs that this process starts cannot read it.
class MemoryFile {
 public:
  static Result<std::unique_ptr<MemoryFile>> Create(std::string_view content);
  explicit MemoryFile(int descriptor) : descriptor_(descriptor) {}
  ~MemoryFile();
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;

  std::filesystem::path path() const;

 private:
  const int descriptor_;
};

}  // namespace warden
