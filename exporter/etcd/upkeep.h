// Calls that change a cluster, or stop one of its members for a while. `Cluster` has none of them,
// so that a scrape can never make one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "exporter/etcd/cluster.h"

namespace warden::etcd {

// Makes each call as the backup user, which needs the role root, over a new connection. Each call
// blocks until the deadline at most. Thread-safe.
class Upkeep {
 public:
  virtual ~Upkeep() = default;

  // Writes the member's database anew without its free pages. The member answers no reads and no
  // writes meanwhile. etcd finishes the work, even if the call ends earlier.
  virtual std::optional<RpcError> Defragment(const config::Endpoint& member,
                                             const Deadline& deadline) = 0;

  // Reads from the member's own database. The read waits for the end of a defragmentation.
  virtual std::optional<RpcError> Read(const config::Endpoint& member,
                                       const Deadline& deadline) = 0;

  // Gives the leadership to the member with the id `to`.
  virtual std::optional<RpcError> MoveLeader(const config::Endpoint& leader, std::uint64_t to,
                                             const Deadline& deadline) = 0;

  // Deletes the history of all keys before the revision, on every member.
  virtual std::optional<RpcError> Compact(const config::Endpoint& member, std::int64_t revision,
                                          const Deadline& deadline) = 0;

  // Ends the alarm of this type that the member with that id has raised, and no other alarm.
  virtual std::optional<RpcError> EndAlarm(const config::Endpoint& member, AlarmType type,
                                           std::uint64_t raised_by, const Deadline& deadline) = 0;

  // Adds a learner, which has no vote and may not have started yet. Returns its id.
  virtual RpcOutcome<std::uint64_t> AddLearner(const config::Endpoint& member,
                                               const std::vector<std::string>& peer_urls,
                                               const Deadline& deadline) = 0;

  // Gives the learner with that id a vote. Before etcd 3.5.28, only the leader can do it for a
  // cluster with users.
  virtual std::optional<RpcError> Promote(const config::Endpoint& leader, std::uint64_t learner,
                                          const Deadline& deadline) = 0;

  // Gives the member with that id other peer URLs.
  virtual std::optional<RpcError> Update(const config::Endpoint& member, std::uint64_t updated,
                                         const std::vector<std::string>& peer_urls,
                                         const Deadline& deadline) = 0;

  // Removes the member with that id for ever: its data can never join the cluster again.
  virtual std::optional<RpcError> Remove(const config::Endpoint& member, std::uint64_t removed,
                                         const Deadline& deadline) = 0;
};

// `clock` outlives the result.
std::unique_ptr<Upkeep> MakeUpkeep(const ClusterOptions& options, const Clock& clock);

}  // namespace warden::etcd
