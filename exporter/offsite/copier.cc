#include "exporter/offsite/copier.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/events.h"
#include "exporter/backup/prune.h"
#include "exporter/base/text.h"
#include "exporter/offsite/mounted.h"

namespace warden::offsite {
namespace {

constexpr Seconds kRetryFirst{30};
constexpr Seconds kRetryLast{3600};
// Until another process is done with the destination: the copier of before a reload, or the command
// line.
constexpr Seconds kOtherProcessPause{2};

// The time that a copy may take: some minutes, and a floor under the rate.
Nanoseconds CopyTimeLimit(std::uint64_t bytes, std::uint64_t bandwidth_limit) {
  constexpr std::uint64_t kRateMin = 256UL * 1024;  // bytes a second
  const std::uint64_t rate =
      bandwidth_limit == 0 ? kRateMin
                           : std::min(kRateMin, std::max<std::uint64_t>(bandwidth_limit / 2, 1));
  // Up, and perhaps back again.
  return std::chrono::minutes(10) + Seconds(2 * bytes / rate);
}

}  // namespace

Seconds RetryPause(int failures) {
  Seconds pause = kRetryFirst;
  for (int i = 1; i < failures && pause < kRetryLast; ++i) pause *= 2;
  return std::min(pause, kRetryLast);
}

DestinationCopier::DestinationCopier(CopySource source, config::DestinationConfig destination,
                                     CopyTools tools)
    : source_(std::move(source)),
      destination_(std::move(destination)),
      tools_(tools),
      store_(tools_.files, source_.directory, destination_.name),
      local_(backup::SummaryCache::Of(tools_.files, source_.directory)) {}

void DestinationCopier::Start(const std::stop_token& stop) {
  thread_.Start(stop, {.round = [this](const std::stop_token& own) { return Run(own); }});
}

Nanoseconds DestinationCopier::Run(const std::stop_token& stop) {
  // A new backup is no reason to knock sooner at a door that is shut.
  const SteadyTime now = SystemClock().Steady();
  if (now < next_try_) return next_try_ - now;
  const CopyState before = store_.State();
  const Nanoseconds since =
      before.last_attempt ? tools_.clock.Now() - *before.last_attempt : Nanoseconds::max();
  const Nanoseconds rest = RetryPause(before.failures) - since;
  if (before.failures > 0 && since >= Nanoseconds(0) && rest > Nanoseconds(0)) {
    return std::min<Nanoseconds>(rest, tools_.poll);
  }
  const Status round = CopyPending({.at = SteadyTime::max(), .stop = stop});
  if (round.code() == Code::kFailedPrecondition) return kOtherProcessPause;
  failures_ = round.ok() ? 0 : failures_ + 1;
  if (round.ok() || stop.stop_requested()) return tools_.poll;
  const int in_a_row = std::max(failures_, store_.State().failures);
  tools_.log.Log(LogLevel::kError, "cannot copy backups",
                 {{"etcd_cluster", source_.cluster},
                  {"destination", destination_.name},
                  {"next_try_in", Nanoseconds(RetryPause(in_a_row))},
                  {"error", round}});
  next_try_ = SystemClock().Steady() + std::min<Nanoseconds>(RetryPause(failures_), tools_.poll);
  return {};
}

std::vector<std::string> DestinationCopier::Pending(const backup::Summary& local,
                                                    const backup::Summary& there) const {
  std::vector<const backup::Brief*> missing;
  for (const backup::Brief& backup : local.backups) {
    if (backup.verified() && there.Find(backup.id) == nullptr) missing.push_back(&backup);
  }
  std::vector<std::string> pending;
  if (missing.empty()) return pending;
  // What the destination would let go at once is not sent there.
  const std::set<std::string> doomed = Doomed(local, there, missing);
  for (const backup::Brief* backup : missing) {
    if (!doomed.contains(backup->id)) pending.push_back(backup->id);
  }
  return pending;
}

std::size_t DestinationCopier::CountPending(const backup::SummaryPtr& local,
                                            const backup::SummaryPtr& there) const {
  const SteadyTime now = tools_.clock.Steady();
  {
    // Holds end with time, so the number can change although the files stay the same.
    const MutexLock lock(mutex_);
    const bool is_same = counted_.local.lock() == local && counted_.there.lock() == there;
    if (is_same && now - counted_.at < backup::kFilesInterval) return counted_.pending;
  }
  const std::size_t pending = Pending(*local, *there).size();
  const MutexLock lock(mutex_);
  counted_ = {.local = local, .there = there, .at = now, .pending = pending};
  return pending;
}

// Holds are set on the local manifest, and may be newer than the copy's. It is asked even where its
// snapshot is damaged: then the copy is all there is.
bool DestinationCopier::IsHeld(const backup::Brief& copy, const backup::Summary& local,
                               WallTime now) const {
  // The archive of another machine may continue the copy, but its holds are not known here. That
  // machine takes a new base after 1.25 times `keep_within` at the latest.
  const bool may_be_base = source_.archive_keep_within > Seconds(0) &&
                           now < copy.created + source_.archive_keep_within / 4 * 9;
  if (may_be_base && store_.WasFound(copy.id)) return true;
  if (const backup::Brief* here = local.Find(copy.id)) return here->pinned(now);
  const auto here = backup::ReadManifest(tools_.files, source_.directory, copy.id);
  if (here.ok()) return here->pinned(now);
  return here.error().code() != Code::kNotFound || copy.pinned(now);
}

std::set<std::string> DestinationCopier::Doomed(
    const backup::Summary& local, const backup::Summary& there,
    const std::vector<const backup::Brief*>& more) const {
  std::set<std::string> doomed;
  if (!destination_.retention) return doomed;
  const WallTime now = tools_.clock.Now();
  std::vector<backup::Candidate> candidates;
  for (const backup::Brief& copy : there.backups) {
    candidates.push_back(backup::ToCandidate(copy, now));
    candidates.back().pinned = IsHeld(copy, local, now);
  }
  for (const backup::Brief* each : more) candidates.push_back(backup::ToCandidate(*each, now));
  for (const backup::RetentionDecision& decision :
       backup::DecideRetention(std::move(candidates), *destination_.retention, now)) {
    if (!decision.keep) doomed.insert(decision.id);
  }
  return doomed;
}

Result<std::size_t> DestinationCopier::CountPending() const {
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, local_->Read(backup::Freshness::kNames));
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr there,
                          store_.summary().Read(backup::Freshness::kNames));
  return Pending(*local, *there).size();
}

