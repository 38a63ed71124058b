// Changes the membership and the leader of a live cluster. A response from etcd can be lost, so
// each change is retried until polling the cluster shows that it took effect.
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/collector/hashkv.h"
#include "exporter/etcd/upkeep.h"
#include "exporter/upkeep/look.h"

namespace warden::upkeep {

// The references must outlive the operation.
struct MemberContext {
  Env env;
  etcd::Cluster& cluster;
  etcd::Upkeep& upkeep;
  Milliseconds look_timeout{5'000};
  Milliseconds timeout{600'000};  // for each change
  Milliseconds pause{500};        // between two polls
};

class Membership {
 public:
  using Guard = std::function<Status(const Look& state)>;

  explicit Membership(MemberContext context) : context_(std::move(context)) {}

  Result<Look> LookNow() const;
  // Polls the cluster until `check` succeeds, and returns its last error on a timeout.
  // kPermissionDenied, kInvalidArgument and kAborted end the wait immediately.
  Status Await(const std::string& goal, const Guard& check) const;

  // Transfers leadership to `to`, and back again if a member does not follow the new leader.
  // Returns kUnknown if the transfer back fails.
  Status MoveLeader(std::uint64_t to) const;
  // If `from` is the leader, transfers leadership to a healthy voting member.
  Status GiveAwayLeadership(std::uint64_t from) const;
  // `guard` checks the cluster before each attempt.
  Status Remove(std::uint64_t id, const Guard& guard) const;
  // Returns the learner's ID. Succeeds too if a learner or an unstarted member already has the
  // URLs.
  Result<std::uint64_t> AddLearner(const std::vector<std::string>& peer_urls) const;
  // Promotes the learner once it has caught up. Returns kAborted if it was removed meanwhile.
  Status Promote(std::uint64_t id) const;
  Status Update(std::uint64_t id, const std::vector<std::string>& peer_urls) const;
  Status EndAlarm(const Look& state, const etcd::Alarm& alarm) const;

 private:
  Deadline Soon() const { return context_.env.After(context_.look_timeout); }
  Status AwaitLeader(std::uint64_t to) const;

  MemberContext context_;
};

// Compares the hashes of the voting members that respond.
collector::HashCheck CompareMemberHashes(etcd::Cluster& cluster, const Clock& clock,
                                         const std::stop_token& stop);

}  // namespace warden::upkeep
