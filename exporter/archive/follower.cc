#include "exporter/archive/follower.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/snapshot/take.h"

namespace warden::archive {
namespace {

constexpr Seconds kAnswerTime{5};
constexpr Milliseconds kRetryFirst{500};
constexpr Milliseconds kRetryLast{10'000};
// Room that the archive leaves: for two backups, and more.
constexpr std::uint64_t kBackupsLeft = 2;
constexpr std::uint64_t kSpareBytes = std::uint64_t{64} << 20;
constexpr Seconds kSpaceInterval{5};
constexpr Seconds kMarkInterval{30};
// Of so many watches in a row that leave out a revision, the chain ends.
constexpr int kGapsMax = 2;

}  // namespace

void Follower::Run(const std::stop_token& stop) {
  Milliseconds pause = kRetryFirst;
  while (!stop.stop_requested()) {
    const std::int64_t before = recorder_.recorded().received;
    const Status end = Follow(stop);
    tools_.board.SetRecorded(recorder_.recorded());
    if (stop.stop_requested()) break;
    const bool has_moved = recorder_.recorded().received != before;
    attempts_ = has_moved ? 0 : attempts_ + 1;
    pause = has_moved ? kRetryFirst : std::min(pause * 2, kRetryLast);
    Report(end);
    Pause(pause, stop);
  }
  // The next start completes the segment.
  if (!recorder_.Sync().ok()) return;
  tools_.board.SetRecorded(recorder_.recorded());
  // Without this mark, the last seconds can only be restored by revision.
  MarkCovered().ok();
}

void Follower::Report(const Status& trouble) {
  const std::string text = ToSingleLine(trouble.message());
  tools_.board.SetFollowing(false, text);
  if (text == std::exchange(reported_, text) || trouble.ok()) return;
  tools_.log.Log(LogLevel::kWarn, "the archive does not follow the cluster; trying again",
                 {{"etcd_cluster", tools_.cluster}, {"error", trouble}});
}

Status Follower::End(const std::string& reason, bool is_quarantined) {
  tools_.log.Log(LogLevel::kWarn, "the archive begins a new chain with the next backup",
                 {{"etcd_cluster", tools_.cluster},
                  {"chain", recorder_.recorded().chain},
                  {"reason", reason}});
  WARDEN_RETURN_IF_ERROR(MarkCovered());
  return recorder_.End(reason, is_quarantined);
}

Result<std::int64_t> Follower::CheckChain(const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const etcd::NewestRevision newest, tools_.watcher.Newest(deadline));
  if (!recorder_.has_chain()) return newest.revision;
  const Recorded& recorded = recorder_.recorded();
  const std::int64_t behind = newest.revision - recorded.received;
  std::string reason;
  if (newest.cluster_id != recorded.cluster_id) {
    reason = "the cluster now has the id " + FormatId(newest.cluster_id);
  } else if (behind < 0) {
    reason = "the cluster went back to revision " + std::to_string(newest.revision);
  } else if (behind > kBehindMax) {
    reason = "the archive was " + std::to_string(behind) + " revisions behind";
  }
  if (!reason.empty()) WARDEN_RETURN_IF_ERROR(End(reason));
  return newest.revision;
}

Result<snapshot::Source> Follower::ChooseMember(const Deadline& deadline) {
  const snapshot::Tools tools{
      .cluster = *tools_.members, .files = tools_.files, .clock = tools_.clock, .log = tools_.log};
  WARDEN_ASSIGN_OR_RETURN(std::vector<snapshot::Source> sources,
                          snapshot::FindSources(tools, deadline));
  // A learner refuses the watch, and a member that is behind would send older revisions first.
  const std::int64_t received = recorder_.recorded().received;
  std::erase_if(sources, [&](const snapshot::Source& source) {
    return source.status.is_learner || source.status.revision < received;
  });
  // A member that does not work accepts a watch, and sends nothing.
  if (std::ranges::any_of(sources, &snapshot::Source::works)) {
    std::erase_if(sources, [](const snapshot::Source& source) { return !source.works; });
  }
  if (!sources.empty()) return sources[attempts_ % sources.size()];
  return Status(Code::kUnavailable,
                "no member has reached revision " + std::to_string(received) + " yet");
}

Status Follower::CheckFreeSpace(std::uint64_t database_bytes) const {
  WARDEN_RETURN_IF_ERROR(tools_.files.MakeDirectories(store_.directory()));
  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t free_bytes,
                          tools_.files.FreeBytes(store_.directory()));
  const Standing standing = tools_.board.Get();
  const std::uint64_t backup_bytes = standing.kept ? standing.kept->backup_bytes : 0;
  const std::uint64_t needed = kBackupsLeft * std::max(database_bytes, backup_bytes) + kSpareBytes;
  if (free_bytes >= needed) return {};
  return {Code::kResourceExhausted, store_.directory().string() + ": " + FormatBytes(free_bytes) +
                                        " are free, and the next backups need " +
                                        FormatBytes(needed) + "; free some space"};
}