Status DestinationCopier::CopyPending(const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, local_->Read(backup::Freshness::kNames));
  CopyState state = store_.State();
  const bool moved = !state.remote.empty() && state.remote != destination_.remote;
  const auto there = store_.summary().Read(backup::Freshness::kNames);
  const bool idle = there.ok() && Pending(*local, **there).empty() &&
                    (destination_.put_only || Doomed(*local, **there).empty());
  if (idle && !moved && state.failures == 0) return {};
  const Result<std::unique_ptr<FileLock>> lock = store_.Lock();
  if (!lock.ok() && lock.error().code() == Code::kFailedPrecondition) return lock.error();
  state = store_.State();
  state.last_attempt = tools_.clock.Now();
  Status failure = lock.ok() ? Work(*local, state, deadline) : lock.error();
  // Shut down, not failed.
  if (!failure.ok() && deadline.stop.stop_requested()) return failure;
  state.failures = failure.ok() ? 0 : state.failures + 1;
  state.error = failure.ok() ? std::string() : ToSingleLine(failure.message(), 2048);
  if (!failure.ok()) {
    backup::CountFailure(tools_.instruments, source_.cluster, snapshot::FailureStage::kUpload);
  }
  if (const Status saved = store_.SaveState(state); !saved.ok()) {
    tools_.log.Log(LogLevel::kWarn, "cannot store the state of a destination",
                   {{"destination", destination_.name}, {"error", saved}});
  }
  return failure;
}

