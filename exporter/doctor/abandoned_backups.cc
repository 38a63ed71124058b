#include "exporter/doctor/abandoned_backups.h"

#include <fmt/core.h>

#include <memory>
#include <string>
#include <utility>

#include "exporter/backup/summary_cache.h"
#include "exporter/base/act_as_owner.h"
#include "exporter/base/alert_names.h"
#include "exporter/config/loader.h"
#include "exporter/doctor/installed_service.h"
#include "exporter/doctor/running_daemon.h"
#include "exporter/offsite/share.h"

namespace warden::doctor {
namespace {

health::Recoverability ReportStoppedBackups(std::string text, Remedy next_step, std::string alert) {
  auto recovery = health::Recoverability::Uniform({.text = "no configuration is in use"});
  recovery[health::CheckId::kBackupsRunning] = {.state = health::CheckState::kFailed,
                                                .text = std::move(text),
                                                .next_step = std::move(next_step),
                                                .alert = std::move(alert),
                                                .severity = Severity::kError};
  return recovery;
}

bool HoldsBackupsOf(Files& files, const Files::Path& directory, std::uint64_t cluster_id) {
  if (!offsite::PingShare(directory).ok()) return false;
  const Result<ActAsOwner> acting = ActAsOwner::Of(directory);
  if (!acting.ok()) return false;
  const auto backups = backup::SummaryCache::Of(files, directory)
                           ->Read(backup::Freshness::kRecent)
                           .IgnoreError("the backups then count as not checked");
  if (!backups) return false;
  const std::optional<backup::Manifest>& newest = (*backups)->newest_good;
  return newest && newest->cluster_id == cluster_id;
}

}  // namespace

std::optional<health::Recoverability> FindAbandonedBackups(
    Files& files, std::optional<std::uint64_t> cluster_id) {
  const Files::Path file = kInstalledConfig;
  const auto exists = Exists(files, file).IgnoreError("the choice of the target has reported it");
  if (!exists) return std::nullopt;
  if (!*exists) {
    const Result<InstalledService> service = ReadInstalledService(files);
    if (!service.ok() || !IsInstalledConfig(service->config_file)) return std::nullopt;
    return ReportStoppedBackups(
        fmt::format("the service cannot start, because {} is missing", file.string()),
        "put the file back, and restart the service", alerts::kWardenDown);
  }
  const auto config = config::Load(file).IgnoreError("the choice of the target has reported it");
  if (!config || !cluster_id) return std::nullopt;
  for (const config::ClusterConfig& each : (*config)->clusters) {
    if (!each.backup || !HoldsBackupsOf(files, each.backup->directory, *cluster_id)) continue;
    return ReportStoppedBackups(
        fmt::format("the backups of {} are of this etcd, but its endpoints in {} are not",
                    each.name, file.string()),
        "correct `endpoints` in that file, and reload the service", alerts::kBackupFailing);
  }
  return std::nullopt;
}

}  // namespace warden::doctor
