// Keeps a watch on the cluster and gives what it brings to the recorder. Decides when a chain ends.
//
// After an interruption the watch begins with the newest archived revision, which must come again
// with the same content: a restored cluster can continue the old revisions with other data.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "exporter/archive/activity.h"
#include "exporter/archive/recorder.h"
#include "exporter/archive/standing.h"
#include "exporter/archive/store.h"
#include "exporter/base/env.h"
#include "exporter/base/result.h"
#include "exporter/etcd/watch.h"
#include "exporter/snapshot/source.h"

namespace warden::archive {

// A watch that is further behind makes etcd read the whole backlog again and again, and writes wait
// meanwhile. Then a new backup is cheaper.
inline constexpr std::int64_t kBehindMax = 20'000;

// All outlive the follower.
struct FollowerContext {
  Env env;
  std::string cluster;  // the configured name
  // As snapshot::FindSources.
  std::function<Result<std::vector<snapshot::Source>>(const Deadline&)> find_members;
  etcd::Watcher& watcher;
  StandingBoard& board;
  // These functions must not block.
  std::function<void()> wake = [] {};       // asks for the next Run
  std::function<void()> on_leases = [] {};  // the board has new leases to ask for
  // The board has another chain, period or complete segment.
  std::function<void(const Recorded& before, const Recorded& now)> on_change = {};
  Activity* activity = nullptr;  // counts the changes
  // The cluster does not continue what was recorded, for this reason.
  std::function<void(const Recorded&, const std::string&)> on_other_history = {};
};

// For one thread.
class Follower {
 public:
  Follower(FollowerContext context, const ArchiveStore& store, RecorderOptions options)
      : context_(std::move(context)),
        store_(store),
        recorder_(store, context_.env.clock, std::move(options)) {}

  // One round of a Background. It begins a new watch after a pause if the last watch has ended.
  Nanoseconds Run(const std::stop_token& stop);
  // Begins a watch if there is none, and records what has arrived. If the watch has ended, returns
  // why. Everything that has arrived is then in complete segments, unless the disk fails.
  std::optional<Status> Follow(const std::stop_token& stop);
  // Ends the watch in the same way.
  void Finish();

 private:
  // The state of the running watch.
  struct Progress {
    std::optional<SteadyTime> began;  // when the member accepted the watch
    SteadyTime last_message{};
    std::int64_t seen = 0;  // the highest revision that the cluster has shown
    // Fragments cost etcd much more, so they are used only up to this revision; 0: not at all.
    std::int64_t fragments_until = 0;
    bool has_stalled = false;
    Status failure;  // of the recorder
    std::string url;
    std::size_t candidates = 0;   // the members that could have been watched
    std::size_t batch_bytes = 0;  // received in this round
    SteadyTime next_batch{};      // messages can accumulate until then
  };

  Status Prepare();
  // Ends a chain that the cluster does not continue, or continues too far ahead.
  Status CheckChain(const std::vector<snapshot::Source>& members, std::int64_t newest);
  std::vector<snapshot::Source> ListCandidates(std::vector<snapshot::Source> members) const;
  Status CheckFreeSpace();
  Status BeginWatch(const std::stop_token& stop);
  Status EndWatch(const etcd::RpcError& end);
  Nanoseconds Rest() const;
  void PlanNextBatch(SteadyTime now);
  Status Take(const etcd::WatchMessage& message);
  Status Look();
  Status TakePulses();
  void TakeLeases();
  Status AfterWatch(const etcd::RpcError& end);
  Status End(const std::string& reason, Ending ending);
  Status ApplyJudgements();
  // Passes on a result of the recorder, which must resume after a failure.
  Status Recording(Status result);
  void Report(const Status& trouble);

  const FollowerContext context_;
  const ArchiveStore& store_;
  Recorder recorder_;
  Progress watch_;
  bool is_resumed_ = false;  // the recorder has what is on the disk
  bool needs_fragments_ = false;
  std::size_t attempts_ = 0;  // in a row that brought nothing: each takes another member
  int stalls_ = 0;            // in a row, without a new revision
  int gaps_ = 0;              // in a row
  // The URLs of the members that have contradicted the newest archived revision.
  std::set<std::string> dissenters_;
  std::uint64_t unchecked_bytes_ = 0;  // received since the last check of the free space
  SteadyTime looked_for_space_{};
  std::string reported_;
  Recorded announced_;
  Milliseconds pause_{};
  SteadyTime next_watch_{};
  std::unique_ptr<etcd::WatchStream> stream_;
};

}  // namespace warden::archive
