// Hashes a snapshot on a second thread while it is being downloaded.
#pragma once

#include <cstdint>
#include <future>
#include <string>
#include <string_view>

#include "exporter/snapshot/stream_check.h"

namespace warden::offsite {

class BackgroundCheck {
 public:
  // `size_bytes` includes the SHA-256 trailer.
  explicit BackgroundCheck(std::uint64_t size_bytes);

  void Add(std::string_view bytes);
  // Fails if the size or the trailer is wrong.
  Result<snapshot::StreamSummary> Finish();

 private:
  void Flush();
  void Hash(std::string_view bytes);

  std::string filling_;
  // The running task has exclusive access to the next four fields.
  std::string hashing_;
  std::uint64_t database_left_;
  snapshot::StreamCheck check_;
  Status failure_;
  std::future<void> task_;  // last, because its destructor waits for the task
};

}  // namespace warden::offsite
