#include "exporter/backup/worker.h"

#include <algorithm>
#include <utility>

#include "exporter/backup/events.h"
#include "exporter/base/text.h"
#include "exporter/config/space_config.h"

namespace warden::backup {
namespace {

// A warden whose etcd is gone takes its backup this much later.
constexpr Seconds kClaimTimeout{10};
// For so long another warden may be at it; then it hangs, for all that can be told from here.
constexpr std::chrono::minutes kHeldMax{15};
// For so long after its time, a scheduled job that frees space can still begin.
constexpr std::chrono::minutes kSpaceDelayMax{15};
// Between two log lines about a trouble that lasts.
constexpr std::chrono::minutes kComplaintPause{10};

// An interrupted job has made one of the newest backups, if it has made any.
Result<Listing> ListNewest(Files& files, const Files::Path& directory) {
  constexpr std::size_t kNewest = 30;
  WARDEN_ASSIGN_OR_RETURN(const std::vector<std::string> ids,
                          ListIds(files, directory, ManifestName(""), IsId));
  Listing listing;
  for (auto id = ids.rbegin(); id != ids.rend() && listing.backups.size() < kNewest; ++id) {
    auto backup = ReadBackup(files, directory, *id).IgnoreError("its job then runs again");
    if (backup) listing.backups.push_back(*std::move(backup));
  }
  return listing;
}

// What wardens share of a job: nullopt for what was asked of this one alone.
std::optional<std::string> WorkName(const std::string& cluster, const Job& job) {
  const Trigger& trigger = job.trigger;
  // A backup alone does not do the work of a job that frees space.
  const bool frees_space = job.order.action == config::RuleAction::kFreeSpace;
  switch (trigger.kind) {
    case TriggerKind::kSchedule:
      return cluster + "/schedule/" + trigger.schedule + "/" + trigger.tick;
    case TriggerKind::kWebhook:
      return cluster + (frees_space ? "/free-space/" : "/alert/") + trigger.fingerprint + "/" +
             trigger.starts_at;
    case TriggerKind::kManual:
      break;
  }
  return std::nullopt;
}

bool FreesSpace(const config::ScheduleConfig& schedule) {
  return schedule.name == config::kSpaceScheduleName;
}

// Whether a cron time has passed while nobody looked. The user has chosen a quiet time for the work
// on the members, and now may be a busy one.
bool IsTooLate(const config::ScheduleConfig& schedule, const DueRun& due, WallTime now) {
  return schedule.cron && now - due.tick > schedule.jitter + kSpaceDelayMax;
}

}  // namespace

Result<std::unique_ptr<Worker>> Worker::Open(std::string cluster_name, Files::Path directory,
                                             Settings settings, const WorkerContext& context) {
  Files& files = context.env.files;
  WARDEN_ASSIGN_OR_RETURN(Catalogue catalogue,
                          Catalogue::Open(files, std::move(directory), context.env.log));
  const Files::Path& path = catalogue.directory();
  WARDEN_ASSIGN_OR_RETURN(JobStore jobs, JobStore::Open(files, path / kJobsName));
  WARDEN_ASSIGN_OR_RETURN(JobStore requests, JobStore::Open(files, path / kRequestsName));
  WARDEN_ASSIGN_OR_RETURN(const Listing listing, ListNewest(files, path));
  std::unique_ptr<Worker> worker(new Worker(  // NOLINT: private
      std::move(cluster_name), std::move(catalogue), std::move(jobs), std::move(requests),
      std::move(settings), context));
  if (worker->summary_->Maintain()) worker->LogDamageOnce();
  WARDEN_RETURN_IF_ERROR(worker->queue_.Recover(listing));
  ScheduleStates schedules =
      LoadSchedules(files, worker->catalogue_.directory() / kSchedulesName, context.env.log);
  MergeSchedules(schedules, worker->queue_.History(), context.env.clock.Now());
  MutexLock lock(worker->mutex_);
  worker->schedules_ = std::move(schedules);
  return worker;
}

Worker::Worker(std::string cluster_name, Catalogue catalogue, JobStore jobs, JobStore requests,
               Settings settings, const WorkerContext& context)
    : cluster_name_(std::move(cluster_name)),
      context_(context),
      catalogue_(std::move(catalogue)),
      summary_(SummaryCache::Of(context_.env.files, catalogue_.directory())),
      queue_(cluster_name_, std::move(jobs), context_.env.clock, context_.env.log),
      requests_(std::move(requests)),
      engine_(
          cluster_name_, catalogue_, context_, [this] { return queue_.HasUrgent(); },
          [this] { return queue_.History(); }),
      settings_(std::move(settings)) {}

void Worker::Start(const std::stop_token& stop) {
  thread_.Start(stop, {.round = [this](const std::stop_token& own) { return RunNextJob(own); }});
  const auto mark_last = [this] {
    NoteMarked(marker_.MarkLast(context_.env.files, directory(), SeenRevision()));
  };
  intake_.Start(stop, {.round = [this](const std::stop_token& /*own*/) { return RunIntake(); },
                       .finish = mark_last});
}

void Worker::Use(Settings settings) {
  // The old ones are let go outside the lock: that ends calls in flight.
  {
    MutexLock lock(mutex_);
    std::swap(settings_, settings);
  }
  intake_.Wake();
}

Settings Worker::settings() const {
  MutexLock lock(mutex_);
  return settings_;
}

void Worker::Retire() {
  queue_.Close();
  Stop();
}

void Worker::Stop() {
  intake_.RequestStop();
  thread_.Stop();
  intake_.Stop();
}

Status Worker::Confirm(const std::string& job_id) {
  const std::optional<Job> job = queue_.Find(job_id);
  Status confirmed = queue_.Confirm(job_id);
  if (job && !confirmed.ok() && confirmed.code() != Code::kUnavailable) {
    CountAttempt(context_.instruments, cluster_name_, job->trigger.kind);
    CountFailure(context_.instruments, cluster_name_, snapshot::FailureStage::kWrite);
  }
  WakeForJob();
  return confirmed;
}

Nanoseconds Worker::RunNextJob(const std::stop_token& stop) {
  LogDamageOnce();
  std::optional<Job> job = queue_.Next(settings().config.scheduled_bandwidth_limit.has_value());
  if (job) {
    CarryOut(*job, stop);
    queue_.ForgetOldJobs();
    if (queue_.HasUrgent() || stop.stop_requested()) return {};
  }
  std::stop_source maintenance;
  const std::stop_callback forward(stop, [&] { maintenance.request_stop(); });
  {
    MutexLock lock(mutex_);
    maintenance_ = maintenance;
  }
  const Nanoseconds pause = engine_.Maintain(settings(), queue_.History(), maintenance.get_token());
  return job ? Nanoseconds(0) : pause;
}

// Compressing or reading back one large backup can take minutes, so an urgent job interrupts it.
void Worker::WakeForJob() {
  if (queue_.HasUrgent()) {
    MutexLock lock(mutex_);
    maintenance_.request_stop();
  }
  thread_.Wake();
}

void Worker::LogDamageOnce() {
  if (std::exchange(has_logged_damage_, true)) return;
  const auto summary = summary_->Read(Freshness::kNames);
  if (!summary.ok()) return;  // each scrape reports it
  for (const Stranger& stranger : (*summary)->strangers) {
    if (!stranger.damaged) continue;
    context_.env.log.Log(
        LogLevel::kError, "a local backup is damaged",
        {{"file", (directory() / stranger.name).string()}, {"reason", stranger.reason}});
  }
}

std::optional<RevisionMark> Worker::SeenRevision() const {
  const Settings now = settings();
  return now.highest_revision ? now.highest_revision() : std::nullopt;
}

void Worker::NoteMarked(const Status& marked) {
  if (!marked.ok()) Complain("cannot store the highest revision that was seen", marked);
}

Nanoseconds Worker::RunIntake() {
  CollectRequests();
  QueueDueRuns();
  // Beside the jobs, so that one that takes long keeps nobody waiting for it.
  NoteMarked(
      marker_.Mark(context_.env.files, directory(), SeenRevision(), context_.env.clock.Steady()));
  return context_.poll;
}

void Worker::CarryOut(Job& job, const std::stop_token& stop) {
  job.state = JobState::kRunning;
  job.started = context_.env.clock.Now();
  queue_.Update(job);
  engine_.Prepare(job, settings(), queue_.History());
  if (!job.trigger.incident.empty()) queue_.Update(job);  // later alerts look for it
  const std::shared_ptr<etcd::WorkLock> lock = settings().lock;
  etcd::Claim claim;
  const bool shared = lock && WorkName(cluster_name_, job);
  if (!shared || Claim(job, *lock, claim, stop)) {
    engine_.CarryOut(
        job, [this] { return settings(); }, [this](const Job& waiting) { queue_.Update(waiting); },
        stop);
    if (shared) EndClaim(job, *lock, claim, stop);
  }
  if (settings().is_one_shot) engine_.Maintain(settings(), queue_.History(), stop);
  summary_->Expire();
  // Shut down, not failed: the job on disk still says running, so the next start takes it up.
  if (job.ended()) queue_.Update(job);
}

bool Worker::Claim(Job& job, etcd::WorkLock& lock, etcd::Claim& claim,
                   const std::stop_token& stop) {
  const std::string work = *WorkName(cluster_name_, job);
  const SteadyTime patience = context_.env.clock.Steady() + kHeldMax;
  while (!stop.stop_requested()) {
    claim = lock.TryClaim(work, {.at = context_.env.clock.Steady() + kClaimTimeout, .stop = stop});
    switch (claim.verdict) {
      case etcd::ClaimVerdict::kOurs:
        return true;
      case etcd::ClaimVerdict::kUnavailable:
        // Two backups are better than none.
        job.notes.push_back("the backup was taken without the lock in etcd: " + claim.reason);
        context_.env.log.Log(LogLevel::kWarn, "taking a backup without the lock in etcd",
                             {{"etcd_cluster", cluster_name_},
                              {"job", job.id},
                              {"reason", "lock_unavailable"},
                              {"error", claim.reason}});
        return true;
      case etcd::ClaimVerdict::kDone:
        job.state = JobState::kSkipped;
        job.finished = context_.env.clock.Now();
        job.error = "another etcd-warden, " + claim.holder + ", has taken this backup";
        return false;
      case etcd::ClaimVerdict::kHeld:
        break;
    }
    // An urgent job must not wait for the slow backup of another etcd-warden. A job that makes way
    // starts its patience anew, so its age counts as well.
    const bool is_in_the_way = BandwidthLimitOf(job, settings()) && queue_.HasUrgent();
    if (context_.env.clock.Steady() >= patience ||
        (is_in_the_way && context_.env.clock.Now() - job.created >= kHeldMax)) {
      job.notes.push_back("the backup was taken, although another etcd-warden, " + claim.holder +
                          ", is taking it too");
      return true;
    }
    Pause(context_.poll, stop);
    if (is_in_the_way) {
      job.state = JobState::kQueued;
      job.started.reset();
      queue_.Update(job);
      return false;
    }
  }
  return false;
}

void Worker::EndClaim(const Job& job, etcd::WorkLock& lock, etcd::Claim& claim,
                      const std::stop_token& stop) {
  if (claim.verdict == etcd::ClaimVerdict::kHeld) return;
  const Deadline deadline{.at = context_.env.clock.Steady() + kClaimTimeout, .stop = stop};
  const bool done = job.state == JobState::kSucceeded || job.state == JobState::kSkipped;
  const Status ended =
      done ? lock.Done(claim, Join(job.backup_ids, ","), deadline) : lock.GiveUp(claim, deadline);
  const bool expected = claim.verdict == etcd::ClaimVerdict::kUnavailable;
  if (ended.ok() || expected || stop.stop_requested()) return;
  context_.env.log.Log(LogLevel::kWarn,
                       "cannot share the job's result with other etcd-warden instances",
                       {{"etcd_cluster", cluster_name_}, {"job", job.id}, {"error", ended}});
}

void Worker::CollectRequests() {
  const Files::Path directory = catalogue_.directory() / kRequestsName;
  const auto entries = context_.env.files.ListNames(directory);
  if (!entries.ok()) return Complain("cannot list CLI backup requests", entries.error());
  std::set<std::string> names;
  for (const DirectoryEntry& entry : *entries) names.insert(entry.name);
  if (names == known_requests_) return;
  const auto jobs = requests_.Load(context_.env.log);
  if (!jobs.ok()) return Complain("cannot read CLI backup requests", jobs.error());
  for (const Job& job : *jobs) {
    const Status queued = queue_.Enqueue(job.id, {.trigger = job.trigger, .order = job.order});
    // One that finds no place stays and is looked at again.
    if (!queued.ok()) return Complain("cannot queue a CLI backup request", queued);
    WakeForJob();
    names.erase(job.id + ".json");
    if (const Status removed = requests_.Remove(job.id); !removed.ok()) {
      Complain("cannot remove a queued request's file", removed);
    }
  }
  known_requests_ = std::move(names);
}

void Worker::QueueDueRuns() {
  const Settings settings = this->settings();
  std::vector<config::ScheduleConfig> schedules = settings.config.schedules;
  if (settings.space_schedule) schedules.push_back(*settings.space_schedule);
  bool changed = false;
  for (const config::ScheduleConfig& schedule : schedules) {
    const WallTime now = context_.env.clock.Now();
    const ScheduleState before = StateOf(schedule.name);
    ScheduleState state = Settle(schedule, before, now);
    // Whoever adds the schedule expects no member to be away at once.
    if (FreesSpace(schedule) && !state.last_tick) state.last_tick = now;
    const auto due = FindDue(schedule, cluster_name_, state, now);
    if (due && FreesSpace(schedule) && IsTooLate(schedule, *due, now)) {
      state.last_tick = due->tick;
    } else if (due && QueueRun(schedule, *due)) {
      if (!FreesSpace(schedule)) CountSkippedRuns(context_.instruments, cluster_name_, due->missed);
      state.last_tick = due->tick;
    }
    if (state == before) continue;
    MutexLock lock(mutex_);
    schedules_[schedule.name] = state;
    changed = true;
  }
  if (!changed) return;
  ScheduleStates states;
  {
    MutexLock lock(mutex_);
    states = schedules_;
  }
  const Files::Path file = catalogue_.directory() / kSchedulesName;
  if (const Status saved = SaveSchedules(context_.env.files, file, states); !saved.ok()) {
    Complain("cannot store the times of the scheduled runs", saved);
  }
}

bool Worker::QueueRun(const config::ScheduleConfig& schedule, const DueRun& due) {
  for (const Job& job : queue_.History()) {
    if (job.ended() || job.trigger.schedule != schedule.name) continue;
    // Never two of a kind in the queue; the one that waits serves for both.
    if (!FreesSpace(schedule)) CountSkippedRuns(context_.instruments, cluster_name_, 1);
    return true;
  }
  const Status queued =
      queue_.Enqueue(NewId(context_.env.clock),
                     {.trigger = {.kind = TriggerKind::kSchedule,
                                  .schedule = schedule.name,
                                  .tick = FormatTime(due.tick)},
                      .order = {.action = FreesSpace(schedule) ? config::RuleAction::kFreeSpace
                                                               : config::RuleAction::kSnapshot,
                                .backup_class = schedule.backup_class,
                                .skip_if_unchanged = schedule.skip_if_unchanged}});
  if (!queued.ok()) Complain("cannot queue a scheduled backup", queued);
  thread_.Wake();
  return queued.ok();
}

ScheduleState Worker::StateOf(const std::string& schedule) const {
  MutexLock lock(mutex_);
  const auto found = schedules_.find(schedule);
  return found == schedules_.end() ? ScheduleState() : found->second;
}

std::optional<WallTime> Worker::NextRun() const {
  const WallTime now = context_.env.clock.Now();
  std::optional<WallTime> first;
  for (const config::ScheduleConfig& schedule : settings().config.schedules) {
    const ScheduleState state = Settle(schedule, StateOf(schedule.name), now);
    const auto next = backup::NextRun(schedule, cluster_name_, state, now);
    if (next) first = std::min(first.value_or(*next), *next);
  }
  return first;
}

void Worker::Complain(const std::string& what, const Status& status) {
  // By its kind: the message names files that are new each time.
  const SteadyTime now = context_.env.clock.Steady();
  const auto [last, is_new] = complaints_.try_emplace(what, now);
  if (!is_new && now - last->second < kComplaintPause) return;
  last->second = now;
  context_.env.log.Log(LogLevel::kError, what,
                       {{"etcd_cluster", cluster_name_}, {"error", status}});
}

}  // namespace warden::backup
