// Follows every change of a cluster's keys, and asks what the continuous archive needs besides.
//
// Calls are made as the backup user, which needs the role root, or the right to read all keys.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/etcd/cluster.h"

namespace warden::etcd {

// What a transaction has done to one key.
struct KeyEvent {
  std::int64_t revision = 0;
  bool is_delete = false;
  std::string record;      // the value that the member's own bucket `key` has for it
  std::int64_t lease = 0;  // of a put; 0: none
};

struct WatchMessage {
  std::uint64_t cluster_id = 0;
  std::int64_t revision = 0;     // of the member when it sent the message
  bool is_first = false;         // without events: from now on, none is left out
  bool ends_a_revision = false;  // false: the next message has more events of the last revision
  std::vector<KeyEvent> events;  // in the order of their transactions
  std::optional<SteadyTime> arrived = {};  // a message can wait for its delivery; nullopt: just now
};

// A running watch, which has no thread of its own. Its end cancels the watch. For one thread.
class WatchStream {
 public:
  using Visitor = std::function<Status(const WatchMessage& message)>;
  virtual ~WatchStream() = default;

  // The first call may wait for the lookup of the member's host name.
  // Gives the messages that have arrived to the visitor, and does not wait for more. Returns why
  // the watch has ended, once it has. kOutOfRange: the cluster has compacted the first revision.
  // kResourceExhausted: a message is too large. A failure of the visitor ends the watch, and has
  // Reason::kCanceled.
  virtual std::optional<RpcError> Deliver(const Visitor& visitor, const std::stop_token& stop) = 0;
};

struct WatchOptions {
  std::int64_t from = 0;  // the first revision that the visitor gets; 0: the next one
  // Lets etcd split its messages. Its time for this grows with the square of the number of events,
  // so use it only after a watch has ended with kResourceExhausted.
  bool in_fragments = false;
  // Is called on another thread when Deliver has something to do. It must not block.
  std::function<void()> on_news = [] {};
};

// Thread-safe.
class Watcher {
 public:
  virtual ~Watcher() = default;

  // The watcher outlives the stream.
  virtual std::unique_ptr<WatchStream> Watch(const config::Endpoint& member,
                                             WatchOptions options) = 0;

  // The newest revision, as a quorum knows it. Members of other clusters are passed over, unless
  // `cluster_id` is 0.
  virtual Result<std::int64_t> Newest(std::uint64_t cluster_id, const Deadline& deadline) = 0;
  // A number that rises with each change of users, roles or passwords. The call costs a raft
  // entry, and etcd 3.4 does not have it.
  virtual Result<std::uint64_t> AuthRevision(const Deadline& deadline) = 0;
  // The life in seconds that a lease was granted; 0: there is no such lease.
  virtual Result<std::int64_t> LeaseLife(std::int64_t lease, const Deadline& deadline) = 0;
};

// `clock` outlives it.
std::unique_ptr<Watcher> MakeWatcher(const ClusterOptions& options, const Clock& clock);

}  // namespace warden::etcd
