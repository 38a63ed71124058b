#include "exporter/backup/projection.h"

#include <algorithm>
#include <set>

#include "exporter/backup/schedule.h"

namespace warden::backup {
namespace {

// The archive pins one base for each quarter of its window, and one before the window.
constexpr std::uint64_t kArchiveBases = 5;

const config::RetentionRule* FindRuleOfClass(const config::RetentionConfig& retention,
                                             const std::string& backup_class) {
  const config::RetentionRule* general = nullptr;
  for (const config::RetentionRule& rule : retention.rules) {
    if (rule.backup_class == backup_class) return &rule;
    if (rule.backup_class.empty()) general = &rule;
  }
  return general;
}

std::uint64_t CountRunsWithin(Seconds window, const config::BackupConfig& config,
                              const std::string& backup_class, WallTime now) {
  std::uint64_t runs = 0;
  for (const config::ScheduleConfig& schedule : config.schedules) {
    if (schedule.backup_class != backup_class) continue;
    if (const auto due = FindDue(schedule, "", {.last_tick = now - window}, now)) {
      runs += due->missed + 1;
    }
  }
  return runs;
}

std::uint64_t CountKeptBackups(const config::RetentionRule& rule, std::uint64_t runs_within,
                               std::uint64_t database_bytes) {
  std::uint64_t count =
      std::max(runs_within + 2, static_cast<std::uint64_t>(std::max(rule.keep_last, rule.hourly)));
  // The newest backup stands for the current day, week, month and year.
  for (const int periods : {rule.daily, rule.weekly, rule.monthly, rule.yearly}) {
    count += static_cast<std::uint64_t>(std::max(periods - 1, 0));
  }
  if (rule.max_bytes == 0) return count;
  const std::uint64_t fitting = rule.max_bytes / std::max<std::uint64_t>(database_bytes, 1);
  return rule.KeepsSome() ? std::min(count, fitting) : fitting;
}

}  // namespace

std::optional<double> MeasureCompression(const Summary& summary) {
  for (const Brief& backup : summary.backups) {
    if (backup.local.form != LocalForm::kCompressed || backup.local.compressed_bytes == 0) continue;
    return static_cast<double>(backup.size_bytes) /
           static_cast<double>(backup.local.compressed_bytes);
  }
  return std::nullopt;
}

std::optional<std::uint64_t> ProjectDiskUse(const config::BackupConfig& config,
                                            std::uint64_t database_bytes, double compression,
                                            WallTime now) {
  if (!config.retention) return std::nullopt;
  std::set<std::string> classes;
  for (const config::ScheduleConfig& each : config.schedules) classes.insert(each.backup_class);
  if (classes.empty()) classes.emplace(config::kManualClass);

  std::uint64_t count = 0;
  for (const std::string& backup_class : classes) {
    const config::RetentionRule* rule = FindRuleOfClass(*config.retention, backup_class);
    if (rule == nullptr) return std::nullopt;
    const std::uint64_t runs = CountRunsWithin(rule->keep_within, config, backup_class, now);
    count += CountKeptBackups(*rule, runs, database_bytes);
  }
  count = std::max(count, static_cast<std::uint64_t>(config.retention->keep_verified_min));
  if (config.archive) count += kArchiveBases;

  // The newest backup and the one in progress are plain files.
  const double older = static_cast<double>(count - 1) / (config.disk.compress ? compression : 1);
  return static_cast<std::uint64_t>((2 + older) * static_cast<double>(database_bytes));
}

}  // namespace warden::backup
