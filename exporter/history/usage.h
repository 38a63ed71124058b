// Aggregates writes and space usage by resource, namespace or key.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "exporter/etcd/cluster.h"
#include "exporter/history/change_log.h"
#include "exporter/kubernetes/selector.h"

namespace warden::history {

// With kResource, keys that do not belong to Kubernetes are grouped by prefix.
enum class GroupBy { kResource, kNamespace, kKey };

struct Usage {
  std::string name;
  std::uint64_t puts = 0;
  std::uint64_t deletions = 0;
  std::uint64_t live_keys = 0;
  std::uint64_t live_bytes = 0;
  std::uint64_t bytes = 0;  // bytes written, or bytes in the database including the live ones
};

// Aggregates usage in bounded memory.
class UsageTable {
 public:
  UsageTable(GroupBy by, const kubernetes::Selector& selector) : by_(by), selector_(selector) {}

  const kubernetes::Selector& selector() const { return selector_; }
  // The name of `usage` is ignored.
  void Add(std::string_view key, const Usage& usage);

  // The largest first: by bytes, or by the number of changes.
  std::vector<Usage> Top(std::size_t limit, bool by_changes) const;
  const Usage& total() const { return total_; }
  // True if small groups were dropped to bound memory, so rows may undercount.
  bool is_approximate() const { return is_approximate_; }

 private:
  void DropSmallGroups();

  const GroupBy by_;
  const kubernetes::Selector& selector_;
  std::unordered_map<std::string, Usage> groups_;
  Usage total_;
  bool is_approximate_ = false;
};

// Adds the changes of the wanted period.
Status CountChanges(ChangeLog& log, UsageTable& table);

// Adds the records of a snapshot up to the revision. Fails as mvcc::FindVisible.
Status CountSpace(const mvcc::KeySpace& snapshot, std::int64_t revision,
                  const std::stop_token& stop, UsageTable& table);

// Watches the cluster for `duration`, or until it is stopped, and adds its changes.
Status CountLiveChanges(const etcd::ClusterOptions& cluster, Milliseconds duration, const Env& env,
                        UsageTable& table);

}  // namespace warden::history
