#include "exporter/backup/prune.h"

#include <algorithm>

#include "exporter/backup/changes.h"
#include "exporter/backup/summary_cache.h"

namespace warden::backup {

Candidate ToCandidate(const Brief& backup, WallTime now) {
  return {.id = backup.id,
          .backup_class = backup.backup_class,
          .created = backup.created,
          .revision = backup.revision.value_or(0),
          .cluster_id = backup.cluster_id,
          .size_bytes = backup.size_bytes,
          .verified = backup.verified(),
          .quarantined = !backup.quarantined.empty(),
          .pinned = backup.pinned(now),
          .requested = backup.came_over_http};
}

Result<std::vector<RetentionDecision>> PlanPruning(Files& files, const Files::Path& directory,
                                                   const Summary& summary,
                                                   const config::RetentionConfig& retention,
                                                   WallTime now) {
  std::vector<Candidate> candidates;
  candidates.reserve(summary.backups.size());
  for (const Brief& backup : summary.backups) {
    Candidate& candidate = candidates.emplace_back(ToCandidate(backup, now));
    if (retention.keep_incidents == 0 || !backup.came_over_http) continue;
    WARDEN_ASSIGN_OR_RETURN(const Manifest manifest, ReadManifest(files, directory, backup.id));
    const Trigger& trigger = manifest.trigger;
    if (trigger.kind != TriggerKind::kWebhook) continue;
    // A backup from before the setting is an incident of its own.
    candidate.incident = trigger.incident.empty() ? manifest.job_id : trigger.incident;
    candidate.alert = trigger.alertname;
    candidate.job = manifest.job_id;
  }
  return DecideRetention(std::move(candidates), retention, now);
}

Result<Deletion> Prune(Files& files, const Files::Path& directory,
                       const config::RetentionConfig& retention, WallTime now) {
  WARDEN_ASSIGN_OR_RETURN(const SummaryPtr summary,
                          SummaryCache::Of(files, directory)->Read(Freshness::kFiles));
  WARDEN_ASSIGN_OR_RETURN(const std::vector<RetentionDecision> decisions,
                          PlanPruning(files, directory, *summary, retention, now));
  std::vector<std::string> doomed;
  for (const RetentionDecision& decision : decisions) {
    if (!decision.keep) doomed.push_back(decision.id);
  }
  std::ranges::reverse(doomed);
  return DeleteBackups(files, directory, doomed,
                       [&](const Manifest& manifest) { return !manifest.pinned(now); });
}

}  // namespace warden::backup
