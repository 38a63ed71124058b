#include "exporter/recovery_point/backup_index.h"

#include <algorithm>
#include <utility>

#include "exporter/archive/bases.h"
#include "exporter/backup/id_part.h"
#include "exporter/backup/lineage.h"
#include "exporter/backup/local_forms.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/offsite/store.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/timelines.h"

namespace warden::recovery_point {

BackupIndex::BackupIndex(const config::BackupConfig& config, Files& files)
    : config_(config),
      files_(files),
      lineage_(backup::Lineage::Load(files, config.directory)
                   .IgnoreError("a restored cluster then counts as foreign")
                   .value_or(backup::Lineage())) {
  const auto cache = backup::SummaryCache::Of(files, config.directory);
  if (const auto summary = cache->Read(backup::Freshness::kNames); summary.ok()) {
    local_ = (*summary)->Select(CountsAsLocal);
  }
  for (const backup::Brief& each : local_) local_ids_.insert(each.id);

  for (const config::DestinationConfig& destination : config.destinations) {
    const offsite::DestinationStore store(files, config.directory, destination.name);
    const auto index = store.summary().Read(backup::Freshness::kNames);
    if (!index.ok()) continue;
    const offsite::Ledger ledger = store.ReadLedger();
    if (!ledger.other_hosts.empty()) shared_.insert(destination.name);
    const Result<offsite::Claims> claims = store.ReadClaims();
    for (const backup::Brief& brief : (*index)->backups) {
      if (ledger.lost.contains(brief.id)) continue;
      AddCopy(ledger.WithMarks(brief), destination, claims.ok() && claims->Has(brief.id));
    }
  }
  std::ranges::stable_sort(copies_, std::greater(),
                           [](const Copy& copy) { return copy.backup.created; });
}

void BackupIndex::AddCopy(backup::Brief copy, const config::DestinationConfig& destination,
                          bool is_own) {
  const bool is_offsite_only =
      !local_ids_.contains(copy.id) && copy.verified() &&
      (local_.empty() || lineage_.AreRelated(local_.front().cluster_id, copy.cluster_id));
  copies_.push_back({.backup = std::move(copy),
                     .destination = &destination,
                     .is_own = is_own,
                     .is_offsite_only = is_offsite_only});
}

bool BackupIndex::HasNewsAt(const config::DestinationConfig& destination) const {
  if (local_.empty() || shared_.contains(destination.name)) return true;
  return std::ranges::any_of(copies_, [&](const Copy& copy) {
    if (copy.destination != &destination || !copy.is_offsite_only) return false;
    // Another host's copy can belong to a rival timeline even if it is older.
    const Seconds age_max = copy.is_own ? Seconds(0) : kOriginalAgeMax;
    return copy.backup.created + age_max > local_.front().created;
  });
}

std::vector<backup::Brief> BackupIndex::ListOffsiteOnly() const {
  std::vector<backup::Brief> backups;
  std::set<std::string> seen;
  for (const Copy& copy : copies_) {
    if (copy.is_offsite_only && seen.insert(copy.backup.id).second) {
      backups.push_back(copy.backup);
    }
  }
  return backups;
}

std::vector<archive::KnownState> BackupIndex::ListOffsiteStates(
    const std::set<std::string>& except) const {
  std::vector<archive::KnownState> states;
  for (const Copy& copy : copies_) {
    const backup::Brief& backup = copy.backup;
    if (!copy.is_offsite_only || except.contains(copy.destination->name)) continue;
    if (!archive::IsOriginalBackup(backup)) continue;
    states.push_back({.revision = *backup.revision, .time = backup.created, .copy = backup.id});
  }
  return states;
}

Destinations BackupIndex::DestinationsFor(const std::string& name) const {
  Destinations ordered;
  const auto add = [&](const config::DestinationConfig* destination) {
    if (std::ranges::count(ordered, destination) == 0) ordered.push_back(destination);
  };
  for (const Copy& copy : copies_) {
    const std::string& id = copy.backup.id;
    if (name == kLatest ? copy.backup.verified() : *backup::CompleteId(name, {id}) == id) {
      add(copy.destination);
    }
  }
  for (const config::DestinationConfig& destination : config_.destinations) add(&destination);
  return ordered;
}

const backup::Brief* BackupIndex::FindNearestLocal(const std::string& id) const {
  const backup::Brief* nearest = nullptr;
  for (const backup::Brief& backup : local_) {
    if (!archive::CanBeBase(backup)) continue;
    nearest = &backup;
    if (backup.id < id) break;
  }
  return nearest;
}

Result<backup::Manifest> BackupIndex::Find(const std::string& name, const Env& env) const {
  Result<backup::Manifest> local = FindBackupAndWarn(config_.directory, name, env);
  if (local.status().code() != Code::kNotFound) return local;

  const std::vector<backup::Brief> offsite = ListOffsiteOnly();
  const backup::Brief* selected = SelectBackup(offsite, name, env.clock.Now());
  const std::string& wanted = selected == nullptr ? name : selected->id;
  std::set<std::string> ids;
  for (const Copy& copy : copies_) ids.insert(copy.backup.id);
  WARDEN_ASSIGN_OR_RETURN(const std::string id,
                          backup::CompleteId(wanted, {ids.begin(), ids.end()}));
  for (const Copy& copy : copies_) {
    if (copy.backup.id != id) continue;
    const offsite::DestinationStore store(files_, config_.directory, copy.destination->name);
    WARDEN_ASSIGN_OR_RETURN(backup::Manifest whole, store.Find(id));
    // The manifest of a copy never changes, so the index has today's pins and quarantine.
    whole.holds = copy.backup.holds;
    whole.quarantined = copy.backup.quarantined;
    whole.quarantine_cause = copy.backup.quarantine_cause;
    whole.local.form = backup::LocalForm::kOffloaded;
    return whole;
  }
  return local;
}

}  // namespace warden::recovery_point
