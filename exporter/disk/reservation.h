// Applies policy.h to a file system, and counts the work that this process has in progress there.
// Other processes are invisible until they write, so writers also recheck as they go.
#pragma once

#include <cstdint>
#include <memory>

#include "exporter/base/files.h"
#include "exporter/disk/policy.h"

namespace warden::disk {

// The directory must exist.
Result<Space> MeasureSpace(Files& files, const Files::Path& directory);

// Returns kResourceExhausted, with the figures and a remedy, if the policy refuses the request.
Status CheckSpace(Files& files, const Files::Path& directory, const Request& request);

// The size of a file, or of all files below a directory. Whatever cannot be read counts as 0.
std::uint64_t MeasureTree(Files& files, const Files::Path& path);

// Reserves `request.bytes` until they are written, or until it is destroyed. A writer that does not
// know its size reserves nothing and relies on Consume. Not thread-safe.
class Reservation {
 public:
  // `path` is the file or directory that the work fills. Fails as CheckSpace does on its parent.
  static Result<std::unique_ptr<Reservation>> Make(Files& files, const Files::Path& path,
                                                   const Request& request);
  ~Reservation();
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;

  // Call this before each write. It fails if the work has outgrown the disk, or if another process
  // has taken the space. Most calls do not access the disk.
  Status Consume(std::uint64_t bytes);

  const Request& request() const { return remaining_; }  // less what was consumed

 private:
  Reservation(Files& files, const Files::Path& path, const Request& request, std::uint64_t device);
  Status Recheck(std::uint64_t next_bytes);

  Files& files_;
  const Files::Path directory_;
  const std::uint64_t device_;
  Request remaining_;
  std::uint64_t allowance_ = 0;  // bytes until the next check
};

}  // namespace warden::disk
