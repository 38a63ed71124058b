#include "tests/long/simulation/rules.h"

#include <algorithm>
#include <map>
#include <vector>

#include "tests/long/retention/oracle.h"

namespace warden::simulation {
namespace {

// The simulation gives each incident its own alert name.
Ids FindIncidentEnds(const StoredBackups& backups, int incidents_max, WallTime now) {
  std::map<std::string, std::vector<const backup::Manifest*>> incidents;
  std::optional<WallTime> newest;
  for (auto each = backups.rbegin(); each != backups.rend(); ++each) {
    const backup::Manifest& manifest = each->second.manifest;
    if (manifest.created > now || !each->second.restores) continue;
    if (!newest) newest = manifest.created;
    const std::string& alert = manifest.trigger.alertname;
    if (alert.empty() || *newest - manifest.created > std::chrono::days(30)) continue;
    if (incidents.contains(alert) || std::ssize(incidents) < incidents_max) {
      incidents[alert].push_back(&manifest);
    }
  }
  Ids ids;
  for (const auto& [alert, manifests] : incidents) {
    for (const backup::Manifest* each : manifests) {
      if (each->job_id == manifests.front()->job_id || each->job_id == manifests.back()->job_id) {
        ids.insert(each->id);
      }
    }
  }
  return ids;
}

}  // namespace

Bytes FloorOf(const config::DiskConfig& config, Bytes database_bytes) {
  const Bytes etcd_reserve = database_bytes + 320'000'000;
  if (!config.min_free) return std::min(etcd_reserve, kCapacity / 10);
  return std::max({config.min_free->etcd_reserve ? etcd_reserve : 0,
                   kCapacity * config.min_free->percent / 100,
                   static_cast<Bytes>(config.min_free->bytes)});
}

Ids FindRetained(const StoredBackups& backups, const config::RetentionConfig& retention,
                 WallTime now) {
  Ids ids = FindIncidentEnds(backups, retention.keep_incidents, now);
  retention::History history{.backups = {}, .retention = retention, .now = now};
  history.retention.keep_incidents = 0;
  for (const auto& [id, stored] : backups) {
    const backup::Manifest& manifest = stored.manifest;
    const bool is_of_alert = !manifest.trigger.alertname.empty();
    if (stored.IsHeldBy("", now) || manifest.created > now) {
      ids.insert(id);
    } else if (!is_of_alert || retention.keep_incidents == 0) {
      history.backups.push_back({.id = id,
                                 .backup_class = manifest.backup_class,
                                 .created = manifest.created,
                                 .cluster_id = manifest.cluster_id,
                                 .verified = true,
                                 .requested = is_of_alert});
    }
  }
  for (const auto& [id, reasons] : retention::ReasonsToKeep(history)) {
    if (!reasons.empty()) ids.insert(id);
  }
  return ids;
}

Ids FindExemptFromSpace(const StoredBackups& backups, const config::RetentionConfig& retention,
                        WallTime now) {
  Ids ids;
  // While the state before a mass deletion is waiting for room, only the archive has it.
  const bool is_archive_needed = std::ranges::any_of(backups, [&](const auto& each) {
    return each.second.IsHeldBy("archive, before", now + std::chrono::days(5));
  });
  std::map<bool, int> newer;  // after a clock step, the future and the past each have a newest
  const backup::Manifest* next = nullptr;
  for (auto each = backups.rbegin(); each != backups.rend(); ++each) {
    const auto& [id, stored] = *each;
    for (const char* by : {"manual", "assemble", "mass deletion", "archive, before"}) {
      if (stored.IsHeldBy(by, now)) ids.insert(id);
    }
    if (is_archive_needed && stored.IsHeldBy("archive", now)) ids.insert(id);
    const backup::Manifest& manifest = stored.manifest;
    if (manifest.is_assembled()) continue;
    if (newer[manifest.IsFromFuture(now)]++ < retention.keep_verified_min) ids.insert(id);
    if (next != nullptr &&
        (next->cluster_id != manifest.cluster_id || next->revision < manifest.revision)) {
      ids.insert(id);
    }
    next = &manifest;
  }
  return ids;
}

}  // namespace warden::simulation
