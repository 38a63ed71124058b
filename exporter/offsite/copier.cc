#include "exporter/offsite/copier.h"

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/changes.h"
#include "exporter/backup/events.h"
#include "exporter/backup/loss_record.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/offsite/backup_collection.h"
#include "exporter/offsite/copy_deletion.h"
#include "exporter/offsite/copy_retention.h"
#include "exporter/offsite/files_collection.h"
#include "exporter/offsite/host_exchange.h"
#include "exporter/offsite/metadata_collection.h"
#include "exporter/offsite/mounted.h"
#include "exporter/offsite/stranded.h"
#include "exporter/offsite/succession.h"

namespace warden::offsite {
namespace {

constexpr Seconds kRetryFirst{30};
constexpr Seconds kRetryLast{3600};
// Until another process is done with the destination: the copier of before a reload, or the command
// line.
constexpr Seconds kOtherProcessPause{2};
constexpr Seconds kLockPatience{60};
constexpr std::chrono::hours kListingInterval{1};
// Nothing else tells this host about the other hosts' backups.
constexpr std::chrono::minutes kSharedListingInterval{5};
constexpr std::chrono::hours kRejectionInterval{24};

std::optional<std::uint64_t> ClusterOf(const backup::Summary& local) {
  if (!local.newest_good) return std::nullopt;
  return local.newest_good->cluster_id;
}

bool HasBackupBetween(const backup::Summary& local, WallTime after, WallTime until) {
  return local.newest_good && local.newest_good->created > after &&
         local.newest_good->created <= until;
}

bool MayExpectCopies(const DestinationStore& store) {
  const Result<Claims> claims = store.ReadClaims();
  return !claims.ok() || !claims->expected.empty();
}

// Drops the entries for backups that exist neither locally nor at the destination.
Status DropStaleEntries(const backup::Summary& local, Round& round) {
  const auto is_gone = [&](const std::string& id) {
    return !round.copies.contains(id) && local.Find(id) == nullptr &&
           !(round.listing && round.listing->contains(backup::ManifestName(id)));
  };
  const auto is_entry_gone = [&](const auto& entry) { return is_gone(entry.first); };
  std::erase_if(round.ledger.marks, is_entry_gone);
  std::erase_if(round.ledger.sent, is_entry_gone);
  std::erase_if(round.ledger.skipped,
                [&](const auto& entry) { return local.Find(entry.first) == nullptr; });
  if (!round.listing) return {};
  const std::size_t dropped =
      std::erase_if(round.claims.uploaded, is_gone) + std::erase_if(round.claims.adopted, is_gone);
  return dropped == 0 ? Status() : round.store.SaveClaims(round.claims);
}

}  // namespace

Seconds RetryPause(int failures) {
  Seconds pause = kRetryFirst;
  for (int i = 1; i < failures && pause < kRetryLast; ++i) pause *= 2;
  return std::min(pause, kRetryLast);
}

DestinationCopier::DestinationCopier(CopySource source, config::DestinationConfig destination,
                                     CopyContext context)
    : source_(std::move(source)),
      destination_(std::move(destination)),
      context_(context),
      store_(context_.env.files, source_.directory, destination_.name),
      local_(backup::SummaryCache::Of(context_.env.files, source_.directory)) {}

void DestinationCopier::Start(const std::stop_token& stop) {
  thread_.Start(stop, {.round = [this](const std::stop_token& own) { return Run(own); }});
}

Nanoseconds DestinationCopier::Run(const std::stop_token& stop) {
  const SteadyTime now = SystemClock().Steady();
  if (now < next_try_) return next_try_ - now;
  const CopyState before = store_.State();
  const Nanoseconds since =
      before.last_attempt ? context_.env.clock.Now() - *before.last_attempt : Nanoseconds::max();
  // Only this object's failures count: a restart or reload often follows a fix, so it tries at
  // once.
  const Nanoseconds rest = RetryPause(failures_) - since;
  if (failures_ > 0 && before.failures > 0 && since >= Nanoseconds(0) && rest > Nanoseconds(0)) {
    // Each new backup gets one early try, because uploads may work while pruning fails.
    const auto local = local_->Read(backup::Freshness::kNames).IgnoreError("the pause stays");
    const bool has_new_backup =
        local && HasBackupBetween(**local, *before.last_attempt, context_.env.clock.Now());
    if (!has_new_backup) return std::min<Nanoseconds>(rest, context_.poll);
  }
  const Status round = CopyPending({.at = SteadyTime::max(), .stop = stop}, ScrubPace::kOneStep);
  if (round.code() == Code::kFailedPrecondition) return kOtherProcessPause;
  failures_ = round.ok() ? 0 : failures_ + 1;
  if (round.ok() || stop.stop_requested()) return context_.poll;
  context_.env.log.Log(LogLevel::kError, "cannot copy backups",
                       {{"etcd_cluster", source_.cluster},
                        {"destination", destination_.name},
                        {"next_try_in", Nanoseconds(RetryPause(failures_))},
                        {"error", round}});
  next_try_ = SystemClock().Steady() + std::min<Nanoseconds>(RetryPause(failures_), context_.poll);
  return {};
}

std::size_t DestinationCopier::CountPending(const backup::SummaryPtr& local,
                                            const backup::SummaryPtr& there) const {
  const SteadyTime now = context_.env.clock.Steady();
  {
    // Holds end with time, so the number can change although the files stay the same.
    const MutexLock lock(mutex_);
    const bool is_same = counted_.local.lock() == local && counted_.there.lock() == there;
    if (is_same && now - counted_.at < backup::kFilesInterval) return counted_.pending;
  }
  std::size_t pending = std::ranges::count_if(local->backups, [&](const backup::Brief& each) {
    return CanUpload(&each) && there->Find(each.id) == nullptr;
  });
  if (pending > 0) {
    const auto round = BeginRound({}).IgnoreError("every backup without a copy then counts");
    if (round) pending = ListPendingBackups(*round, *local).size();
  }
  const MutexLock lock(mutex_);
  counted_ = {.local = local, .there = there, .at = now, .pending = pending};
  return pending;
}

Result<std::size_t> DestinationCopier::CountPending(const Deadline& deadline) const {
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, local_->Read(backup::Freshness::kNames));
  WARDEN_ASSIGN_OR_RETURN(Round round,
                          ReadDestination(source_, destination_, {}, context_, deadline));
  if (round.destination.abilities().can_repair) {
    std::erase_if(round.copies,
                  [&](const auto& copy) { return !round.CheckListed(copy.second).ok(); });
  }
  return ListPendingBackups(round, *local).size();
}

