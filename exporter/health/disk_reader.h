// Reads the facts of one backup directory in the background, so that a slow or hung disk cannot
// keep a scrape beyond its time limit.
#pragma once

#include <cstdint>
#include <functional>

#include "exporter/base/background.h"
#include "exporter/health/facts.h"

namespace warden::health {

// Thread-safe. One reading runs at a time, and serves all requests that came before its begin.
class DiskReader {
 public:
  explicit DiskReader(std::function<DiskFacts()> read);

  // Returns the number of the reading that will serve the request.
  std::uint64_t Request() WARDEN_EXCLUDES(mutex_);
  // Returns unknown facts if the reading has not ended at this time of the machine's clock.
  DiskFacts Await(std::uint64_t reading, SteadyTime until) WARDEN_EXCLUDES(mutex_);
  // The backups of the last reading; may be null.
  backup::SummaryPtr LastBackups() WARDEN_EXCLUDES(mutex_);

 private:
  Nanoseconds Read() WARDEN_EXCLUDES(mutex_);

  const std::function<DiskFacts()> read_;
  Mutex mutex_;
  CondVar ended_;
  std::uint64_t requested_ WARDEN_GUARDED_BY(mutex_) = 0;
  std::uint64_t begun_ WARDEN_GUARDED_BY(mutex_) = 0;
  std::uint64_t finished_ WARDEN_GUARDED_BY(mutex_) = 0;
  DiskFacts facts_ WARDEN_GUARDED_BY(mutex_);
  Background work_;
};

}  // namespace warden::health
