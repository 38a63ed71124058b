#include "exporter/archive/follower.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "exporter/base/text.h"

namespace warden::archive {
namespace {

constexpr Seconds kAnswerTime{5};
constexpr Milliseconds kRetryFirst{250};
constexpr Milliseconds kRetryLast{4'000};
// The free space is checked after this many bytes, and after this time.
constexpr std::uint64_t kSpaceCheckBytes = disk::kMarginBytes / 16;
constexpr Seconds kSpaceInterval{5};
// Of so many watches in a row that leave out a revision, the chain ends.
constexpr int kGapsMax = 2;
// A member that sends nothing for so long is left. The time doubles with each such watch in a row,
// because a very large revision needs longer. After the last one, the chain ends.
constexpr Seconds kPatience{10};
constexpr int kStallsMax = 4;
// Between two looks at the pulses. A message ends the rest.
constexpr Milliseconds kBusyRest{500};
constexpr Milliseconds kIdleRest{5'000};
constexpr Milliseconds kRestMin{20};
constexpr Milliseconds kBatchInterval{25};
// After a larger batch, a pause could fill the watch's read-ahead buffer and limit the throughput.
constexpr std::size_t kBatchBytesMax = std::size_t{256} << 10;

etcd::RpcError EndedBy(const Status& status) {
  return {.reason = etcd::Reason::kCanceled, .code = status.code(), .message = status.message()};
}

}  // namespace

Nanoseconds Follower::Run(const std::stop_token& stop) {
  const SteadyTime now = context_.env.clock.Steady();
  if (!stream_ && now < next_watch_) return next_watch_ - now;
  // A batch is put off only once. A second wakeup has another cause, such as the end of the watch.
  if (const SteadyTime due = std::exchange(watch_.next_batch, {}); now < due) return due - now;
  const std::optional<Status> end = Follow(stop);
  if (!end) PlanNextBatch(now);
  if (!end || stop.stop_requested()) return Rest();
  pause_ = attempts_ == 0 ? kRetryFirst : std::clamp(pause_ * 2, 2 * kRetryFirst, kRetryLast);
  Report(*end);
  next_watch_ = context_.env.clock.Steady() + pause_;
  return pause_;
}

// Waking a thread for each message costs more than recording it. Messages wait only while a sync is
// pending, and never past it, so they are durable just as soon. They keep their arrival times.
void Follower::PlanNextBatch(SteadyTime now) {
  const bool is_large = std::exchange(watch_.batch_bytes, 0) > kBatchBytesMax;
  const bool is_synced = recorder_.recorded().revision == recorder_.recorded().received;
  if (is_large || is_synced) return;
  watch_.next_batch = std::min(now + kBatchInterval, recorder_.NextLook().value_or(now));
}

Nanoseconds Follower::Rest() const {
  const SteadyTime now = context_.env.clock.Steady();
  const bool is_idle = watch_.began && now - watch_.last_message > kPatience &&
                       !recorder_.waiting_since() && !context_.board.NextAskedLease();
  const Nanoseconds rest = is_idle ? kIdleRest : kBusyRest;
  const std::optional<SteadyTime> due = recorder_.NextLook();
  return due ? std::clamp<Nanoseconds>(*due - now, kRestMin, rest) : rest;
}

void Follower::Report(const Status& trouble) {
  const std::string text = ToSingleLine(trouble.message());
  context_.board.SetFollowing(false, text);
  if (text == std::exchange(reported_, text) || trouble.ok()) return;
  context_.env.log.Log(LogLevel::kWarn, "archiving is interrupted; retrying",
                       {{"etcd_cluster", context_.cluster}, {"error", trouble}});
}

Status Follower::Recording(Status result) {
  if (result.ok()) {
    const Recorded& now = recorder_.recorded();
    context_.board.SetRecorded(now);
    const bool has_changed = now.chain != announced_.chain || now.covered != announced_.covered ||
                             now.completed != announced_.completed;
    if (has_changed && context_.on_change) context_.on_change(std::exchange(announced_, now), now);
  } else {
    is_resumed_ = false;
    watch_.failure = result;
  }
  return result;
}

Status Follower::End(const std::string& reason, Ending ending) {
  // No member has continued the chain since one contradicted it.
  if (!std::exchange(dissenters_, {}).empty()) ending = Ending::kAbandoned;
  context_.env.log.Log(LogLevel::kWarn, "the archive will start a new chain with the next backup",
                       {{"etcd_cluster", context_.cluster},
                        {"chain", recorder_.recorded().chain},
                        {"reason", reason}});
  if (ending == Ending::kAbandoned && context_.on_other_history) {
    Recorded last = recorder_.recorded();
    last.covered = recorder_.LastSeen();
    context_.on_other_history(last, reason);
  }
  gaps_ = 0;
  stalls_ = 0;
  return Recording(recorder_.End(reason, ending));
}

Status Follower::Prepare() {
  if (!is_resumed_) {
    WARDEN_RETURN_IF_ERROR(CheckFreeSpace());
    WARDEN_RETURN_IF_ERROR(Recording(recorder_.Resume()));
    is_resumed_ = true;
  }
  return ApplyJudgements();
}

Status Follower::CheckChain(const std::vector<snapshot::Source>& members, std::int64_t newest) {
  if (!recorder_.has_chain()) return {};
  const Recorded& recorded = recorder_.recorded();
  const std::uint64_t cluster_id = members.front().status.cluster_id;
  if (cluster_id != recorded.cluster_id) {
    return End("the cluster now has the id " + FormatId(cluster_id), Ending::kAbandoned);
  }
  // Some versions of etcd answer a linearizable read with old data after a pause.
  const bool has_revision = std::ranges::any_of(members, [&](const snapshot::Source& member) {
    return member.works && member.status.revision >= recorded.received;
  });
  if (newest < recorded.received && !has_revision) {
    return End("the cluster went back to revision " + std::to_string(newest), Ending::kAbandoned);
  }
  // Each revision needs a raft entry, so only a restore can raise the revision by more.
  const etcd::MemberStatus& status = members.front().status;
  const auto entries = static_cast<std::int64_t>(status.raft_index);
  if (entries > 0 && status.revision - recorded.received > entries + kBehindMax) {
    return End("a restore bumped the revision to " + std::to_string(newest), Ending::kAbandoned);
  }
  const std::int64_t behind = newest - recorded.received;
  if (behind <= kBehindMax) return {};
  return End("the archive was " + std::to_string(behind) + " revisions behind", Ending::kGap);
}

std::vector<snapshot::Source> Follower::ListCandidates(
    std::vector<snapshot::Source> members) const {
  // A learner refuses the watch, and a member that is behind would send older revisions first.
  const std::int64_t received = recorder_.recorded().received;
  std::erase_if(members, [&](const snapshot::Source& member) {
    return member.status.is_learner || member.status.revision < received;
  });
  // A member that does not work accepts a watch, and sends nothing.
  if (std::ranges::any_of(members, &snapshot::Source::works)) {
    std::erase_if(members, [](const snapshot::Source& member) { return !member.works; });
  }
  // One dissenter may only be corrupt, so the others are asked first.
  const auto dissents = [&](const snapshot::Source& member) {
    return dissenters_.contains(member.endpoint.url);
  };
  if (!std::ranges::all_of(members, dissents)) std::erase_if(members, dissents);
  return members;
}

Status Follower::CheckFreeSpace() {
  WARDEN_RETURN_IF_ERROR(context_.env.files.MakeDirectories(store_.directory()));
  return store_.CheckSpaceToRecord(std::exchange(unchecked_bytes_, 0));
}

Status Follower::BeginWatch(const std::stop_token& stop) {
  ++attempts_;
  WARDEN_RETURN_IF_ERROR(Prepare());
  const auto in_time = [&] {
    return Deadline{.at = context_.env.clock.Steady() + kAnswerTime, .stop = stop};
  };
  // This comes first, because it also lets gRPC connect again in the background (etcd/channel.h).
  WARDEN_ASSIGN_OR_RETURN(const std::vector<snapshot::Source> members,
                          context_.find_members(in_time()));
  WARDEN_ASSIGN_OR_RETURN(const std::int64_t newest,
                          context_.watcher.Newest(members.front().status.cluster_id, in_time()));
  WARDEN_RETURN_IF_ERROR(CheckChain(members, newest));
  const std::vector<snapshot::Source> candidates = ListCandidates(members);
  if (candidates.empty()) {
    return {Code::kUnavailable, "no member has reached revision " +
                                    std::to_string(recorder_.recorded().received) + " yet"};
  }
  const snapshot::Source& member = candidates[(attempts_ - 1) % candidates.size()];
  store_.NoteDatabaseSize(static_cast<std::uint64_t>(member.status.db_bytes));
  WARDEN_RETURN_IF_ERROR(CheckFreeSpace());
  if (member.status.quota_bytes) recorder_.NoteQuota(*member.status.quota_bytes);
  watch_ = {.seen = newest,
            .fragments_until = needs_fragments_ ? newest : 0,
            .url = member.endpoint.url,
            .candidates = candidates.size()};
  const Result<std::int64_t> from = recorder_.WatchFrom(newest);
  WARDEN_RETURN_IF_ERROR(Recording(from.status()));
  stream_ = context_.watcher.Watch(
      member.endpoint, {.from = *from, .in_fragments = needs_fragments_, .on_news = context_.wake});
  return {};
}

std::optional<Status> Follower::Follow(const std::stop_token& stop) {
  if (!stream_) {
    if (Status begun = BeginWatch(stop); !begun.ok()) return begun;
  }
  const std::optional<etcd::RpcError> end =
      stream_->Deliver([this](const etcd::WatchMessage& message) { return Take(message); }, stop);
  if (end) return EndWatch(*end);
  const Status looked = Look();
  return looked.ok() ? std::nullopt : std::optional(EndWatch(EndedBy(looked)));
}

Status Follower::EndWatch(const etcd::RpcError& end) {
  stream_.reset();
  WARDEN_RETURN_IF_ERROR(AfterWatch(end));
  return etcd::ToStatus(end).WithContext(watch_.url);
}

void Follower::Finish() {
  const std::stop_source stopped;
  stopped.request_stop();
  // The last look takes the last pulses.
  if (!stream_ || Follow(stopped.get_token())) return;
  EndWatch(EndedBy({Code::kCancelled, "cancelled"}))
      .IgnoreError("the next start completes the segment");
}

Status Follower::Take(const etcd::WatchMessage& message) {
  WARDEN_RETURN_IF_ERROR(TakePulses());
  std::size_t bytes = 0;
  for (const etcd::KeyEvent& event : message.events) bytes += event.record.size();
  unchecked_bytes_ += bytes;
  if (unchecked_bytes_ > kSpaceCheckBytes) WARDEN_RETURN_IF_ERROR(CheckFreeSpace());
  const std::int64_t before = recorder_.recorded().received;
  WARDEN_RETURN_IF_ERROR(Recording(recorder_.Accept(message)));
  if (context_.activity != nullptr) {
    // A chain begins with a revision that was written before.
    const std::int64_t known = std::max(before, recorder_.lowest_base());
    context_.activity->Add(message, known, context_.env.clock.Now());
  }
  watch_.batch_bytes += bytes;
  watch_.last_message = context_.env.clock.Steady();
  if (message.is_first) {
    watch_.began = watch_.last_message;
    context_.board.SetFollowing(true, "");
    reported_.clear();
  } else if (recorder_.recorded().received != before) {
    attempts_ = 0;
    stalls_ = 0;
    gaps_ = 0;
  }
  if (!recorder_.is_resuming()) dissenters_.clear();  // this member has confirmed the chain
  return {};
}

Status Follower::TakePulses() {
  for (const Pulse& pulse : context_.board.TakePulses()) {
    // An earlier pulse may be from before a restore.
    if (!watch_.began || pulse.steady < *watch_.began) continue;
    if (pulse.revision < watch_.seen) {
      return {Code::kUnavailable, "the cluster shows an earlier revision than before"};
    }
    watch_.seen = pulse.revision;
    recorder_.NotePulse(pulse);
  }
  return {};
}

void Follower::TakeLeases() {
  const std::vector<std::int64_t> leases = recorder_.TakeNewLeases();
  context_.board.AskForLeases(leases);
  if (!leases.empty()) context_.on_leases();
  for (const LeaseLife& life : context_.board.TakeLeaseLives()) recorder_.NoteLease(life);
}

Status Follower::Look() {
  WARDEN_RETURN_IF_ERROR(TakePulses());
  TakeLeases();
  WARDEN_RETURN_IF_ERROR(Recording(recorder_.Look(context_.board.NextAskedLease().has_value())));
  WARDEN_RETURN_IF_ERROR(ApplyJudgements());
  const SteadyTime now = context_.env.clock.Steady();
  if (now - looked_for_space_ > kSpaceInterval) {
    looked_for_space_ = now;
    WARDEN_RETURN_IF_ERROR(CheckFreeSpace());
  }
  if (watch_.fragments_until > 0 && recorder_.recorded().received >= watch_.fragments_until) {
    needs_fragments_ = false;
    return {Code::kUnavailable, "the watch for very large messages is no longer needed"};
  }
  const std::optional<SteadyTime> waiting = recorder_.waiting_since();
  watch_.has_stalled =
      waiting && now - std::max(*waiting, watch_.last_message) > kPatience * (1 << stalls_);
  if (!watch_.has_stalled) return {};
  return {Code::kUnavailable, "the member sends no events, although the cluster has new revisions"};
}

Status Follower::AfterWatch(const etcd::RpcError& end) {
  if (const Status failure = watch_.failure; !failure.ok()) {
    gaps_ += failure.code() == Code::kDataLoss ? 1 : 0;
    const bool is_other_history = failure.code() == Code::kAborted;
    if (!is_other_history && gaps_ < kGapsMax) return failure;
    if (is_other_history && dissenters_.insert(watch_.url).second) {
      // Only a majority speaks for the cluster.
      const std::size_t unasked = watch_.candidates - 1;
      if (dissenters_.size() <= unasked) return failure;
    }
    WARDEN_RETURN_IF_ERROR(Prepare());
    WARDEN_RETURN_IF_ERROR(
        End(failure.message(), is_other_history ? Ending::kAbandoned : Ending::kGap));
    return failure;
  }
  TakeLeases();
  WARDEN_RETURN_IF_ERROR(Recording(recorder_.Finish()));
  if (end.code == Code::kOutOfRange) return End(end.message, Ending::kGap);
  if (end.code == Code::kResourceExhausted && end.reason != etcd::Reason::kCanceled) {
    needs_fragments_ = true;
  }
  if (!watch_.has_stalled || ++stalls_ < kStallsMax) return {};
  needs_fragments_ = false;
  const std::string next = std::to_string(recorder_.recorded().received + 1);
  return End("no member has sent revision " + next, Ending::kUnreceivable);
}

Status Follower::ApplyJudgements() {
  while (const std::optional<Judgement> judgement = context_.board.TakeJudgement()) {
    WARDEN_RETURN_IF_ERROR(Recording(recorder_.Change(judgement->chain, [&](Chain& chain) {
      if (!judgement->fault.empty()) {
        chain.quarantined = judgement->fault;
        return;
      }
      chain.proven = judgement->revision;
      chain.proven_by = judgement->backup;
    })));
    if (judgement->fault.empty() || judgement->chain != recorder_.recorded().chain) continue;
    WARDEN_RETURN_IF_ERROR(End(judgement->fault, Ending::kGap));
    return {Code::kUnavailable, judgement->fault};
  }
  return {};
}

}  // namespace warden::archive