std::string DestinationCopier::DigestLocalState(const backup::Summary& local) const {
  Files& files = context_.env.files;
  const WallTime now = context_.env.clock.Now();
  Sha256 digest;
  for (const backup::Brief& each : local.backups) {
    digest.Add(each.id + std::to_string(each.version) + (each.pinned(now) ? "+" : "-"));
  }
  digest.Add(DumpJson(WriteRecord(source_.SettingsFor(destination_))));
  digest.Add(DigestFileVersions(files, source_.directory));
  for (const Files::Path& path :
       {source_.directory / backup::kUnpinnedName, source_.directory / backup::kLossName,
        source_.manifest_key_file}) {
    const auto file = files.Stat(path).IgnoreError("these files are optional");
    digest.Add(file ? std::to_string(file->version) : "-");
  }
  return digest.Digest();
}

bool DestinationCopier::IsRoundDue(const std::string& local_state, std::size_t cached) const {
  if (local_state != reconciled_ || cached != cached_ || store_.State().failures > 0) return true;
  const Ledger ledger = store_.ReadLedger();
  const bool is_shared = ledger.can_read && (source_.has_lock || !ledger.other_hosts.empty());
  const Seconds interval = is_shared ? kSharedListingInterval : kListingInterval;
  return !ledger.inspected ||
         std::chrono::abs(context_.env.clock.Now() - *ledger.inspected) >= interval;
}