Status DestinationCopier::Work(const backup::Summary& local, CopyState& state,
                               const Deadline& deadline) {
  WARDEN_RETURN_IF_ERROR(ForgetAnotherPlace(state));
  WARDEN_RETURN_IF_ERROR(CheckIsMounted(destination_, store_, tools_.files));
  RememberPlace(destination_, tools_.files, state);
  WARDEN_RETURN_IF_ERROR(ClearSpool(source_, destination_, tools_.files).status());
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr there,
                          store_.summary().Read(backup::Freshness::kFiles));
  Status damaged;
  for (const std::string& id : Pending(local, *there)) {
    Status copied = Copy(id, state, deadline);
    if (copied.ok()) continue;
    // Gone by now, by retention or by hand.
    if (!tools_.files.Stat(source_.directory / backup::ManifestName(id)).ok()) continue;
    if (copied.code() != Code::kDataLoss) return copied;
    if (damaged.ok()) damaged = std::move(copied);
  }
  WARDEN_RETURN_IF_ERROR(ApplyRetention(deadline));
  return damaged;
}

Status DestinationCopier::Copy(const std::string& id, CopyState& state, const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const backup::Manifest backup,
                          backup::ReadManifest(tools_.files, source_.directory, id));
  if (!backup.verified()) return {};  // it has gone into quarantine meanwhile
  const Nanoseconds limit = CopyTimeLimit(backup.size_bytes, destination_.bandwidth_limit);
  const SteadyTime end =
      tools_.clock.Steady() + std::chrono::duration_cast<SteadyTime::duration>(limit);
  const auto copy = CopyBackup(source_, backup, destination_, store_, tools_,
                               {.at = std::min(end, deadline.at), .stop = deadline.stop});
  if (!copy.ok()) return copy.error().WithContext("copy backup " + backup.id);
  state.last_success = tools_.clock.Now();
  state.failures = 0;
  tools_.log.Log(LogLevel::kInfo, "backup copied",
                 {{"etcd_cluster", source_.cluster},
                  {"destination", destination_.name},
                  {"backup", backup.id},
                  {"bytes", copy->stored->size_bytes},
                  {"proof", copy->stored->proof}});
  return {};
}

Status DestinationCopier::ApplyRetention(const Deadline& deadline) {
  if (!destination_.retention || destination_.put_only) return {};
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, local_->Read(backup::Freshness::kFiles));
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr there,
                          store_.summary().Read(backup::Freshness::kFiles));
  for (const std::string& id : Doomed(*local, *there)) {
    WARDEN_ASSIGN_OR_RETURN(const backup::Manifest copy, store_.Find(id));
    WARDEN_RETURN_IF_ERROR(RemoveCopy(copy, destination_, store_, deadline)
                               .WithContext("delete the copy of backup " + copy.id));
    tools_.log.Log(LogLevel::kInfo, "deleted a copy that no retention rule keeps",
                   {{"etcd_cluster", source_.cluster},
                    {"destination", destination_.name},
                    {"backup", copy.id}});
  }
  return {};
}

Status DestinationCopier::ForgetAnotherPlace(CopyState& state) {
  const std::string before = state.remote;
  if (before.empty() || before == destination_.remote) return {};
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr copies,
                          store_.summary().Read(backup::Freshness::kNames));
  for (const backup::Brief& copy : copies->backups) WARDEN_RETURN_IF_ERROR(store_.Forget(copy.id));
  tools_.log.Log(
      LogLevel::kInfo, "the destination is at a new place, so all copies are made again",
      {{"etcd_cluster", source_.cluster}, {"destination", destination_.name}, {"before", before}});
  return {};
}

Copier::Copier(const CopySource& source, const std::vector<config::DestinationConfig>& destinations,
               const CopyTools& tools) {
  for (const config::DestinationConfig& destination : destinations) {
    destinations_.push_back(std::make_unique<DestinationCopier>(source, destination, tools));
  }
}

void Copier::Start(const std::stop_token& stop) {
  for (const auto& destination : destinations_) destination->Start(stop);
}

void Copier::Wake() {
  for (const auto& destination : destinations_) destination->Wake();
}

}  // namespace warden::offsite
