// The parts of the simulation that the checks of one host inspect.
#pragma once

#include "exporter/backup/loss_record.h"
#include "tests/long/simulation/host.h"
#include "tests/long/simulation/report.h"
#include "tests/long/simulation/rules.h"

namespace warden::simulation {

// A snapshot's trailer, or the small records that are written between a decision and its effect.
inline constexpr Bytes kRecordBytes = 1'024;

inline bool Contains(const Files::Path& path, std::string_view part) {
  return path.native().find(part) != std::string::npos;
}

inline bool IsSnapshotFile(const Files::Path& path) {
  return Contains(path, ".db") && !Contains(path, ".offsite");
}

inline bool IsScratchFile(const Files::Path& path) {
  return IsSnapshotFile(path) && (Contains(path, ".partial") || Contains(path, "/spool/"));
}

struct HostContext {
  Host& host;
  Inventory& inventory;
  const Cluster& cluster;
  const Bucket& bucket;
  const Clock& clock;
  Report& report;

  bool IsLossOnRecord() const {
    const auto record = backup::LoadLossRecord(host.disk(), host.directory());
    return !record.ok() || record->loss.has_value();
  }
  // The free space above the floor and its margin; negative below it.
  Bytes Room() const {
    const Bytes floor = FloorOf(host.config().disk, cluster.database_bytes());
    return host.disk().available() - floor - kMargin;
  }
  Bytes ScratchBytes() const {
    Bytes bytes = 0;
    host.disk().Walk(host.directory(), [&](const Files::Path& path, const Disk::File& file) {
      if (IsScratchFile(path)) bytes += file.size();
    });
    return bytes;
  }
  Bytes ArchiveBytes() const {
    Bytes bytes = 0;
    host.disk().Walk(
        host.directory() / "archive",
        [&](const Files::Path& /*path*/, const Disk::File& file) { bytes += file.size(); });
    return bytes;
  }
  // Changes only when the clock is set.
  Nanoseconds ClockOffset() const {
    return clock.Now().time_since_epoch() - clock.Steady().time_since_epoch();
  }
};

}  // namespace warden::simulation
