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
    if (manifest.created > now || each->second.is_quarantined()) continue;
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
    if (stored.IsPinnedBy("", now) || manifest.created > now) {
      ids.insert(id);
    } else if (!is_of_alert || retention.keep_incidents == 0 || stored.is_quarantined()) {
      history.backups.push_back({.id = id,
                                 .backup_class = manifest.backup_class,
                                 .created = manifest.created,
                                 .cluster_id = manifest.cluster_id,
                                 .verified = !stored.is_quarantined(),
                                 .quarantined = stored.is_quarantined(),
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
  std::map<bool, int> newer;  // after a clock step, the future and the past each have a newest
  const backup::Manifest* next = nullptr;
  const backup::Manifest* next_good = nullptr;  // the host may or may not know that one is damaged
  for (auto each = backups.rbegin(); each != backups.rend(); ++each) {
    const auto& [id, stored] = *each;
    for (const char* by : {"manual", "assemble", "mass deletion", "archive, before", "restore plan",
                           "backup adopt", "corruption"}) {
      if (stored.IsPinnedBy(by, now)) ids.insert(id);
    }
    const backup::Manifest& manifest = stored.manifest;
    if (stored.is_quarantined()) continue;
    for (const backup::Manifest* later : {next, next_good}) {
      if (later == nullptr || later->cluster_id != manifest.cluster_id ||
          later->revision < manifest.revision) {
        ids.insert(id);
      }
    }
    if (manifest.is_assembled()) continue;
    if (newer[manifest.IsFromFuture(now)]++ < retention.keep_verified_min) ids.insert(id);
    next = &manifest;
    if (stored.is_good()) next_good = &manifest;
  }
  return ids;
}

Ids FindAroundSpreadAges(const StoredBackups& backups, const Ids& retained, WallTime now) {
  Ids ids;
  for (const bool with_alerts : {false, true}) {
    std::map<WallTime, std::string> by_date;
    for (const std::string& id : retained) {
      const StoredBackup& stored = backups.at(id);
      const backup::Manifest& manifest = stored.manifest;
      if (!stored.is_good() || stored.local_bytes == 0 || manifest.is_assembled()) continue;
      if (stored.IsPinnedBy("archive", now)) {
        ids.insert(id);  // it counts only if it outlasts its pin
      } else if (with_alerts || manifest.trigger.alertname.empty()) {
        by_date[manifest.created] = id;
      }
    }
    for (const std::chrono::days age : kSpreadAges) {
      const auto younger = by_date.upper_bound(now - age);
      if (younger != by_date.end()) ids.insert(younger->second);
      if (younger != by_date.begin()) ids.insert(std::prev(younger)->second);
    }
  }
  return ids;
}

}  // namespace warden::simulation