Status Follower::Follow(const std::stop_token& stop) {
  if (!is_resumed_) {
    WARDEN_RETURN_IF_ERROR(CheckFreeSpace(database_bytes_));
    WARDEN_RETURN_IF_ERROR(recorder_.Resume());
    is_resumed_ = true;
    tools_.board.SetRecorded(recorder_.recorded());
  }
  const Deadline deadline{.at = tools_.clock.Steady() + kAnswerTime, .stop = stop};
  WARDEN_ASSIGN_OR_RETURN(const std::int64_t newest, CheckChain(deadline));
  WARDEN_ASSIGN_OR_RETURN(const snapshot::Source source, ChooseMember(deadline));
  database_bytes_ = static_cast<std::uint64_t>(source.status.db_bytes);
  WARDEN_RETURN_IF_ERROR(CheckFreeSpace(database_bytes_));
  WARDEN_ASSIGN_OR_RETURN(const std::int64_t from, recorder_.WatchFrom(newest));
  Status failure;  // of the recorder
  const etcd::WatchVisitor visitor{.take =
                                       [&](const etcd::WatchMessage& message) {
                                         failure = recorder_.Accept(message);
                                         if (failure.ok() && message.is_first) {
                                           tools_.board.SetFollowing(true, "");
                                           reported_.clear();
                                         }
                                         return failure;
                                       },
                                   .look =
                                       [&] {
                                         failure = Look();
                                         return failure;
                                       }};
  const etcd::RpcError end = tools_.watcher.Watch(source.endpoint, from, visitor, stop);
  if (failure.ok()) {
    if (end.code == Code::kOutOfRange) return End(end.message);
    return etcd::ToStatus(end).WithContext(source.endpoint.url);
  }
  // What is in memory only comes again.
  is_resumed_ = false;
  gaps_ = failure.code() == Code::kDataLoss ? gaps_ + 1 : 0;
  if (failure.code() != Code::kAborted && gaps_ < kGapsMax) return failure;
  gaps_ = 0;
  WARDEN_RETURN_IF_ERROR(recorder_.Resume());
  is_resumed_ = true;
  WARDEN_RETURN_IF_ERROR(End(failure.message()));
  return failure;
}

Status Follower::Look() {
  WARDEN_RETURN_IF_ERROR(recorder_.Look());
  tools_.board.AskForLeases(recorder_.TakeNewLeases());
  for (const LeaseLife& life : tools_.board.TakeLeaseLives()) {
    WARDEN_RETURN_IF_ERROR(recorder_.NoteLease(life));
  }
  tools_.board.SetRecorded(recorder_.recorded());
  while (const auto judgement = tools_.board.TakeJudgement()) {
    WARDEN_RETURN_IF_ERROR(Apply(*judgement));
  }
  const SteadyTime now = tools_.clock.Steady();
  if (now - marked_ > kMarkInterval) {
    marked_ = now;
    WARDEN_RETURN_IF_ERROR(MarkCovered());
  }
  if (now - looked_for_space_ > kSpaceInterval) {
    looked_for_space_ = now;
    WARDEN_RETURN_IF_ERROR(CheckFreeSpace(database_bytes_));
  }
  if (!tools_.board.IsStalled(now)) return {};
  return {Code::kUnavailable, "the member sends no events, although the cluster has new revisions"};
}

Status Follower::MarkCovered() {
  const Standing standing = tools_.board.Get();
  if (!standing.covered || standing.recorded.chain.empty()) return {};
  return recorder_.Change([&](Chain& chain) {
    chain.covered = *standing.covered;
    chain.covered_revision = standing.covered_revision;
  });
}

Status Follower::Apply(const Judgement& judgement) {
  if (judgement.chain != recorder_.recorded().chain) return {};
  if (judgement.fault.empty()) {
    return recorder_.Change([&](Chain& chain) {
      chain.proven = judgement.revision;
      chain.proven_by = judgement.backup;
    });
  }
  WARDEN_RETURN_IF_ERROR(End(judgement.fault, true));
  return {Code::kAborted, judgement.fault};
}

}  // namespace warden::archive
