#include "exporter/archive/copies.h"

#include <algorithm>
#include <utility>

#include "exporter/archive/bases.h"
#include "exporter/archive/deleted.h"
#include "exporter/base/text.h"
#include "exporter/offsite/destination.h"
#include "exporter/offsite/store.h"

namespace warden::archive {
namespace {

constexpr Milliseconds kCopyPoll{5'000};
constexpr Milliseconds kCopyRetryFirst{2'000};
constexpr Seconds kListingAgeMax{60};
constexpr Seconds kMergePauseMin{10};
constexpr int kMergesForOneReplacement = 12;
constexpr Milliseconds kCopyRetryMax{20'000};
constexpr std::chrono::minutes kCopyTime{10};
// The record of an idle chain is copied less and less often.
constexpr Seconds kRecordInterval{8};
constexpr Seconds kIdleRecordIntervalMax{300};
// Object stores charge per request, and a restore also finds segments that no record names yet.
// This must stay below kRecordDelay in branches.cc.
constexpr Seconds kBilledRecordInterval{90};
constexpr std::size_t kWaitingRecordsMax = 100;
constexpr std::chrono::minutes kCheckInterval{60};
// Also the time between a damage here and its repair, in which Prometheus sees the damage.
constexpr std::chrono::minutes kCheckDelay{1};
constexpr std::chrono::hours kBaseReadInterval{24};

// Whether the records differ in more than the end of their last period.
bool HasNewFacts(const Chain& before, const Chain& now) {
  return before.ended != now.ended || before.quarantined != now.quarantined ||
         before.proven != now.proven || before.periods.size() != now.periods.size();
}

}  // namespace

// Listing the destination for every segment would double the requests, so between the hourly
// listings, the last uploaded revision of each chain stands in for one.
class SegmentCopier::NewSegments final : public offsite::Collection {
 public:
  NewSegments(SegmentCopier& copier, const ArchiveDestination& there,
              const std::vector<const SegmentFile*>& segments, CopiedArchive& state,
              const std::stop_token& stop)
      : copier_(copier), there_(there), segments_(segments), state_(state), stop_(stop) {}

  Result<offsite::Survey> TakeSurvey() override {
    offsite::Survey survey;
    for (const SegmentFile* file : segments_) {
      survey.wanted.push_back({.name = file->name, .has_source = true});
      const auto until = state_.until.find(file->chain);
      if (until != state_.until.end() && file->last <= until->second)
        survey.listing[file->name] = offsite::ObjectState::kListed;
    }
    state_.pending = survey.wanted.size() - survey.listing.size();
    return survey;
  }

  Status Upload(const offsite::Names& names) override {
    const std::set<std::string> wanted(names.begin(), names.end());
    std::vector<const SegmentFile*> files = segments_;
    std::erase_if(files, [&](const SegmentFile* file) { return !wanted.contains(file->name); });
    for (std::span<const SegmentFile* const> left = files; !left.empty();) {
      const Deadline deadline{copier_.context_.env.clock.Steady() + kCopyTime, stop_};
      WARDEN_ASSIGN_OR_RETURN(const std::size_t sent,
                              copier_.SendBatch(there_, left, state_, deadline));
      left = left.subspan(sent);
      state_.pending = left.size();
      if (!left.empty()) copier_.Publish(there_, state_);
    }
    return {};
  }

 private:
  SegmentCopier& copier_;
  const ArchiveDestination& there_;
  const std::vector<const SegmentFile*>& segments_;
  CopiedArchive& state_;
  const std::stop_token& stop_;
};

SegmentCopier::SegmentCopier(CopierContext context, const ArchiveStore& store,
                             config::DestinationConfig destination)
    : context_(std::move(context)), store_(store), destination_(std::move(destination)) {}

CopiedArchive SegmentCopier::state() const {
  MutexLock lock(mutex_);
  return state_;
}

void SegmentCopier::Publish(const ArchiveDestination& there, const CopiedArchive& state) {
  {
    MutexLock lock(mutex_);
    if (state_ == state) return;
    state_ = state;
  }
  there.SaveState(state).IgnoreError("at worst, a segment is copied twice");
}

Nanoseconds SegmentCopier::Run(const std::stop_token& stop) {
  if (const SteadyTime now = context_.env.clock.Steady(); now < next_try_) return next_try_ - now;
  if (Look(stop).ok()) {
    retry_pause_ = {};
    return kCopyPoll;
  }
  retry_pause_ = std::clamp(retry_pause_ * 2, kCopyRetryFirst, kCopyRetryMax);
  next_try_ = context_.env.clock.Steady() + retry_pause_;
  return retry_pause_;
}

Status SegmentCopier::Look(const std::stop_token& stop) {
  const ArchiveDestination there(store_, context_.catalogue, destination_, context_.keys());
  CopiedArchive state = is_loaded_ ? this->state() : there.LoadState();
  if (!std::exchange(is_loaded_, true)) {
    started_ = context_.env.clock.Steady();
    next_read_of_bases_ = started_ + kBaseReadInterval;
    next_check_ = started_ + std::min<Seconds>(kCheckDelay, context_.merge_after);
    // An earlier version has not recorded where its copies are.
    if (state.remote.empty()) next_check_ = started_;
    state.remote = destination_.remote;
  }
  const Status round = Work(there, state, stop);
  if (stop.stop_requested()) return round;
  const std::string error = round.ok() ? check_error_ : ToSingleLine(round.message());
  if (error != std::exchange(state.error, error) && !error.empty()) {
    context_.env.log.Log(
        LogLevel::kError, "cannot copy the archive",
        {{"etcd_cluster", context_.cluster}, {"destination", destination_.name}, {"error", error}});
  }
  Publish(there, state);
  return round;
}

// Only a failure of the copies themselves is returned. The other steps have pauses of their own.
Status SegmentCopier::Work(const ArchiveDestination& there, CopiedArchive& state,
                           const std::stop_token& stop) {
  WARDEN_RETURN_IF_ERROR(UpdateListing(context_.board.Get().recorded));
  std::vector<const SegmentFile*> pending = ListPending(state);
  state.pending = pending.size();
  WARDEN_RETURN_IF_ERROR(DropStrangers(pending, stop));
  Status copied = CopyNew(there, pending, state, stop);
  if (offsite::IsAboutDestination(copied.code()) || !IsCheckDue()) return copied;
  Maintain(there, state, copied.ok(), stop);
  return copied.ok() ? CopyNew(there, pending, state, stop) : copied;
}

void SegmentCopier::Maintain(const ArchiveDestination& there, CopiedArchive& state,
                             bool takes_copies, const std::stop_token& stop) {
  const Clock& clock = context_.env.clock;
  const SteadyTime begun = clock.Steady();
  const auto scrub =
      offsite::ScrubWindow::After(state.scrubbed, clock.Now(), destination_.verify_interval)
          .FirstStep();
  const bool reads_bases = begun >= next_read_of_bases_;
  if (reads_bases) next_read_of_bases_ = begun + kBaseReadInterval;
  const DeletedSegments deleted = ReadDeleted(store_);
  const Result<bool> has_more =
      Check(there, state,
            {.scrub = scrub, .merges = takes_copies, .prunes = true, .reads_bases = reads_bases},
            {begun + kCopyTime, stop});
  if (!offsite::IsAboutDestination(has_more.status().code())) state.scrubbed = scrub.to;
  const Status checked = has_more.ok() ? there.ForgetExpired(deleted, state) : has_more.error();
  check_error_ = checked.ok() ? "" : "reconcile the copies: " + ToSingleLine(checked.message());

  const SteadyTime now = clock.Steady();
  auto pause =
      std::min<Nanoseconds>(kCheckInterval, kMergesForOneReplacement * context_.merge_after);
  // A full destination needs the room soon.
  if (!checked.ok() || !takes_copies) pause = std::min<Nanoseconds>(pause, kCheckDelay);
  // The other hosts' records of the time of this restart arrive a little later.
  if (!state.shared.empty() && now - started_ < kIdleRecordIntervalMax) {
    pause = std::min<Nanoseconds>(pause, kBilledRecordInterval);
  }
  if (checked.ok() && *has_more) pause = kMergePauseMin;
  // New segments get at least half of the time.
  next_check_ = now + std::max<Nanoseconds>(pause, now - begun);
}

// Most rounds have only a newer record of the chain, and need not list the directory.
Status SegmentCopier::UpdateListing(const Recorded& recorded) {
  const SteadyTime now = context_.env.clock.Steady();
  const auto chain = std::ranges::find(listing_.chains, recorded.chain, &Chain::id);
  if (chain != listing_.chains.end() && recorded.chain == listed_for_.chain &&
      recorded.completed == listed_for_.completed && now - listed_at_ < kListingAgeMax) {
    if (Result<Chain> record = store_.Load(recorded.chain); record.ok() && record->is_open()) {
      *chain = *std::move(record);
      return {};
    }
  }
  WARDEN_ASSIGN_OR_RETURN(listing_, store_.List());
  listed_for_ = recorded;
  listed_at_ = now;
  std::erase_if(chains_, [&](const auto& each) { return listing_.Find(each.first) == nullptr; });
  return {};
}

std::vector<const SegmentFile*> SegmentCopier::ListPending(const CopiedArchive& state) {
  std::vector<const SegmentFile*> pending;
  for (const Chain& chain : listing_.chains) {
    if (chain.is_fetched()) continue;
    std::deque<Chain>& waiting = chains_[chain.id].waiting;
    if (waiting.size() == kWaitingRecordsMax) waiting.pop_back();
    if (!waiting.empty() && waiting.back().covered == chain.covered) waiting.pop_back();
    // The record of a new chain tells no time until the first pulse.
    if (!chain.periods.empty()) waiting.push_back(chain);
    const auto until = state.until.find(chain.id);
    const std::int64_t copied = until == state.until.end() ? 0 : until->second;
    for (const SegmentFile& segment : listing_.SegmentsOf(chain)) {
      if (!segment.is_open && segment.last > copied) pending.push_back(&segment);
    }
  }
  return pending;
}

Status SegmentCopier::DropStrangers(std::vector<const SegmentFile*>& pending,
                                    const std::stop_token& stop) {
  Status refusal;
  for (const Chain& chain : listing_.chains) {
    const auto is_own = [&](const SegmentFile* file) { return file->chain == chain.id; };
    const std::uint64_t id = chain.cluster_id;
    if (id == 0 || admitted_.contains(id) || std::ranges::none_of(pending, is_own)) continue;
    auto& [verdict, until] = refused_[id];
    const SteadyTime now = context_.env.clock.Steady();
    if (verdict.ok() || chain.is_open() || now >= until) {
      offsite::Destination there({.cluster = context_.cluster,
                                  .directory = context_.catalogue,
                                  .manifest_key_file = context_.manifest_key_file},
                                 destination_, store_.files());
      verdict = there.Admit(id, {now + kCopyTime, stop});
      until = now + (verdict.code() == Code::kFailedPrecondition ? kCheckDelay : Seconds(0));
    }
    if (verdict.ok()) {
      admitted_.insert(id);
      continue;
    }
    std::erase_if(pending, is_own);
    if (chain.is_open() || verdict.code() != Code::kFailedPrecondition) refusal = verdict;
  }
  return refusal;
}

Status SegmentCopier::CopyNew(const ArchiveDestination& there,
                              const std::vector<const SegmentFile*>& pending, CopiedArchive& state,
                              const std::stop_token& stop) {
  const Clock& clock = context_.env.clock;
  if (state.until.empty() && !pending.empty()) {
    Status recovered = there.RecoverState(state, {clock.Steady() + kCopyTime, stop});
    // If the credentials cannot list, everything is uploaded.
    if (recovered.code() == Code::kUnavailable && there.abilities().must_read) return recovered;
  }
  const auto until_before = state.until;
  NewSegments segments(*this, there, pending, state, stop);
  Status sent = offsite::Converge({&segments}, there.abilities());
  // The last batch has no segments, but the records that name the revisions of the others.
  if (sent.ok()) sent = SendBatch(there, {}, state, {clock.Steady() + kCopyTime, stop}).status();
  if (sent.ok()) UpdateCovered(there, state, stop);
  // Each save costs an fsync, so the last segments and their record share one.
  if (state.until != until_before) Publish(there, state);
  if (sent.ok()) return {};
  listed_for_ = {};
  // A segment that was merged just now is not a failure: the next round lists the merged segment.
  return sent.code() == Code::kAborted ? Status() : sent;
}

void SegmentCopier::UpdateCovered(const ArchiveDestination& there, CopiedArchive& state,
                                  const std::stop_token& stop) {
  for (const Chain& chain : listing_.chains) {
    if (chain.is_fetched() || !chain.is_open() || !state.until.contains(chain.id)) continue;
    const std::optional<Chain>& uploaded = chains_[chain.id].uploaded;
    const bool had_base = based_ == chain.id;
    const std::weak_ptr<const backup::Summary> earlier = based_on_;
    if (uploaded && HasBase(*uploaded, state)) {
      state.covered = uploaded->covered;
    } else if (had_base && based_.empty()) {
      state.covered.reset();
    }
    // Copies are also made again after the destination was emptied, and then segments are missing.
    const bool has_other_copies =
        earlier.owner_before(based_on_) || based_on_.owner_before(earlier);
    if (!has_other_copies || !holes_.empty()) continue;
    CheckListing(there, state, {}, {context_.env.clock.Steady() + kCopyTime, stop})
        .IgnoreError("the regular check reports it");
    if (!holes_.empty()) next_check_ = {};
  }
}

Result<std::size_t> SegmentCopier::SendBatch(const ArchiveDestination& there,
                                             std::span<const SegmentFile* const> segments,
                                             CopiedArchive& state, const Deadline& deadline) {
  UploadBatch batch = there.NewBatch();
  CopiedArchive next = state;
  std::size_t count = 0;
  for (; count < segments.size() && !batch.is_full(); ++count) {
    const SegmentFile& segment = *segments[count];
    if (segment.last <= next.until[segment.chain]) continue;  // a part of a merged segment
    if (!there.abilities().can_delete) {
      const WallTime now = context_.env.clock.Now();
      next.folder = next.folder.value_or(UploadFolder{.name = {}, .since = now})
                        .For(segment, next.until[segment.chain], now);
    } else {
      next.folder.reset();
    }
    const Status added = batch.Add(segment, next.folder ? next.folder->name : "", deadline);
    if (added.code() == Code::kNotFound) {
      WARDEN_ASSIGN_OR_RETURN(const bool is_here,
                              Exists(store_.files(), store_.directory() / segment.name));
      if (!is_here) return added.WithCode(Code::kAborted);
    }
    if (added.code() == Code::kAborted) {
      // A damaged segment must not hold up the later ones. The check reports the hole.
      if (count + 1 < segments.size() && segment.Covers(*segments[count + 1])) continue;
      holes_.push_back({segment.chain, segment.first, segment.last});
      based_.clear();
      next_check_ = {};
    } else if (!added.ok()) {
      return added;
    }
    next.until[segment.chain] = segment.last;
  }
  const Recorded recorded = context_.board.Get().recorded;
  const bool has_next_batch = count == 0 && recorded.received > recorded.completed &&
                              offsite::MakeRclone(destination_).NeedsProcess();
  WARDEN_ASSIGN_OR_RETURN(std::vector<Chain> records,
                          AddRecords(batch, state, next, has_next_batch));
  WARDEN_RETURN_IF_ERROR(batch.Send(deadline));
  state = std::move(next);
  if (count > 0) state.last_success = context_.env.clock.Now();
  for (Chain& record : records) {
    ChainCopy& copy = chains_[record.id];
    copy.uploaded_at = context_.env.clock.Steady();
    if (!copy.uploaded || copy.uploaded->covered_revision != record.covered_revision) {
      copy.changed_at = copy.uploaded_at;
    }
    copy.uploaded = std::move(record);
  }
  return count;
}

Result<std::vector<Chain>> SegmentCopier::AddRecords(UploadBatch& batch, const CopiedArchive& state,
                                                     CopiedArchive& next, bool can_wait) {
  std::vector<Chain> records;
  const std::string folder = next.folder ? next.folder->name : "";
  for (const Chain& chain : listing_.chains) {
    const bool has_folder = folder.find(chain.id) != std::string::npos;
    // A reader lists only the last folder of a chain for its record.
    if (has_folder && next.folder != state.folder) chains_[chain.id].uploaded.reset();
    std::optional<Chain> record = FindDueRecord(chain, state, can_wait);
    if (!record) continue;
    if (!record->is_open()) {
      const std::string digest = FormatHex(LinkTo(DumpJson(WriteRecord(*record))));
      if (std::exchange(next.finals[chain.id], digest) == digest) {
        chains_[chain.id].uploaded = std::move(record);
        continue;
      }
    }
    WARDEN_RETURN_IF_ERROR(batch.Add(*record, has_folder && record->is_open() ? folder : ""));
    records.push_back(*std::move(record));
  }
  return records;
}

std::optional<Chain> SegmentCopier::FindDueRecord(const Chain& chain, const CopiedArchive& state,
                                                  bool can_wait) {
  const auto until = state.until.find(chain.id);
  if (chain.is_fetched() || until == state.until.end() || chain.periods.empty()) return {};
  ChainCopy& copy = chains_[chain.id];
  const auto is_there = [&](const Chain& each) { return each.covered_revision <= until->second; };
  while (copy.waiting.size() > 1 && is_there(copy.waiting[1])) copy.waiting.pop_front();
  // The record of an ended chain is final, whatever is missing. A quarantine does not wait.
  const bool is_final = !chain.is_open() && (state.pending == 0 || !chain.quarantined.empty());
  const Chain& record = is_final ? chain : copy.waiting.front();
  if (!is_there(record) && record.is_open()) return {};
  if (!copy.uploaded || HasNewFacts(*copy.uploaded, record)) return record;
  if (can_wait || copy.uploaded->covered == record.covered) return {};
  const SteadyTime now = context_.env.clock.Steady();
  // The first records after a start are frequent, because someone is probably watching.
  const auto billed_interval = std::min<Nanoseconds>((now - started_) / 10, kBilledRecordInterval);
  if (!destination_.remote.starts_with('/') && now - copy.uploaded_at < billed_interval) return {};
  const bool has_moved = copy.uploaded->covered_revision != record.covered_revision;
  const auto idle_interval = std::clamp<Nanoseconds>((now - copy.changed_at) / 10, kRecordInterval,
                                                     kIdleRecordIntervalMax);
  if (has_moved || now - copy.uploaded_at >= idle_interval) return record;
  return {};
}

// Whether the copy of a backup leads to the end of the record.
bool SegmentCopier::HasBase(const Chain& chain, const CopiedArchive& state) {
  const offsite::DestinationStore store(store_.files(), context_.catalogue, destination_.name);
  const Result<backup::SummaryPtr> summary = store.summary().Read(backup::Freshness::kRecent);
  if (!summary.ok()) return false;
  if (based_ == chain.id && based_on_.lock() == *summary) return true;
  based_.clear();
  based_on_ = *summary;
  const offsite::Ledger ledger = store.ReadLedger();
  const Result<offsite::Claims> claims = store.ReadClaims();
  if (!claims.ok()) return false;
  std::int64_t lowest = ReadDeleted(store_).until[chain.id];
  for (const Hole& hole : holes_) {
    if (hole.chain == chain.id) lowest = std::max(lowest, hole.last);
  }
  const std::int64_t newest = state.until.at(chain.id);
  // If the machine was set back, a backup from before the chain belongs to another history there.
  const bool is_link_only = !chain.follows.empty() && newest == chain.lowest_base();
  if (!chain.follows.empty() && !is_link_only) lowest = std::max(lowest, chain.lowest_base() + 1);
  const auto leads_there = [&](const backup::Brief& copy) {
    if (!claims->Has(copy.id)) return false;  // it may come from a clone
    if (ledger.lost.contains(copy.id) || !ledger.WithMarks(copy).verified()) return false;
    if (copy.revision < std::max(lowest, chain.lowest_base()) || copy.revision > newest)
      return false;
    const std::vector<backup::Brief> one = {copy};
    return !BackupsOn(chain, newest, one, {}).empty() &&
           FirstTimeAfter(one.front(), chain.periods.back());
  };
  const bool has_base = std::ranges::any_of((*summary)->backups, leads_there);
  if (has_base && !is_link_only) based_ = chain.id;
  return has_base;
}

bool SegmentCopier::IsCheckDue() {
  const SteadyTime now = context_.env.clock.Steady();
  const Standing standing = context_.board.Get();
  if (!standing.kept || standing.kept->holes.empty()) {
    damage_seen_.reset();
  } else if (!damage_seen_) {
    damage_seen_ = now;
    next_check_ = now + kCheckDelay;
  }
  return now >= next_check_;
}

Status SegmentCopier::CheckListing(const ArchiveDestination& there, CopiedArchive& state,
                                   const offsite::ScrubWindow& scrub, const Deadline& deadline) {
  const Chain* chain = listing_.Find(state.until.rbegin()->first);
  if (chain == nullptr) return {};
  Result<std::vector<Hole>> holes =
      there.ListHoles(*chain, state, {.suspects = holes_, .scrub = scrub}, deadline);
  // If the credentials cannot list, the copier of the backups reports the destination as unknown.
  if (!holes.ok()) return holes.error().code() == Code::kUnavailable ? holes.error() : Status();
  holes_ = *std::move(holes);
  state.holes.emplace();
  for (const Hole& hole : holes_) state.holes->push_back(hole.Describe());
  if (!holes_.empty()) state.covered.reset();
  based_.clear();
  return {};
}

Result<bool> SegmentCopier::Check(const ArchiveDestination& there, CopiedArchive& state,
                                  CheckOptions options, const Deadline& deadline) {
  if (state.until.empty()) return false;
  if (!there.abilities().can_repair) {
    WARDEN_RETURN_IF_ERROR(CheckListing(there, state, options.scrub, deadline));
    return false;
  }
  options.identity_file = context_.identity_file;
  std::vector<Hole>& suspects = options.suspects.emplace(holes_);
  if (const std::optional<Kept> kept = context_.board.Get().kept) {
    suspects.insert(suspects.end(), kept->lost.begin(), kept->lost.end());
  }
  state.shared.clear();
  WARDEN_ASSIGN_OR_RETURN(CheckReport report, there.Check(state, options, deadline));
  state.shared = std::move(report.shared);
  for (const std::string& repair : report.repairs) {
    context_.env.log.Log(LogLevel::kWarn, "an archive file was missing or damaged",
                         {{"etcd_cluster", context_.cluster}, {"repair", repair}});
  }
  for (const std::string& fault : report.awaited) {
    context_.env.log.Log(LogLevel::kWarn, "an archive file is missing or damaged",
                         {{"etcd_cluster", context_.cluster}, {"reason", fault}});
  }
  if (!report.repairs.empty()) context_.on_repair();
  holes_ = std::move(report.holes);
  if (!report.faults.empty() || !report.awaited.empty()) state.covered.reset();
  state.holes = std::move(report.faults);
  based_.clear();
  // The newest record of an open chain is small, so it is copied again instead of being checked.
  for (auto& [id, copy] : chains_) copy.uploaded.reset();
  return report.has_more;
}

}  // namespace warden::archive
