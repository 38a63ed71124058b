#include "exporter/archive/copies.h"

#include <algorithm>
#include <utility>

#include "exporter/archive/bases.h"
#include "exporter/archive/deleted.h"
#include "exporter/base/text.h"
#include "exporter/offsite/store.h"

namespace warden::archive {
namespace {

constexpr Milliseconds kCopyPoll{1'000};
constexpr Milliseconds kCopyRetryMax{20'000};
constexpr std::chrono::minutes kCopyTime{10};
// The record of an idle chain is copied less and less often.
constexpr Seconds kRecordInterval{8};
constexpr Seconds kIdleRecordIntervalMax{300};
constexpr std::size_t kWaitingRecordsMax = 100;
constexpr std::chrono::minutes kCheckInterval{60};
// Also the time between a damage here and its repair, in which Prometheus sees the damage.
constexpr std::chrono::minutes kCheckDelay{1};
// An hour brings 360 segments at most, so the checks catch up.
constexpr std::size_t kReadsOfOneCheck = 500;
constexpr std::size_t kChecksForOneReadOfBases = 24;

// Whether the records differ in more than the end of their last period.
bool HasNewFacts(const Chain& before, const Chain& now) {
  return before.ended != now.ended || before.quarantined != now.quarantined ||
         before.proven != now.proven || before.periods.size() != now.periods.size();
}

}  // namespace

SegmentCopier::SegmentCopier(CopierTools tools, const ArchiveStore& store,
                             config::DestinationConfig destination)
    : tools_(std::move(tools)), store_(store), destination_(std::move(destination)) {}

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
  there.SaveState(state).ok();  // at worst, a segment is copied twice
}

void SegmentCopier::Run(const std::stop_token& stop) {
  Milliseconds pause = kCopyPoll;
  while (!stop.stop_requested()) {
    pause = Look(stop).ok() ? kCopyPoll : std::min(pause * 2, kCopyRetryMax);
    Pause(pause, stop);
  }
}

Status SegmentCopier::Look(const std::stop_token& stop) {
  const ArchiveDestination there(store_, tools_.catalogue, destination_, tools_.keys());
  CopiedArchive state = is_loaded_ ? this->state() : there.LoadState();
  if (!std::exchange(is_loaded_, true)) {
    // An earlier version has not recorded where its copies are.
    next_check_ = tools_.clock.Steady() + (state.remote.empty() ? Seconds(0) : kCheckDelay);
    state.remote = destination_.remote;
  }
  Status round = CopyNew(there, state, stop);
  if (round.ok() && IsCheckDue()) {
    const Status checked = Check(there, state, {tools_.clock.Steady() + kCopyTime, stop});
    check_error_ = checked.ok() ? "" : "check the copies: " + ToSingleLine(checked.message());
    next_check_ = tools_.clock.Steady() + (checked.ok() ? kCheckInterval : kCheckDelay);
  }
  if (stop.stop_requested()) return round;
  const std::string error = round.ok() ? check_error_ : ToSingleLine(round.message());
  if (error != std::exchange(state.error, error) && !error.empty()) {
    tools_.log.Log(
        LogLevel::kError, "cannot copy the archive",
        {{"etcd_cluster", tools_.cluster}, {"destination", destination_.name}, {"error", error}});
  }
  Publish(there, state);
  return round;
}

Status SegmentCopier::CopyNew(const ArchiveDestination& there, CopiedArchive& state,
                              const std::stop_token& stop) {
  const auto in_time = [&] {
    return Deadline{.at = tools_.clock.Steady() + kCopyTime, .stop = stop};
  };
  WARDEN_ASSIGN_OR_RETURN(const ArchiveListing listing, store_.List());
  std::erase_if(chains_, [&](const auto& each) { return listing.Find(each.first) == nullptr; });
  std::vector<const SegmentFile*> pending;
  for (const Chain& chain : listing.chains) {
    if (chain.is_fetched()) continue;
    std::deque<Chain>& waiting = chains_[chain.id].waiting;
    if (waiting.size() == kWaitingRecordsMax) waiting.pop_back();
    if (!waiting.empty() && waiting.back().covered == chain.covered) waiting.pop_back();
    waiting.push_back(chain);
    const auto until = state.until.find(chain.id);
    for (const SegmentFile& segment : listing.SegmentsOf(chain)) {
      const bool is_copied = until != state.until.end() && segment.last <= until->second;
      if (!segment.is_open && !is_copied) pending.push_back(&segment);
    }
    // A quarantine does not wait for other files.
    if (!chain.quarantined.empty())
      WARDEN_RETURN_IF_ERROR(CopyRecord(there, chain, state, in_time()));
  }
  state.pending = pending.size();
  for (const SegmentFile* segment : pending) {
    const Status copied = there.Upload(*segment, in_time());
    if (!copied.ok() && copied.code() != Code::kAborted) return copied;
    // A damaged segment must not hold up the later ones. The check reports the hole.
    if (!copied.ok()) {
      holes_.push_back({segment->chain, segment->first, segment->last});
      based_.clear();
      next_check_ = {};
    }
    state.until[segment->chain] = segment->last;
    --state.pending;
    state.last_success = tools_.clock.Now();
    Publish(there, state);
  }
  for (const Chain& chain : listing.chains) {
    if (!chain.is_fetched()) WARDEN_RETURN_IF_ERROR(CopyRecord(there, chain, state, in_time()));
  }
  return {};
}

Status SegmentCopier::CopyRecord(const ArchiveDestination& there, const Chain& chain,
                                 CopiedArchive& state, const Deadline& deadline) {
  const auto until = state.until.find(chain.id);
  if (until == state.until.end() || chain.periods.empty()) return {};
  ChainCopy& copy = chains_[chain.id];
  const auto is_there = [&](const Chain& each) { return each.covered_revision <= until->second; };
  while (copy.waiting.size() > 1 && is_there(copy.waiting[1])) copy.waiting.pop_front();
  Chain record = copy.waiting.front();
  // The record of an ended chain is final, whatever is missing.
  if (!chain.is_open() && (state.pending == 0 || !chain.quarantined.empty())) record = chain;
  if (!is_there(record) && record.is_open()) return {};
  const SteadyTime now = tools_.clock.Steady();
  const bool has_moved =
      !copy.uploaded || copy.uploaded->covered_revision != record.covered_revision;
  const Nanoseconds interval =
      has_moved ? Nanoseconds(0)
                : std::clamp<Nanoseconds>((now - copy.changed_at) / 10, kRecordInterval,
                                          kIdleRecordIntervalMax);
  const bool is_due =
      !copy.uploaded || HasNewFacts(*copy.uploaded, record) ||
      (copy.uploaded->covered != record.covered && now - copy.uploaded_at >= interval);
  if (is_due) {
    WARDEN_RETURN_IF_ERROR(there.Upload(record, deadline));
    copy.uploaded = record;
    copy.uploaded_at = now;
    if (has_moved) copy.changed_at = now;
  }
  if (chain.is_open() && HasBase(*copy.uploaded, state)) state.covered = copy.uploaded->covered;
  return {};
}

// Whether the copy of a backup leads to the end of the record.
bool SegmentCopier::HasBase(const Chain& chain, const CopiedArchive& state) {
  if (based_ == chain.id) return true;
  const auto copies =
      offsite::DestinationStore(store_.files(), tools_.catalogue, destination_.name).List();
  if (!copies.ok()) return false;
  std::int64_t lowest = ReadDeleted(store_).until[chain.id];
  for (const Hole& hole : holes_) {
    if (hole.chain == chain.id) lowest = std::max(lowest, hole.last);
  }
  for (const backup::Manifest* base : BackupsOn(chain, state.until.at(chain.id), *copies, {})) {
    if (*base->revision >= lowest && FirstTimeAfter(*base, chain.periods.back())) based_ = chain.id;
  }
  return based_ == chain.id;
}

bool SegmentCopier::IsCheckDue() {
  const SteadyTime now = tools_.clock.Steady();
  const Standing standing = tools_.board.Get();
  if (!standing.kept || standing.kept->holes.empty()) {
    damage_seen_.reset();
  } else if (!damage_seen_) {
    damage_seen_ = now;
    next_check_ = now + kCheckDelay;
  }
  return now >= next_check_;
}

Status SegmentCopier::Check(const ArchiveDestination& there, CopiedArchive& state,
                            const Deadline& deadline) {
  if (state.until.empty()) return {};
  WARDEN_RETURN_IF_ERROR(there.RemoveOld(state, deadline));
  if (destination_.put_only) return {};
  std::vector<Hole> suspects = holes_;
  if (const std::optional<Kept> kept = tools_.board.Get().kept) {
    suspects.insert(suspects.end(), kept->lost.begin(), kept->lost.end());
  }
  WARDEN_ASSIGN_OR_RETURN(CheckReport report,
                          there.Check(state,
                                      {.suspects = std::move(suspects),
                                       .reads_max = kReadsOfOneCheck,
                                       .after = last_read_,
                                       .reads_bases = ++checks_ % kChecksForOneReadOfBases == 0,
                                       .identity_file = tools_.identity_file},
                                      deadline));
  for (const std::string& repair : report.repairs) {
    tools_.log.Log(LogLevel::kWarn, "a file of the archive was missing or damaged",
                   {{"etcd_cluster", tools_.cluster}, {"repair", repair}});
  }
  for (const std::string& fault : report.awaited) {
    tools_.log.Log(LogLevel::kWarn, "a file of the archive is missing or damaged",
                   {{"etcd_cluster", tools_.cluster}, {"reason", fault}});
  }
  if (!report.repairs.empty()) tools_.on_repair();
  last_read_ = report.last_read;
  holes_ = std::move(report.holes);
  if (!report.faults.empty() || !report.awaited.empty()) state.covered.reset();
  state.holes = std::move(report.faults);
  based_.clear();
  // The records are small, so they are copied again instead of being checked.
  for (auto& [id, copy] : chains_) copy.uploaded.reset();
  return {};
}

}  // namespace warden::archive
