#include "exporter/archive/recorder.h"
#include "exporter/archive/deleted.h"
#include "exporter/archive/progress_record.h"
#include "exporter/backup/manifest.h"

#include <algorithm>
#include <random>
#include <span>

namespace warden::archive {
namespace {

// Written at once from this size on.
constexpr std::size_t kBufferBytes = std::size_t{256} << 10;
// Above it, all leases count as new again.
constexpr std::size_t kLeasesMax = 100'000;

constexpr Milliseconds kBatchedSyncTime{5'000};
// The periods are saved this often during a burst of revisions, and while none arrive.
constexpr Seconds kBusySaveInterval{2};
constexpr Seconds kIdleSaveInterval{5};
// Saving forces a sync, so under steady writes it waits for the next one, but only this long.
constexpr Seconds kSaveIntervalMax{6};
constexpr Seconds kLeasePatience{2};
constexpr Seconds kRestartPauseMax{300};

// The content of the revision without its deletions.
std::string KeepPuts(std::int64_t revision, std::string_view content) {
  std::string puts = EncodeRevision(revision, {});
  const Status read = ForEachRecord(content, [&](const ArchivedRecord& record) {
    if (!record.is_delete) AppendChange(puts, {.record = std::string(record.record)});
  });
  return read.ok() ? puts : std::string(content);
}

bool HasOnlyDeletions(std::int64_t revision, std::string_view content) {
  return KeepPuts(revision, content) == EncodeRevision(revision, {});
}

// Even without a segment, these times are recovery points: the cluster stayed at the base revision.
// That is common after a restore, because a bumped revision has no changes to serve as the link.
bool HasExactTimes(const std::vector<Period>& periods) {
  return !periods.empty() && !periods.back().is_inexact;
}

}  // namespace

Status Recorder::Resume() {
  chain_.reset();
  file_.reset();
  pending_revision_ = 0;
  buffer_.clear();
  sync_due_.reset();
  last_content_.clear();
  known_leases_.clear();  // the lives of some may have been in the buffer
  recorded_ = {};
  WARDEN_ASSIGN_OR_RETURN(ArchiveListing listing, store_.List());
  for (SegmentFile& segment : listing.segments) {
    if (!segment.is_open) continue;
    // After a power cut, the beginning of a segment that was already completed can reappear.
    const auto replaces = [&](const SegmentFile& other) {
      return !other.is_open && other.first == segment.first && other.chain == segment.chain &&
             store_.Read(other).IgnoreError("the open file is then kept").has_value();
    };
    if (std::ranges::any_of(listing.segments, replaces)) {
      WARDEN_RETURN_IF_ERROR(store_.Remove(segment));
      continue;
    }
    const Result<SegmentFile> complete = store_.Complete(segment, options_.keys());
    if (complete.ok()) {
      segment = *complete;
    } else if (complete.error().code() == Code::kDataLoss) {
      // A crash before the header was written leaves an empty file.
      WARDEN_RETURN_IF_ERROR(store_.Remove(segment));
    } else {
      return complete.error();
    }
  }
  const Chain* newest = nullptr;
  for (Chain& chain : listing.chains) {
    if (!chain.is_fetched()) newest_id_ = std::max(newest_id_, chain.id_time());
    if (!chain.is_open() || chain.is_fetched()) continue;
    if (newest != nullptr && chain.follows == newest->id &&
        listing.NewestCompleteOf(chain) == nullptr) {
      WARDEN_RETURN_IF_ERROR(store_.Remove(chain));  // a crash came before its link
      continue;
    }
    if (newest != nullptr) WARDEN_RETURN_IF_ERROR(Close(*newest, "another chain has begun"));
    newest = &chain;
  }
  return newest == nullptr ? Status() : ContinueChain(*newest, listing);
}

Status Recorder::Close(Chain chain, const std::string& reason) const {
  chain.ended = reason;
  chain.ended_at = clock_.Now();
  return store_.Save(chain);
}

Status Recorder::ContinueChain(const Chain& chain, const ArchiveListing& listing) {
  const SegmentFile* last = listing.NewestCompleteOf(chain);
  const bool is_empty = last == nullptr && chain.covered_revision <= chain.RecordedAfter();
  if (is_empty && !HasExactTimes(chain.periods)) return store_.Remove(chain);
  if (!is_empty && (last == nullptr || last->last < chain.covered_revision)) {
    return Close(chain, "the newest segment is missing");
  }
  if (!chain.quarantined.empty()) return Close(chain, chain.quarantined);
  if (last != nullptr) {
    const Result<Segment> segment = store_.Read(*last);
    if (!segment.ok()) return Close(chain, segment.error().message());
    segment->ForEach([&](const ArchivedRevision& revision) {
      if (revision.revision == segment->last()) last_content_ = revision.content;
      return true;
    });
    last_ = segment->last();
  }
  const std::int64_t newest = is_empty ? chain.lowest_base() : last_;
  UseChain(chain, is_empty ? chain.after : last_, newest);
  is_inherited_ = !options_.writer.empty() && chain.writer != options_.writer;
  if (!is_inherited_ || chain.periods.empty()) return {};
  // The periods of the next chain begin where those of this chain end.
  Period end = chain.periods.back();
  // After a long pause, the machine may have been set back over a time with writes.
  if (clock_.Now() - end.to > kRestartPauseMax) end.last_revision = 0;
  end.from = end.to;
  end.first_revision = end.last_revision;
  end.clock_step = 0;
  tracker_.emplace(clock_, std::vector{end}, newest);
  return {};
}

std::string Recorder::NewChainId() {
  // The ids keep the order of the chains, even if the clock was set back.
  newest_id_ = std::max<WallTime>(clock_.Now(), newest_id_ + Milliseconds(1));
  return backup::MakeId(newest_id_, std::random_device()());
}

Status Recorder::TakeOver() {
  if (!std::exchange(is_inherited_, false)) return {};
  const Chain earlier = *chain_;
  const bool is_empty = last_content_.empty();
  Chain next{.id = NewChainId(),
             .cluster_id = earlier.cluster_id,
             .after = is_empty ? earlier.after : last_ - 1,
             .periods = tracker_->periods(),
             .quota_bytes = earlier.quota_bytes,
             .begins_with_link = !is_empty || earlier.begins_with_link,
             .writer = options_.writer,
             .follows = earlier.id};
  next.began_at = clock_.Now() - next.StepsBack();
  next.periods.clear();
  WARDEN_RETURN_IF_ERROR(store_.Save(next));
  recorded_.chain = next.id;
  recorded_.after = recorded_.completed = next.after;
  chain_ = std::move(next);
  if (!is_empty) WARDEN_RETURN_IF_ERROR(Append(last_, std::exchange(last_content_, {})));
  WARDEN_RETURN_IF_ERROR(Sync());
  return Close(earlier, "etcd-warden was restarted");
}

WallTime Recorder::LastSeen() const {
  return chain_ ? std::max({recorded_.covered, chain_->covered, chain_->begun()}) : clock_.Now();
}

void Recorder::UseChain(Chain chain, std::int64_t last, std::int64_t newest) {
  tracker_.emplace(clock_, chain.periods, newest);
  is_inherited_ = false;
  saved_periods_ = 0;
  last_ = last;
  recorded_ = {.chain = chain.id,
               .cluster_id = chain.cluster_id,
               .after = chain.after,
               .revision = last,
               .received = last,
               .completed = last};
  chain_ = std::move(chain);
}

Result<std::int64_t> Recorder::WatchFrom(std::int64_t newest) {
  if (chain_ && last_content_.empty() && HasExactTimes(tracker_->periods())) {
    if (newest == chain_->lowest_base()) {
      begin_at_ = chain_->begins_with_link ? newest : 0;
      return last_ + 1;
    }
    // Without an archived revision, nothing shows that the new ones continue the same history.
    WARDEN_RETURN_IF_ERROR(End("the first changes were made while archiving was interrupted"));
  } else if (chain_ && last_content_.empty()) {
    WARDEN_RETURN_IF_ERROR(store_.Remove(*chain_));
    chain_.reset();
    recorded_ = {};
  }
  // No transaction has made revision 1. With the newest revision, a chain can be compared with
  // others.
  begin_at_ = newest > 1 && !skips_newest_ ? newest : 0;
  return chain_ ? last_ : begin_at_;
}

Status Recorder::Begin(const etcd::WatchMessage& message) {
  const std::int64_t after = begin_at_ > 0 ? begin_at_ - 1 : message.revision;
  UseChain({.id = NewChainId(),
            .cluster_id = message.cluster_id,
            .after = after,
            .begins_with_link = begin_at_ > 0,
            .writer = options_.writer},
           after, std::max(after, begin_at_));
  last_content_.clear();
  is_resuming_ = false;
  skips_newest_ = false;
  return store_.Save(*chain_);
}

void Recorder::NoteArrival(const etcd::WatchMessage& message) {
  const SteadyTime now = clock_.Steady();
  const WallTime arrived = clock_.Now() - (now - message.arrived.value_or(now));
  // The two clocks are read one after the other, which must not put the times out of order.
  const bool is_jitter = arrived < arrived_ && arrived_ - arrived < Milliseconds(50);
  if (!is_jitter) arrived_ = arrived;
}

Status Recorder::Accept(const etcd::WatchMessage& message) {
  NoteArrival(message);
  if (message.is_first) {
    // What came of a revision over an earlier connection comes again.
    pending_revision_ = 0;
    waiting_since_.reset();
    is_resuming_ = chain_ && !last_content_.empty();
    if (!chain_) WARDEN_RETURN_IF_ERROR(Begin(message));
    tracker_->ForgetPulses();
  }
  if (!chain_) return {Code::kInternal, "events arrived before the watch was acknowledged"};
  if (message.cluster_id != chain_->cluster_id) {
    return {Code::kAborted, "the endpoint belongs to another cluster now"};
  }
  for (const etcd::KeyEvent& event : message.events) {
    if (pending_revision_ != event.revision) {
      WARDEN_RETURN_IF_ERROR(AppendRevision());
      pending_revision_ = event.revision;
      pending_ = EncodeRevision(event.revision, {});
    }
    AppendChange(pending_, event);
    if (event.lease == 0 || !known_leases_.insert(event.lease).second) continue;
    new_leases_.push_back(event.lease);
    if (known_leases_.size() > kLeasesMax) known_leases_.clear();
  }
  return message.ends_a_revision ? AppendRevision() : Status();
}

void Recorder::NotePulse(const Pulse& pulse) {
  if (!chain_) return;
  // Until the newest revision has come again, the cluster may have another history. A revision of
  // deletions may not come at all (see IsKnown).
  if (!is_resuming_ || HasOnlyDeletions(last_, last_content_)) return tracker_->Add(pulse);
  if (!waiting_since_) waiting_since_ = pulse.steady;
}

std::optional<SteadyTime> Recorder::waiting_since() const {
  if (!chain_) return std::nullopt;
  return is_resuming_ && waiting_since_ ? waiting_since_ : tracker_->waiting_since();
}

bool Recorder::IsKnown(std::string_view content) const {
  if (content == last_content_) return true;
  // Before 3.4.36 and 3.5.18, etcd leaves out the deletions at the revision of a compaction. If the
  // history is another one nevertheless, the next backup shows it.
  return content == KeepPuts(last_, last_content_);
}

Status Recorder::AppendRevision() {
  const std::int64_t revision = std::exchange(pending_revision_, 0);
  if (revision == 0) return {};
  std::string content = std::exchange(pending_, {});
  if (is_resuming_ && revision >= last_) {
    is_resuming_ = false;
    // For the reason above, a revision of deletions only does not come at all.
    const bool is_left_out = revision == last_ + 1 && HasOnlyDeletions(last_, last_content_);
    const bool is_same = revision == last_ && IsKnown(content);
    if (!is_same && !is_left_out) {
      return {Code::kAborted,
              "revision " + std::to_string(last_) +
                  " differs from the archive: the cluster was restored or lost data"};
    }
  }
  // Old versions of etcd send some revisions twice.
  if (revision <= last_) return {};
  // And they leave out deletions at the revision of a compaction: then the chain begins behind it.
  if (last_content_.empty() && revision == last_ + 2 && revision == begin_at_ + 1) {
    WARDEN_RETURN_IF_ERROR(Change(chain_->id, [&](Chain& chain) {
      chain.after = begin_at_;
      chain.begins_with_link = false;
    }));
    last_ = begin_at_;
    recorded_.after = last_;
  }
  if (revision == last_ + 1) return Append(revision, std::move(content));
  return {Code::kDataLoss, "the watch went from revision " + std::to_string(last_) +
                               " to revision " + std::to_string(revision)};
}

Status Recorder::Append(std::int64_t revision, std::string content) {
  WARDEN_RETURN_IF_ERROR(TakeOver());
  if (!file_) WARDEN_RETURN_IF_ERROR(Open(revision));
  buffer_ += EncodeFrameHead(arrived_, content, tracker_->Arrive(revision));
  if (content.size() < kBufferBytes) {
    buffer_ += content;
  } else {
    WARDEN_RETURN_IF_ERROR(Flush());
    WARDEN_RETURN_IF_ERROR(file_->Append(std::as_bytes(std::span(content))));
    open_.size_bytes += content.size();
  }
  last_ = revision;
  last_content_ = std::move(content);
  recorded_.received = last_;
  PlanSync();
  return buffer_.size() < kBufferBytes ? Status() : Flush();
}

void Recorder::NoteLease(const LeaseLife& lease) {
  if (!file_) return lives_.push_back(lease);
  buffer_ += EncodeLease(clock_.Now(), lease.lease, lease.seconds);
  PlanSync();
}

Status Recorder::Open(std::int64_t first) {
  const Files::Path path = store_.OpenPath(chain_->id, first);
  WARDEN_ASSIGN_OR_RETURN(file_, store_.files().Create(path));
  is_name_synced_ = false;
  open_ = {.name = path.filename(),
           .chain = chain_->id,
           .first = first,
           .last = 0,
           .size_bytes = 0,
           .is_open = true};
  opened_ = clock_.Steady();
  buffer_ = EncodeHeader({.cluster_id = chain_->cluster_id,
                          .first = first,
                          .link = last_content_.empty() ? "" : LinkTo(last_content_)});
  for (const LeaseLife& life : std::exchange(lives_, {})) {
    buffer_ += EncodeLease(clock_.Now(), life.lease, life.seconds);
  }
  return {};
}

Status Recorder::Flush() {
  if (buffer_.empty()) return {};
  WARDEN_RETURN_IF_ERROR(file_->Append(std::as_bytes(std::span(buffer_))));
  open_.size_bytes += buffer_.size();
  buffer_.clear();
  return {};
}

void Recorder::PlanSync() {
  if (sync_due_) return;
  const SteadyTime now = clock_.Steady();
  const Milliseconds delay = sync_credit_.IsAvailable(now) ? Milliseconds(0) : kBatchedSyncTime;
  sync_due_ = now + std::max(options_.sync_time, delay);
  sync_credit_.Spend(now);
}

void Recorder::NoteSynced() {
  sync_due_.reset();
  recorded_.revision = last_;
}

Status Recorder::Sync() {
  if (!sync_due_) return {};
  WARDEN_RETURN_IF_ERROR(Flush());
  WARDEN_RETURN_IF_ERROR(file_->Sync());
  // In this order, one journal commit covers both the file and its name.
  if (!is_name_synced_) WARDEN_RETURN_IF_ERROR(store_.files().SyncDirectory(store_.directory()));
  is_name_synced_ = true;
  NoteSynced();
  return {};
}

Status Recorder::Complete() {
  if (!file_) return {};
  // The compressed segment is synced, so the rest of this file never has to reach the disk.
  WARDEN_RETURN_IF_ERROR(Flush());
  WARDEN_RETURN_IF_ERROR(file_->Close());
  file_.reset();
  WARDEN_ASSIGN_OR_RETURN(const SegmentFile complete, store_.Complete(open_, options_.keys()));
  // Without a sync, this is the only sign of a failed write. The next watch fetches the rest again.
  if (complete.last != last_) return {Code::kUnavailable, open_.name + " was not fully written"};
  NoteSynced();
  recorded_.completed = last_;
  return {};
}

std::optional<SteadyTime> Recorder::NextLook() const {
  if (!file_) return std::nullopt;
  const SteadyTime end = opened_ + options_.segment_time;
  return sync_due_ ? std::min(end, *sync_due_) : end;
}

bool Recorder::ArePeriodsDue(SteadyTime now, bool has_synced) const {
  if (!chain_ || tracker_->periods().empty()) return false;
  if (tracker_->begun() != saved_periods_) return true;
  const Period& period = tracker_->periods().back();
  if (period.to == chain_->covered) return false;
  const bool is_busy = period.last_revision != chain_->covered_revision;
  if (is_busy && (has_synced || save_credit_.IsAvailable(now))) {
    return now - saved_ >= kBusySaveInterval;
  }
  return now - saved_ >= (sync_due_ ? kSaveIntervalMax : kIdleSaveInterval);
}

Status Recorder::SavePeriods() {
  if (!chain_ || tracker_->begun() == 0) return {};
  WARDEN_RETURN_IF_ERROR(TakeOver());
  WARDEN_RETURN_IF_ERROR(Sync());
  const bool is_new_period = saved_periods_ != tracker_->begun();
  if (is_new_period) {
    saved_periods_ = tracker_->begun();
    const std::int64_t link = chain_->follows.empty() ? 0 : chain_->lowest_base();
    tracker_->ForgetUntil(std::max(link, ReadDeleted(store_).until[chain_->id]));
  }
  saved_ = clock_.Steady();
  const Period& period = tracker_->periods().back();
  if (period.last_revision != chain_->covered_revision) save_credit_.Spend(saved_);
  chain_->periods = tracker_->periods();
  chain_->covered = period.to;
  chain_->covered_revision = period.last_revision;
  if (quota_bytes_ > 0) chain_->quota_bytes = quota_bytes_;
  // Under steady writes, the next segment syncs the directory, and revisions carry their own times.
  const Files::Path path = store_.directory() / (chain_->id + ".json");
  WARDEN_RETURN_IF_ERROR(is_new_period || save_credit_.IsAvailable(saved_)
                             ? store_.Save(*chain_)
                             : SaveProgress(store_.files(), path, WriteRecord(*chain_)));
  // The file has whole milliseconds.
  recorded_.period_from = std::chrono::floor<Milliseconds>(period.from);
  recorded_.covered = std::chrono::floor<Milliseconds>(period.to);
  return {};
}

Status Recorder::Look(bool awaits_leases) {
  const SteadyTime now = clock_.Steady();
  WARDEN_RETURN_IF_ERROR(Flush());
  const bool is_full = open_.size_bytes >= options_.segment_bytes;
  const Nanoseconds age_max = options_.segment_time + (awaits_leases ? kLeasePatience : Seconds(0));
  const bool completes = file_ && (is_full || now - opened_ >= age_max);
  const bool syncs = completes || (sync_due_ && now >= *sync_due_);
  if (syncs) WARDEN_RETURN_IF_ERROR(completes ? Complete() : Sync());
  return ArePeriodsDue(now, syncs) ? SavePeriods() : Status();
}

Status Recorder::Finish() {
  WARDEN_RETURN_IF_ERROR(SavePeriods());
  return Complete();
}

Status Recorder::Change(const std::string& id, const std::function<void(Chain&)>& change) {
  if (chain_ && chain_->id == id) {
    change(*chain_);
    return store_.Save(*chain_);
  }
  Result<Chain> ended = store_.Load(id);
  if (!ended.ok()) return ended.error().code() == Code::kNotFound ? Status() : ended.error();
  change(*ended);
  return store_.Save(*ended);
}

Status Recorder::End(const std::string& reason, Ending ending) {
  if (!chain_) return {};
  WARDEN_RETURN_IF_ERROR(Finish());
  chain_->is_abandoned = ending == Ending::kAbandoned;
  WARDEN_RETURN_IF_ERROR(Close(*chain_, reason));
  skips_newest_ = ending == Ending::kUnreceivable;
  chain_.reset();
  recorded_ = {};
  return {};
}

}  // namespace warden::archive