Result<bool> DestinationCopier::HasUploads(const backup::Summary& local) const {
  WARDEN_ASSIGN_OR_RETURN(Round round, BeginRound({}));
  WARDEN_ASSIGN_OR_RETURN(const Survey pins, MetadataCollection(round, std::nullopt).TakeSurvey());
  return !Reconcile(pins, {}).empty() || !ListPendingBackups(round, local).empty();
}

Status DestinationCopier::CopyPending(const Deadline& deadline, ScrubPace pace) {
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, local_->Read(backup::Freshness::kNames));
  const std::string local_state = DigestLocalState(*local);
  if (const auto cached = store_.summary().Read(backup::Freshness::kNames); cached.ok()) {
    const std::size_t count = (*cached)->backups.size();
    const bool is_unused = count == 0 && !source_.has_lock && store_.State().failures == 0 &&
                           std::ranges::none_of(local->backups, &backup::Brief::verified) &&
                           !MayExpectCopies(store_);
    if (is_unused || !IsRoundDue(local_state, count)) return {};
  }
  const Result<std::unique_ptr<FileLock>> lock = store_.Lock();
  CopyState state = store_.State();
  if (lock.status().code() == Code::kFailedPrecondition) {
    WARDEN_ASSIGN_OR_RETURN(const bool has_uploads, HasUploads(*local));
    const bool is_current =
        !has_uploads && state.failures == 0 && state.remote == destination_.remote;
    return is_current ? Status() : lock.error();
  }
  state.last_attempt = context_.env.clock.Now();
  Result<Round> round = lock.ok() ? BeginRound(deadline) : Result<Round>(lock.error());
  Status failure = round.ok() ? Work(*local, pace, state, *round) : round.error();
  if (round.ok()) {
    store_.SaveLedger(round->ledger).IgnoreError("the next round only does more work");
    cached_ = round->copies.size();
  }
  reconciled_ = failure.ok() ? local_state : "";
  if (failure.ok() && !state.last_success) state.last_success = state.last_attempt;
  // Shut down, not failed.
  if (!failure.ok() && deadline.stop.stop_requested()) return failure;
  state.failures = failure.ok() ? 0 : state.failures + 1;
  state.error = failure.ok() ? std::string() : ToSingleLine(failure.message(), 2048);
  if (!failure.ok()) {
    backup::CountFailure(context_.instruments, source_.cluster, snapshot::FailureStage::kUpload);
  }
  if (const Status saved = store_.SaveState(state); !saved.ok()) {
    context_.env.log.Log(LogLevel::kWarn, "cannot store the state of a destination",
                         {{"destination", destination_.name}, {"error", saved}});
  }
  // This code means that another process has the lock.
  return failure.code() == Code::kFailedPrecondition ? failure.WithCode(Code::kAborted) : failure;
}

Result<std::unique_ptr<FileLock>> DestinationCopier::AwaitLock(const Deadline& deadline) {
  const SteadyTime end = std::min(deadline.at, SystemClock().Steady() + kLockPatience);
  return WaitForDestination(store_, {.at = end, .stop = deadline.stop});
}

Result<Round> DestinationCopier::BeginRound(const Deadline& deadline) const {
  return Round::Begin(source_, destination_, context_, deadline);
}

Status DestinationCopier::Prepare(const backup::Summary& local, CopyState& state, Round& round) {
  WARDEN_RETURN_IF_ERROR(round.destination.Admit(ClusterOf(local), round.Limit()));
  const Status readable = round.destination.records().CheckReadable();
  if (round.destination.can_read() && !readable.ok())
    round.Warn("metadata is unreadable", readable);
  WARDEN_RETURN_IF_ERROR(ForgetOtherLocation(local, state, round));
  WARDEN_RETURN_IF_ERROR(CompareWithEarlierHost(round, local, state));
  RememberLocation(destination_, context_.env.files, state);
  return ClearSpool(source_, destination_, context_.env.files).status();
}

