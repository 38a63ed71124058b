// Keeps the last incidents of a cluster in its backup directory, so that they survive a restart.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "exporter/base/background.h"
#include "exporter/base/files.h"
#include "exporter/base/log.h"
#include "exporter/collector/monitor.h"

namespace warden::health {

// Returns kNotFound if no incidents have been stored in this backup directory.
Result<std::vector<diagnosis::Incident>> LoadIncidents(Files& files, const Files::Path& directory);

// Thread-safe, except for Start(). `files` and `log` must outlive the object.
class IncidentStore {
 public:
  IncidentStore(std::shared_ptr<collector::Monitor> monitor, const Files::Path& directory,
                Files& files, Logger& log);

  // Loads the stored incidents into the monitor, unless it already has some, and starts the writer.
  void Start(const std::stop_token& stop);
  // Writes the file in the background if the incidents have changed.
  void Update();

 private:
  Nanoseconds Save();

  const std::shared_ptr<collector::Monitor> monitor_;
  const Files::Path file_;
  Files& files_;
  Logger& log_;
  std::atomic<std::uint64_t> saved_ = 0;  // IncidentLog::changes
  Background writer_;
};

}  // namespace warden::health
