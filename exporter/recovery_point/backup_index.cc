#include "exporter/recovery_point/backup_index.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "exporter/archive/bases.h"
#include "exporter/backup/id_part.h"
#include "exporter/backup/lineage.h"
#include "exporter/backup/local_forms.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/text.h"
#include "exporter/metrics/instruments.h"
#include "exporter/offsite/sharing.h"
#include "exporter/offsite/store.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::recovery_point {
namespace {

// The daemon lists a shared destination every five minutes.
constexpr std::chrono::minutes kIndexAgeMax{10};

Result<offsite::Round> ReadSharedDestination(const config::ClusterConfig& cluster,
                                             const config::DestinationConfig& destination,
                                             const offsite::CopyContext& context) {
  const Env& env = context.env;
  WARDEN_ASSIGN_OR_RETURN(offsite::Round round,
                          offsite::Round::Begin(offsite::CopySourceOf(cluster), destination,
                                                context, env.After(3 * kReportAnswerTime)));
  const std::optional<WallTime>& listed = round.ledger.inspected;
  const auto has_daemon = env.files.IsLocked(round.directory() / backup::kLockName)
                              .IgnoreError("the destination is then asked");
  if (has_daemon == true && listed && std::chrono::abs(round.now() - *listed) < kIndexAgeMax) {
    return round;
  }
  Status asked = LookInTime(round.destination, kReportAnswerTime, env);
  if (asked.ok()) asked = round.List({});
  if (!asked.ok()) {
    env.progress.Note(fmt::format("warning: destination {} may have a newer backup: {}",
                                  destination.name, ToSingleLine(asked.message())));
  }
  return round;
}

}  // namespace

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
    const Result<offsite::Claims> claims = store.ReadClaims();
    for (const backup::Brief& brief : (*index)->backups) {
      if (ledger.lost.contains(brief.id)) continue;
      AddCopy(ledger.WithMarks(brief), destination, claims.ok() && claims->Has(brief.id));
    }
  }
  SortCopies();
}

void BackupIndex::AddCopy(backup::Brief copy, const config::DestinationConfig& destination,
                          bool is_own) {
  const bool is_offsite_only =
      !local_ids_.contains(copy.id) && copy.verified() &&
      (local_.empty() || lineage_.AreRelated(local_.front().cluster_id, copy.cluster_id));
  copies_.push_back({.backup = std::move(copy),
                     .destination = &destination,
                     .is_same_history = is_own,
                     .is_offsite_only = is_offsite_only});
}

void BackupIndex::SortCopies() {
  std::ranges::stable_sort(copies_, std::greater(),
                           [](const Copy& copy) { return copy.backup.created; });
}

void BackupIndex::AddReplicas(const config::ClusterConfig& cluster, const Env& env) {
  metrics::Instruments instruments;
  for (const config::DestinationConfig& destination : config_.destinations) {
    const offsite::DestinationStore store(files_, config_.directory, destination.name);
    if (store.ReadLedger().other_hosts.empty()) continue;
    const auto round = ReadSharedDestination(cluster, destination, {env, instruments})
                           .IgnoreError("the other hosts' copies then count as foreign");
    if (!round) continue;
    for (const auto& [id, manifest] : round->uncached) {
      backup::Manifest copy = manifest;
      round->destination.records().ApplyMarks(copy);
      AddCopy(backup::Brief::Of(copy), destination, false);
      copies_.back().uncached = std::move(copy);
    }
    const offsite::Sharing sharing(*round);
    for (Copy& copy : copies_) {
      if (copy.destination == &destination && sharing.IsFromReplica(copy.backup.id)) {
        copy.is_same_history = true;
      }
    }
  }
  SortCopies();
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

const backup::Brief* BackupIndex::FindLatestOffsite(WallTime now) const {
  const backup::Brief* local = backup::FindLatest(local_, now);
  for (const Copy& copy : copies_) {
    const backup::Brief& backup = copy.backup;
    if (local != nullptr && backup.created <= local->created) break;
    if (!copy.is_offsite_only || backup.IsFromFuture(now)) continue;
    if (local == nullptr) return &backup;
    // A clone uploads with the same cluster ID and key, so a foreign copy never replaces the local
    // backups unasked. Nor does the copy of a damaged backup, because fetching it overwrites files.
    const bool is_damaged_locally =
        Exists(files_, config_.directory / backup::ManifestName(backup.id))
            .IgnoreError("an unreadable manifest is damaged")
            .value_or(true) &&
        !backup::IsOffloaded(files_, config_.directory, backup.id);
    if (!copy.is_same_history || is_damaged_locally || backup.is_assembled) continue;
    return &backup;
  }
  return nullptr;
}

const backup::Brief* BackupIndex::FindNewerForeign(WallTime now) const {
  const backup::Brief* local = backup::FindLatest(local_, now);
  for (const Copy& copy : copies_) {
    const backup::Brief& backup = copy.backup;
    if (local == nullptr || backup.created <= local->created) break;
    const bool is_candidate =
        copy.is_offsite_only && !backup.IsFromFuture(now) && !backup.is_assembled;
    if (is_candidate) return copy.is_same_history ? nullptr : &backup;
  }
  return nullptr;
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
  const backup::Brief* latest = name == kLatest ? FindLatestOffsite(env.clock.Now()) : nullptr;
  const std::string wanted = latest == nullptr ? name : latest->id;
  Result<backup::Manifest> local = FindBackupAndWarn(config_.directory, wanted, env);
  if (local.status().code() != Code::kNotFound) return local;

  std::set<std::string> ids;
  for (const Copy& copy : copies_) ids.insert(copy.backup.id);
  WARDEN_ASSIGN_OR_RETURN(const std::string id,
                          backup::CompleteId(wanted, {ids.begin(), ids.end()}));
  for (const Copy& copy : copies_) {
    if (copy.backup.id != id) continue;
    const offsite::DestinationStore store(files_, config_.directory, copy.destination->name);
    WARDEN_ASSIGN_OR_RETURN(backup::Manifest whole,
                            copy.uncached ? *copy.uncached : store.Find(id));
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
