// What happened in this process since it started: counters and histograms. What exists somewhere
// (etcd, the catalogue on disk) is rendered from its source instead. Label values come from
// closed sets or from the configuration, never from outside, so the number of series is
// bounded.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <set>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/etcd/view.h"

namespace prometheus {
struct MetricFamily;
}

namespace warden::metrics {

enum class Rpc { kStatus, kMemberList, kHashKv, kRead };
// The value of the label `rpc`: "status", "member_list", "hash_kv" or "read".
std::string_view RpcName(Rpc rpc);

// Why a scrape was refused; with kBadTimeout it was answered all the same, with the default budget.
enum class Rejection { kOverload, kUnknownCluster, kTargetNotAllowed, kBadTimeout };

// A family that a higher module owns, such as those in backup/events.cc.
struct EventFamily {
  const char* name;  // with the prefix
  const char* help;
  std::span<const double> buckets = {};  // upper bounds in seconds; only for a histogram
};
using EventLabels = std::initializer_list<std::pair<std::string_view, std::string_view>>;

// Thread-safe. `cluster` is always the configured name, `endpoint` the URL that was dialled.
class Instruments {
 public:
  Instruments();
  ~Instruments();

  // Creates the cluster's counters with value 0, so that the first event is an increase and not a
  // new series. Families whose name starts with `hidden_prefix` show no series of the cluster.
  // A second declaration keeps the counts; an empty prefix then shows all families.
  void DeclareCluster(std::string_view cluster, std::string_view hidden_prefix);
  // The cluster is no longer configured: Collect leaves out its series until the cluster is
  // declared again. The series then continue with their old counts.
  void ForgetCluster(std::string_view cluster);
  bool IsDeclared(std::string_view cluster) const;

  void RpcFailed(std::string_view cluster, std::string_view endpoint, Rpc rpc, etcd::Reason reason);
  // These are all the endpoints that the cluster has now: the failures of others are forgotten, so
  // that their number stays bounded while discovered members come and go.
  void KeepEndpoints(std::string_view cluster, const std::set<std::string_view>& endpoints);
  void TokenRefreshed(std::string_view cluster);
  void ScrapeCoalesced(std::string_view cluster);
  // Between the two a fan-out is running.
  void FanOutStarted();
  void FanOutEnded();
  void ScrapeRejected(Rejection reason);
  // The configuration was read, at start or again: the gauges of the last reload. A failure keeps
  // the time of the last success.
  void ConfigLoaded(bool successful, WallTime now);

  // `handler` is a route's path or "other"; it fits http::Observer.
  void HttpAnswered(std::string_view handler, int code, Nanoseconds duration);

  // Count, Observe and Set create a missing series: counting 0 events declares a counter.
  void Count(const EventFamily& counter, EventLabels labels, std::uint64_t events = 1);
  void Observe(const EventFamily& histogram, EventLabels labels, Nanoseconds duration);
  void Set(const EventFamily& gauge, double value);

  // For Page::Add.
  std::vector<prometheus::MetricFamily> Collect() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace warden::metrics
