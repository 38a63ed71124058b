#include "exporter/recovery_point/catalog.h"

#include <algorithm>
#include <utility>

#include "exporter/archive/bases.h"
#include "exporter/backup/id_part.h"
#include "exporter/backup/lineage.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/offsite/store.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::recovery_point {

Catalog::Catalog(const config::BackupConfig& config, Files& files)
    : config_(config), files_(files) {
  if (auto listing = backup::ListAbridged(files, config.directory); listing.ok()) {
    local_ = std::move(listing->backups);
  }
  std::set<std::string> listed;
  for (const backup::Manifest& each : local_) listed.insert(each.id);
  const backup::Lineage lineage = backup::Lineage::Load(files, config.directory)
                                      .IgnoreError("a restored cluster then counts as foreign")
                                      .value_or(backup::Lineage());

  for (const config::DestinationConfig& destination : config.destinations) {
    const offsite::DestinationStore store(files, config.directory, destination.name);
    const auto index = store.summary().Read(backup::Freshness::kNames);
    if (!index.ok()) continue;
    const offsite::Ledger ledger = store.ReadLedger();
    const Result<offsite::Claims> claims = store.ReadClaims();
    for (const backup::Brief& brief : (*index)->backups) {
      if (ledger.lost.contains(brief.id)) continue;
      backup::Manifest copy = ledger.WithMarks(brief).Expand();
      const bool is_offsite_only =
          !listed.contains(copy.id) && copy.verified() &&
          (local_.empty() || lineage.AreRelated(local_.front().cluster_id, copy.cluster_id));
      copies_.push_back({.manifest = std::move(copy),
                         .destination = &destination,
                         .is_own = claims.ok() && claims->Has(brief.id),
                         .is_offsite_only = is_offsite_only});
    }
  }
  std::ranges::stable_sort(copies_, std::greater(),
                           [](const Copy& copy) { return copy.manifest.created; });
}

std::vector<backup::Manifest> Catalog::ListOffsiteOnly() const {
  std::vector<backup::Manifest> backups;
  std::set<std::string> seen;
  for (const Copy& copy : copies_) {
    if (copy.is_offsite_only && seen.insert(copy.manifest.id).second) {
      backups.push_back(copy.manifest);
    }
  }
  return backups;
}

std::vector<archive::KnownState> Catalog::ListOffsiteStates(
    const std::set<std::string>& except) const {
  std::vector<archive::KnownState> states;
  for (const Copy& copy : copies_) {
    const backup::Manifest& backup = copy.manifest;
    if (!copy.is_offsite_only || except.contains(copy.destination->name)) continue;
    if (!archive::IsOriginalBackup(backup)) continue;
    states.push_back({.revision = *backup.revision, .time = backup.created, .copy = backup.id});
  }
  return states;
}

Destinations Catalog::DestinationsFor(const std::string& name) const {
  Destinations ordered;
  const auto add = [&](const config::DestinationConfig* destination) {
    if (std::ranges::count(ordered, destination) == 0) ordered.push_back(destination);
  };
  for (const Copy& copy : copies_) {
    const std::string& id = copy.manifest.id;
    if (name == kLatest ? copy.manifest.verified() : *backup::CompleteId(name, {id}) == id) {
      add(copy.destination);
    }
  }
  for (const config::DestinationConfig& destination : config_.destinations) add(&destination);
  return ordered;
}

const backup::Manifest* Catalog::FindLatestOffsite(WallTime now) const {
  const backup::Manifest* local = backup::FindLatest(local_, now);
  for (const Copy& copy : copies_) {
    const backup::Manifest& backup = copy.manifest;
    if (local != nullptr && backup.created <= local->created) break;
    if (!copy.is_offsite_only || backup.IsFromFuture(now)) continue;
    if (local == nullptr) return &backup;
    // A clone uploads with the same cluster ID and key, so a foreign copy never replaces the local
    // backups unasked. Nor does the copy of a damaged backup, because fetching it overwrites files.
    const bool is_damaged_here = Exists(files_, config_.directory / backup::ManifestName(backup.id))
                                     .IgnoreError("an unreadable manifest is damaged")
                                     .value_or(true);
    if (!copy.is_own || is_damaged_here || backup.is_assembled()) continue;
    return &backup;
  }
  return nullptr;
}

const backup::Manifest* Catalog::FindNearestLocal(const std::string& id) const {
  const backup::Manifest* nearest = nullptr;
  for (const backup::Manifest& backup : local_) {
    if (!archive::CanBeBase(backup)) continue;
    nearest = &backup;
    if (backup.id < id) break;
  }
  return nearest;
}

Result<backup::Manifest> Catalog::Find(const std::string& name, const Env& env) const {
  const backup::Manifest* latest = name == kLatest ? FindLatestOffsite(env.clock.Now()) : nullptr;
  const std::string wanted = latest == nullptr ? name : latest->id;
  Result<backup::Manifest> local = FindBackupAndWarn(config_.directory, wanted, env);
  if (local.status().code() != Code::kNotFound) return local;

  std::set<std::string> ids;
  for (const Copy& copy : copies_) ids.insert(copy.manifest.id);
  WARDEN_ASSIGN_OR_RETURN(const std::string id,
                          backup::CompleteId(wanted, {ids.begin(), ids.end()}));
  for (const Copy& copy : copies_) {
    if (copy.manifest.id != id) continue;
    const offsite::DestinationStore store(files_, config_.directory, copy.destination->name);
    WARDEN_ASSIGN_OR_RETURN(backup::Manifest whole, store.Find(id));
    // The manifest of a copy never changes, so the index has today's pins and quarantine.
    whole.holds = copy.manifest.holds;
    whole.quarantined = copy.manifest.quarantined;
    whole.quarantine_cause = copy.manifest.quarantine_cause;
    whole.local.form = backup::LocalForm::kOffloaded;
    return whole;
  }
  return local;
}

}  // namespace warden::recovery_point