Status DestinationCopier::ListAndClaim(const backup::Summary& local, bool is_preview,
                                       Round& round) {
  if (std::chrono::abs(round.now() - rejected_since_) >= kRejectionInterval) {
    rejected_.clear();
    rejected_since_ = round.now();
  }
  WARDEN_RETURN_IF_ERROR(round.List({.updates_cache = !is_preview, .ignored = rejected_}));
  for (const auto& [id, reason] : round.rejected) {
    const bool may_be_repaired =
        round.claims.Has(id) || round.hosts->FindOther(&HostRecord::uploaded, id) != nullptr;
    if (!IsAboutDestination(reason.code()) && !may_be_repaired) rejected_.insert(id);
  }
  // A renamed destination has copies of this host's backups, but no claims.
  for (const backup::Brief& each : local.backups) {
    if (!round.copies.contains(each.id) || round.claims.Has(each.id)) continue;
    const auto manifest = backup::ReadManifest(round.files(), source_.directory, each.id);
    if (manifest.ok() && !backup::IsFetched(*manifest)) round.claims.uploaded.insert(each.id);
  }
  const auto inherited = FindInheritedCopies(round, local).IgnoreError("the copies are then kept");
  if (inherited) round.claims.adopted.insert(inherited->begin(), inherited->end());
  InheritFromRetiredHosts(round);
  return is_preview ? Status() : store_.SaveClaims(round.claims);
}

Status DestinationCopier::Work(const backup::Summary& local, ScrubPace pace, CopyState& state,
                               Round& round) {
  Ledger& ledger = round.ledger;
  ledger.can_read = false;  // until a listing succeeds, the copies may be gone
  WARDEN_RETURN_IF_ERROR(Prepare(local, state, round));
  // New backups are still uploaded if the listing fails, but nothing is deleted without one.
  Status listed = ListAndClaim(local, false, round);
  if (IsAboutDestination(listed.code())) return listed;
  ledger.can_read = round.listing.has_value();
  ledger.inspected = round.now();

  const auto due = ScrubWindow::After(ledger.scrubbed, round.now(), destination_.verify_interval);
  const ScrubWindow scrub = pace == ScrubPace::kOneStep ? due.FirstStep() : due;
  BackupCollection backups(round, {.admitted = &local, .scrub = scrub});
  MetadataCollection metadata(round, ClusterOf(local));
  backups.ReportUncachedLosses(local);
  const Status converged = Converge({&backups, &metadata}, round.destination.abilities());
  const Status saved = backups.SaveExpected(local);
  const Status published =
      IsAboutDestination(converged.code()) ? Status() : PublishHostRecord(round);
  if (round.listing && !IsAboutDestination(converged.code())) ledger.scrubbed = scrub.to;
  const Status files =
      IsAboutDestination(converged.code()) ? Status() : ConvergeFiles(round, reconciled_.empty());
  if (backups.has_uploaded()) {
    state.last_success = round.now();
    state.failures = 0;
  }
  WARDEN_RETURN_IF_ERROR(listed);
  WARDEN_RETURN_IF_ERROR(converged);
  WARDEN_RETURN_IF_ERROR(saved);
  WARDEN_RETURN_IF_ERROR(files.WithContext("copy the control plane files"));
  WARDEN_RETURN_IF_ERROR(published);
  return DropStaleEntries(local, round);
}

