// Three members that can be defragmented, removed and replaced, without a real etcd.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/mutex.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/upkeep.h"
#include "tests/unit/support/fake_cluster.h"
#include "tests/unit/support/view_builder.h"

namespace warden::testing {

// Records the calls as "defragment m2", and changes the view as etcd would. Thread-safe.
class FakeUpkeep final : public etcd::Upkeep {
 public:
  explicit FakeUpkeep(FakeCluster& cluster) : cluster_(cluster) {
    for (etcd::EndpointView& endpoint : view_.endpoints) {
      endpoint.status.value->db_bytes = 100'000'000;
      endpoint.status.value->db_in_use_bytes = 40'000'000;
    }
    cluster_.SetView(view_);
  }

  // Changes what the members answer from now on.
  void Change(const std::function<void(etcd::ClusterView& view)>& change) {
    MutexLock lock(mutex_);
    change(view_);
    cluster_.SetView(view_);
  }
  // The next defragmentation goes on after its caller gave up, for so many reads.
  void OutliveCaller(int reads) {
    MutexLock lock(mutex_);
    reads_left_ = reads;
  }
  // The next defragmentation fails and changes nothing.
  void Fail(etcd::RpcError error) {
    MutexLock lock(mutex_);
    error_ = std::move(error);
  }
  std::vector<std::string> calls() const {
    MutexLock lock(mutex_);
    return calls_;
  }

  std::optional<etcd::RpcError> Defragment(const config::Endpoint& member,
                                           const Deadline& deadline) override;
  std::optional<etcd::RpcError> Read(const config::Endpoint& member,
                                     const Deadline& deadline) override;
  std::optional<etcd::RpcError> MoveLeader(const config::Endpoint& leader, std::uint64_t to,
                                           const Deadline& deadline) override;
  std::optional<etcd::RpcError> Compact(const config::Endpoint& member, std::int64_t revision,
                                        const Deadline& deadline) override;
  std::optional<etcd::RpcError> EndAlarm(const config::Endpoint& member, etcd::AlarmType type,
                                         std::uint64_t raised_by,
                                         const Deadline& deadline) override;
  etcd::RpcOutcome<std::uint64_t> AddLearner(const config::Endpoint& member,
                                             const std::vector<std::string>& peer_urls,
                                             const Deadline& deadline) override;
  std::optional<etcd::RpcError> Promote(const config::Endpoint& leader, std::uint64_t learner,
                                        const Deadline& deadline) override;
  std::optional<etcd::RpcError> Update(const config::Endpoint& member, std::uint64_t updated,
                                       const std::vector<std::string>& peer_urls,
                                       const Deadline& deadline) override;
  std::optional<etcd::RpcError> Remove(const config::Endpoint& member, std::uint64_t removed,
                                       const Deadline& deadline) override;

  // The next changes of the members take effect, but their answers are lost.
  void LoseAnswers(int count) {
    MutexLock lock(mutex_);
    lost_answers_ = count;
  }
  // The id of the member that AddLearner adds.
  static constexpr std::uint64_t kAddedId = 99;

 private:
  static etcd::RpcError TimedOut() {
    return {etcd::Reason::kTimeout, Code::kDeadlineExceeded, "deadline exceeded"};
  }
  // After a change of the members.
  std::optional<etcd::RpcError> End() WARDEN_REQUIRES(mutex_) {
    SetList(view_, members_);
    cluster_.SetView(view_);
    if (lost_answers_ == 0) return std::nullopt;
    --lost_answers_;
    return TimedOut();
  }
  etcd::MemberStatus& StatusOf(const config::Endpoint& member) WARDEN_REQUIRES(mutex_) {
    const auto found = std::ranges::find_if(view_.endpoints, [&](const etcd::EndpointView& each) {
      return each.endpoint.url == member.url;
    });
    return *found->status.value;
  }
  std::string NameOf(const config::Endpoint& member) WARDEN_REQUIRES(mutex_) {
    return etcd::MemberName(MakeList(3), StatusOf(member).member_id);
  }

  FakeCluster& cluster_;
  mutable Mutex mutex_;
  etcd::ClusterView view_ WARDEN_GUARDED_BY(mutex_) = MakeView(3, "3.6.4");
  std::vector<std::string> calls_ WARDEN_GUARDED_BY(mutex_);
  std::optional<etcd::RpcError> error_ WARDEN_GUARDED_BY(mutex_);
  int reads_left_ WARDEN_GUARDED_BY(mutex_) = 0;
  etcd::MemberList members_ WARDEN_GUARDED_BY(mutex_) = MakeList(3);
  int lost_answers_ WARDEN_GUARDED_BY(mutex_) = 0;
};

}  // namespace warden::testing
