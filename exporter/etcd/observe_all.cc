#include "exporter/etcd/observe_all.h"

#include <algorithm>
#include <set>

#include "exporter/etcd/membership.h"

namespace warden::etcd {
namespace {

bool ReachesAll(const ClusterView& view, const MemberList& members) {
  const std::set<std::uint64_t> reached = ReachedMembers(view, members);
  return std::ranges::all_of(members,
                             [&](const Member& member) { return reached.contains(member.id); });
}

}  // namespace

std::shared_ptr<Observation> ObserveAll(Cluster& cluster, const Clock& clock, Milliseconds timeout,
                                        const std::stop_token& stop,
                                        std::optional<std::uint64_t> expected) {
  // One endpoint that hangs must leave time for the others.
  const SteadyTime now = clock.Steady();
  std::shared_ptr<Observation> first = cluster.Observe({.at = now + timeout / 2, .stop = stop});
  const ClusterView& view = first->Wait();
  const auto members = AgreedMembers(view, expected);
  const bool is_other = expected && MainClusterId(view, expected) != expected;
  if (!members || is_other || ReachesAll(view, *members)) return first;
  cluster.Discover(*members);
  std::shared_ptr<Observation> second = cluster.Observe({.at = now + timeout, .stop = stop});
  second->Wait();
  return second;
}

}  // namespace warden::etcd
