#include "exporter/doctor/disk_budget.h"

#include <fmt/core.h>

#include "exporter/backup/projection.h"
#include "exporter/base/text.h"

namespace warden::doctor {

Finding CheckRoomForBackup(const config::BackupConfig& config, const DiskUse& use) {
  const disk::Budget budget{config.disk.min_free, use.database_bytes};
  Finding check{.subject = "room for backups",
                .found = fmt::format("{} free, and {} must stay free; database size is {}",
                                     FormatBytes(use.space.free_bytes),
                                     FormatBytes(disk::Floor(budget, use.space)),
                                     FormatBytes(use.database_bytes))};
  const disk::Level level = disk::Assess(budget, use.space);
  if (level == disk::Level::kOk) return check;
  if (level == disk::Level::kFull) {
    const std::uint64_t missing = disk::Shortfall({disk::Purpose::kOptional, 0, budget}, use.space);
    check.found = fmt::format("the next backup does not fit: {}; {} more are needed", check.found,
                              FormatBytes(missing));
  }
  // It is an error only if even a manual backup would not fit.
  const bool is_exhausted = disk::Shortfall({.bytes = use.database_bytes}, use.space) > 0;
  check.severity = is_exhausted ? Severity::kError : Severity::kWarning;
  check.advice = "free some space, keep the backups on another disk, or review `disk.min_free`";
  return check;
}

Finding CheckProjectedUse(const config::BackupConfig& config, const DiskUse& use) {
  constexpr std::uint64_t kEtcdDefaultQuota = std::uint64_t{2} << 30;
  const std::optional<double> measured =
      use.backups ? backup::MeasureCompression(*use.backups) : std::nullopt;
  const double compression = measured.value_or(backup::kAssumedCompression);
  const std::uint64_t quota = use.quota_bytes.value_or(kEtcdDefaultQuota);
  const auto today = backup::ProjectDiskUse(config, use.database_bytes, compression, use.now);
  const auto at_quota = backup::ProjectDiskUse(config, quota, compression, use.now);
  Finding check{.severity = Severity::kNote, .subject = kProjectionSubject};
  if (!today || !at_quota) {
    check.found = "unlimited, because no retention rule covers the backups";
    check.advice = "add a rule to `retention`";
    return check;
  }
  check.found =
      fmt::format("{}, or {} at {} quota of {}", FormatBytes(*today), FormatBytes(*at_quota),
                  use.quota_bytes ? "the" : "etcd's default", FormatBytes(quota));
  if (config.archive) check.found += ", plus the archive";
  if (config.disk.compress && !measured) {
    check.found += fmt::format(", if the data compresses {:.0f} times", compression);
  }

  disk::Space without_backups = use.space;
  without_backups.free_bytes += use.backups ? use.backups->stored_bytes : 0;
  const auto missing = [&](std::uint64_t bytes, std::uint64_t database_bytes) {
    const disk::Budget budget{config.disk.min_free, database_bytes};
    return disk::Shortfall({disk::Purpose::kSnapshot, bytes, budget}, without_backups);
  };
  if (const std::uint64_t bytes = missing(*today, use.database_bytes); bytes > 0) {
    const bool refuses = config.disk.when_full == config::WhenFull::kRefuse;
    check.severity = Severity::kWarning;
    check.advice = fmt::format("add {} or shorten retention; otherwise, {}", FormatBytes(bytes),
                               refuses ? "backups will stop" : "fewer backups stay on this disk");
  } else if (const std::uint64_t later = missing(*at_quota, quota); later > 0) {
    check.advice = fmt::format("add {} of disk space before the database reaches its quota",
                               FormatBytes(later));
  } else {
    check.severity = Severity::kOk;
  }
  return check;
}

Findings SuggestDiskSettings(const config::BackupConfig& config, const std::string& min_free) {
  if (config.disk != config::DiskConfig()) return {};
  return {
      {.severity = Severity::kNote,
       .subject = "disk budget",
       .found = "backups are not compressed, and stop when the disk is full",
       .advice = Remedy(
           "add `disk: {min_free: " + min_free +
               ", compress: true, when_full: thin}` to `backup`, and `keep_incidents: 5` to its "
               "`retention`. Both can delete old backups; see ",
           {"help", {"disk-space"}})}};
}

}  // namespace warden::doctor
