// A file being read on a disk that does not give all of it.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "exporter/base/files.h"

namespace warden::testing {

// Whatever lies at `fails_from` or behind it is kUnknown, as for EIO. Thread-safe as the file is.
class FaultyReadableFile final : public ReadableFile {
 public:
  FaultyReadableFile(std::unique_ptr<ReadableFile> file, std::uint64_t fails_from)
      : file_(std::move(file)), fails_from_(fails_from) {}

  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> buffer) const override {
    if (offset + buffer.size() > fails_from_) {
      return Status(Code::kUnknown, "read it: Input/output error");
    }
    return file_->ReadAt(offset, buffer);
  }
  Result<FileState> State() const override { return file_->State(); }

 private:
  const std::unique_ptr<ReadableFile> file_;
  const std::uint64_t fails_from_;
};

}  // namespace warden::testing