Result<CopyInspection> DestinationCopier::Verify(std::uint64_t bytes_max,
                                                 const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<FileLock> lock, AwaitLock(deadline));
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, local_->Read(backup::Freshness::kNames));
  WARDEN_ASSIGN_OR_RETURN(
      Round round,
      ReadDestination(source_, destination_, {.updates_cache = true}, context_, deadline));
  Result<CopyInspection> inspection = InspectCopies(
      source_, destination_,
      {.bytes_max = bytes_max, .after = round.ledger.last_read, .is_cache_current = true},
      context_.env.files, round.Limit(bytes_max));
  if (!inspection.ok() && !IsRefused(inspection.error())) return inspection;
  round.ledger.can_read = inspection.ok();
  if (inspection.ok()) {
    round.ledger.last_read = inspection->last_read;
    BackupCollection backups(round, {});
    for (CopyFault& fault : inspection->faults)
      WARDEN_RETURN_IF_ERROR(backups.HandleFault(fault, *local));
    for (CopyFault& fault : backups.ReportUncachedLosses(*local))
      inspection->faults.push_back(std::move(fault));
  }
  WARDEN_RETURN_IF_ERROR(store_.SaveLedger(round.ledger));
  return inspection;
}

Result<std::vector<backup::RetentionDecision>> DestinationCopier::Prune(bool is_preview,
                                                                        const Deadline& deadline) {
  std::unique_ptr<FileLock> lock;
  if (!is_preview) {
    WARDEN_ASSIGN_OR_RETURN(lock, AwaitLock(deadline));
  }
  WARDEN_ASSIGN_OR_RETURN(Round round, BeginRound(deadline));
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, round.ReadLocal());
  WARDEN_RETURN_IF_ERROR(round.destination.Admit(ClusterOf(*local), round.Limit()));
  WARDEN_RETURN_IF_ERROR(ListAndClaim(*local, is_preview, round));
  std::vector<backup::RetentionDecision> decisions = DecideOnCopies(round, *local);
  if (is_preview) return decisions;
  BackupCollection backups(round, {});
  const Status pruned = Converge({&backups}, round.destination.abilities());
  WARDEN_RETURN_IF_ERROR(store_.SaveLedger(round.ledger));
  WARDEN_RETURN_IF_ERROR(pruned);
  WARDEN_RETURN_IF_ERROR(backups.SaveExpected(*local));
  return decisions;
}

Status DestinationCopier::ForgetOtherLocation(const backup::Summary& local, const CopyState& state,
                                              Round& round) {
  const std::string before = state.remote;
  if (before.empty() || before == destination_.remote) return {};
  // A mistyped place takes no file, and the records are needed again after the correction.
  if (const auto cluster_id = ClusterOf(local))
    WARDEN_RETURN_IF_ERROR(round.destination.Describe(*cluster_id, false, round.Limit()));
  round.claims.expected.clear();
  WARDEN_RETURN_IF_ERROR(store_.SaveClaims(round.claims));
  *round.hosts = {};
  WARDEN_RETURN_IF_ERROR(round.hosts->Save(round.files(), source_.directory, destination_.name));
  round.ledger = {};
  const auto left_behind = std::ranges::count_if(
      round.copies, [&](const auto& copy) { return !CanUpload(local.Find(copy.first)); });
  WARDEN_RETURN_IF_ERROR(
      SetIndexAside(round.files(), source_.directory, destination_.name, IndexEntries::kAll));
  for (const auto& copy : round.copies) WARDEN_RETURN_IF_ERROR(store_.Forget(copy.first));
  round.copies.clear();
  context_.env.log.Log(LogLevel::kWarn,
                       "the destination path changed, so all backups will be uploaded again",
                       {{"etcd_cluster", source_.cluster},
                        {"destination", destination_.name},
                        {"before", before},
                        {"backups_left_behind", static_cast<std::size_t>(left_behind)},
                        {"hint", "update the destination in recovery.key"}});
  return {};
}

Copier::Copier(const CopySource& source, const std::vector<config::DestinationConfig>& destinations,
               const CopyContext& context) {
  for (const config::DestinationConfig& destination : destinations) {
    destinations_.push_back(std::make_unique<DestinationCopier>(source, destination, context));
  }
}

void Copier::Start(const std::stop_token& stop) {
  for (const auto& destination : destinations_) destination->Start(stop);
}

void Copier::Wake() {
  for (const auto& destination : destinations_) destination->Wake();
}

}  // namespace warden::offsite
