// The part of Engine that runs jobs with the free-space action.
#include "exporter/backup/engine.h"
#include "exporter/base/text.h"

namespace warden::backup {

bool Engine::SkipIdle(Job& job, const Settings& settings, const std::stop_token& stop) {
  const bool is_scheduled = job.order.action == config::RuleAction::kFreeSpace &&
                            job.trigger.kind == TriggerKind::kSchedule;
  if (!is_scheduled || !settings.space) return false;
  const std::string why = settings.space->WhyIdle(stop);
  if (why.empty()) return false;
  job.state = JobState::kSkipped;
  job.finished = context_.env.clock.Now();
  job.error = why;
  context_.env.log.Log(LogLevel::kInfo, "no space to free",
                       {{"etcd_cluster", cluster_name_}, {"job", job.id}, {"reason", why}});
  return true;
}

void Engine::FreeSpace(Job& job, const Settings& settings,
                       const std::function<void(const Job&)>& waits, const std::stop_token& stop) {
  job.state = JobState::kRunning;
  job.finished.reset();
  waits(job);
  const auto report_progress = [&](const std::string& line) {
    Note(job, line, LogLevel::kInfo);
    waits(job);
  };
  std::uint64_t freed_bytes = 0;
  Status freed(Code::kFailedPrecondition, "the cluster's configuration has no `space` section");
  if (settings.space) {
    const std::string& backup = job.backup_ids.front();
    freed = settings.space->Free({.snapshot = catalogue_.directory() / SnapshotName(backup),
                                  .may_delete_history = job.trigger.kind != TriggerKind::kSchedule,
                                  .say = report_progress,
                                  .stop = stop},
                                 freed_bytes);
  }
  // After a shutdown, the next start runs the job again from the beginning.
  if (!freed.ok() && stop.stop_requested()) return;
  job.finished = context_.env.clock.Now();
  job.freed_bytes = freed_bytes;
  job.state = freed.ok() ? JobState::kSucceeded : JobState::kFailed;
  if (freed.ok()) {
    context_.env.log.Log(
        LogLevel::kInfo, "space freed",
        {{"etcd_cluster", cluster_name_}, {"job", job.id}, {"bytes", freed_bytes}});
    return;
  }
  job.stage = kSpaceStage;
  job.error = ToSingleLine("free space of cluster " + cluster_name_ + ": " + freed.message(), 2048);
  context_.env.log.Log(LogLevel::kError, "cannot free space",
                       {{"etcd_cluster", cluster_name_}, {"job", job.id}, {"error", job.error}});
}

}  // namespace warden::backup
