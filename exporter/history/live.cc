// Counts the changes of a running cluster with a watch.
#include <algorithm>

#include "exporter/archive/segment.h"
#include "exporter/etcd/watch.h"
#include "exporter/history/usage.h"
#include "exporter/snapshot/take.h"

namespace warden::history {

Status CountLiveChanges(const etcd::ClusterOptions& cluster, Milliseconds duration, const Env& env,
                        UsageTable& table) {
  constexpr Seconds kResponseTimeout{5};
  constexpr Milliseconds kPoll{20};
  const auto connection = etcd::MakeCluster(cluster, env.clock);
  WARDEN_ASSIGN_OR_RETURN(const std::vector<snapshot::Source> members,
                          snapshot::FindSources({env, *connection}, env.After(kResponseTimeout)));
  // An unhealthy member accepts a watch, but sends no events.
  const auto member = std::ranges::find_if(
      members, [](const snapshot::Source& each) { return each.works && !each.status.is_learner; });
  if (member == members.end()) {
    return {
        Code::kUnavailable, "no voting member is healthy", {"run ", {"status"}, " for the cause"}};
  }
  const auto watcher = etcd::MakeWatcher(cluster, env.clock);
  const auto stream = watcher->Watch(member->endpoint, {});
  bool has_begun = false;
  SteadyTime end = env.clock.Steady() + kResponseTimeout;
  const auto count = [&](const etcd::WatchMessage& message) {
    if (!std::exchange(has_begun, true)) end = env.clock.Steady() + duration;
    for (const etcd::KeyEvent& event : message.events) {
      const std::string_view key = archive::ArchivedRecord{.record = event.record}.key();
      const std::uint64_t deletions = event.is_delete ? 1 : 0;
      if (!table.selector().Matches(key)) continue;
      table.Add(key, {.puts = 1 - deletions, .deletions = deletions, .bytes = event.record.size()});
    }
    return Status();
  };
  while (env.clock.Steady() < end && !env.stop.stop_requested()) {
    if (const auto ended = stream->Deliver(count, {})) {
      return etcd::ToStatus(*ended).WithContext(member->endpoint.url);
    }
    Pause(kPoll, env.stop);
  }
  return has_begun ? Status()
                   : Status(Code::kUnavailable, member->endpoint.url + " did not accept the watch");
}

}  // namespace warden::history
