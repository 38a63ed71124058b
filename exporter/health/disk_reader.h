// Reads a backup directory in the background, so that a slow or hung disk cannot make a scrape miss
// its deadline.
#pragma once

#include <cstdint>
#include <functional>

#include "exporter/base/background.h"
#include "exporter/health/facts.h"

namespace warden::health {

// Thread-safe. One read runs at a time, and serves all requests made before it started.
class DiskReader {
 public:
  explicit DiskReader(std::function<DiskFacts()> read);

  // Schedules a read, and returns the number to pass to Await().
  std::uint64_t Request() WARDEN_EXCLUDES(mutex_);
  // Waits for that read. Returns DiskFacts::Unknown if the system clock reaches `until` first.
  DiskFacts Await(std::uint64_t read_number, SteadyTime until) WARDEN_EXCLUDES(mutex_);
  // Returns the backups from the last finished read without waiting. May be null.
  backup::SummaryPtr LastBackups() WARDEN_EXCLUDES(mutex_);

 private:
  Nanoseconds Read() WARDEN_EXCLUDES(mutex_);

  const std::function<DiskFacts()> read_;
  Mutex mutex_;
  CondVar read_finished_;
  std::uint64_t requested_ WARDEN_GUARDED_BY(mutex_) = 0;
  std::uint64_t started_ WARDEN_GUARDED_BY(mutex_) = 0;
  std::uint64_t finished_ WARDEN_GUARDED_BY(mutex_) = 0;
  DiskFacts facts_ WARDEN_GUARDED_BY(mutex_);
  Background work_;
};

}  // namespace warden::health
