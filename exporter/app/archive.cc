#include "exporter/app/archive.h"

#include <string>

namespace warden::app {
namespace {

// Less than the time after which the archive repeats a request.
constexpr Seconds kSlowBaseBackup{15};

// Retention judges the backups that the archive needs like those of the first schedule.
std::string ClassOfBackups(const config::BackupConfig& backup) {
  return backup.schedules.empty() ? std::string(config::kManualClass)
                                  : backup.schedules.front().backup_class;
}

// A job that waits to retry does not count. Its pauses grow to minutes, and a request ends them.
bool IsBackupUnderWay(const backup::Worker& worker) {
  bool is_pending = false;
  for (const backup::Job& job : worker.History()) {
    if (job.ended()) continue;
    if (job.next_try) return false;
    is_pending = true;
  }
  return is_pending;
}

Status AskForBackup(backup::Worker& worker, const std::string& backup_class, WallTime now) {
  for (const backup::Job& job : worker.History()) {
    if (job.trigger.needed_by != backup::kArchiveNeed) continue;
    // A crash loop would otherwise queue another job at each start.
    if (job.state == backup::JobState::kQueued) return {};
    // A large database would otherwise be backed up twice. The running backup may predate the
    // need, so the archive has to ask again.
    if (job.state == backup::JobState::kRunning && now - job.created > kSlowBaseBackup) {
      return {Code::kAborted, "the previous backup is still running"};
    }
  }
  WARDEN_ASSIGN_OR_RETURN(const std::string job,
                          worker.Reserve({.trigger = {.needed_by = backup::kArchiveNeed},
                                          .order = {.backup_class = backup_class}}));
  return worker.Confirm(job);
}

}  // namespace

std::shared_ptr<archive::Archiver> MakeArchiver(const config::ClusterConfig& config,
                                                const std::shared_ptr<etcd::Cluster>& cluster,
                                                const std::shared_ptr<backup::Worker>& worker,
                                                health::DataWatch& data_watch, const Env& env) {
  if (!config.backup || !config.backup->archive) return nullptr;
  const std::string backup_class = ClassOfBackups(*config.backup);
  const auto on_other_history = [&data_watch](const archive::Recorded& last,
                                              const std::string& reason) {
    data_watch.NoteOtherHistory(
        {.cluster_id = last.cluster_id, .revision = last.received, .at = last.covered}, reason);
  };
  const auto has_backup_job = [worker] { return IsBackupUnderWay(*worker); };
  return std::make_shared<archive::Archiver>(
      config, cluster,
      [worker, backup_class, &clock = env.clock] {
        return AskForBackup(*worker, backup_class, clock.Now());
      },
      archive::ArchiverContext{
          .env = env, .on_other_history = on_other_history, .has_backup_job = has_backup_job});
}

}  // namespace warden::app
