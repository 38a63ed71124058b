#include "tests/unit/upkeep/fake_upkeep.h"

namespace warden::testing {

std::optional<etcd::RpcError> FakeUpkeep::Defragment(const config::Endpoint& member,
                                                     const Deadline& /*deadline*/) {
  MutexLock lock(mutex_);
  calls_.push_back("defragment " + NameOf(member));
  if (error_) return std::exchange(error_, std::nullopt);
  etcd::MemberStatus& status = StatusOf(member);
  status.db_bytes = status.db_in_use_bytes;
  cluster_.SetView(view_);
  if (reads_left_ == 0) return std::nullopt;
  return TimedOut();
}

std::optional<etcd::RpcError> FakeUpkeep::Read(const config::Endpoint& member,
                                               const Deadline& /*deadline*/) {
  MutexLock lock(mutex_);
  calls_.push_back("read " + NameOf(member));
  if (reads_left_ == 0) return std::nullopt;
  --reads_left_;
  return TimedOut();
}

std::optional<etcd::RpcError> FakeUpkeep::MoveLeader(const config::Endpoint& leader,
                                                     std::uint64_t to,
                                                     const Deadline& /*deadline*/) {
  MutexLock lock(mutex_);
  calls_.push_back("move leader from " + NameOf(leader));
  for (etcd::EndpointView& endpoint : view_.endpoints) endpoint.status.value->leader_id = to;
  cluster_.SetView(view_);
  return std::nullopt;
}

std::optional<etcd::RpcError> FakeUpkeep::Compact(const config::Endpoint& /*member*/,
                                                  std::int64_t revision,
                                                  const Deadline& /*deadline*/) {
  MutexLock lock(mutex_);
  calls_.push_back("compact " + std::to_string(revision));
  return std::nullopt;
}

std::optional<etcd::RpcError> FakeUpkeep::EndAlarm(const config::Endpoint& /*member*/,
                                                   etcd::AlarmType type, std::uint64_t raised_by,
                                                   const Deadline& /*deadline*/) {
  MutexLock lock(mutex_);
  calls_.push_back("end " + std::string(etcd::AlarmName(type)) + " of " +
                   std::to_string(raised_by));
  if (type != etcd::AlarmType::kCorrupt) return std::nullopt;
  for (etcd::EndpointView& endpoint : view_.endpoints) {
    if (endpoint.status.value)
      std::erase(endpoint.status.value->alarms, etcd::Alarm{raised_by, type});
  }
  cluster_.SetView(view_);
  return std::nullopt;
}

etcd::RpcOutcome<std::uint64_t> FakeUpkeep::AddLearner(const config::Endpoint& /*member*/,
                                                       const std::vector<std::string>& peer_urls,
                                                       const Deadline& /*deadline*/) {
  MutexLock lock(mutex_);
  calls_.push_back("add learner at " + peer_urls.front());
  members_.push_back(
      {.id = kAddedId, .name = "", .peer_urls = peer_urls, .client_urls = {}, .is_learner = true});
  etcd::RpcOutcome<std::uint64_t> outcome;
  outcome.error = End();
  if (!outcome.error) outcome.value = kAddedId;
  return outcome;
}

std::optional<etcd::RpcError> FakeUpkeep::Promote(const config::Endpoint& /*leader*/,
                                                  std::uint64_t learner,
                                                  const Deadline& /*deadline*/) {
  MutexLock lock(mutex_);
  calls_.push_back("promote " + std::to_string(learner));
  std::ranges::find(members_, learner, &etcd::Member::id)->is_learner = false;
  return End();
}

std::optional<etcd::RpcError> FakeUpkeep::Update(const config::Endpoint& /*member*/,
                                                 std::uint64_t updated,
                                                 const std::vector<std::string>& peer_urls,
                                                 const Deadline& /*deadline*/) {
  MutexLock lock(mutex_);
  calls_.push_back("update " + etcd::MemberName(members_, updated));
  std::ranges::find(members_, updated, &etcd::Member::id)->peer_urls = peer_urls;
  return End();
}

std::optional<etcd::RpcError> FakeUpkeep::Remove(const config::Endpoint& /*member*/,
                                                 std::uint64_t removed,
                                                 const Deadline& /*deadline*/) {
  MutexLock lock(mutex_);
  calls_.push_back("remove " + etcd::MemberName(members_, removed));
  std::erase_if(members_, [&](const etcd::Member& each) { return each.id == removed; });
  return End();
}

}  // namespace warden::testing
