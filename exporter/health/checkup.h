// Runs a one-time diagnosis for `status` and `doctor`. It combines the command's own readings of
// the members' metrics, the daemon's history, and the records in the backup directory.
#pragma once

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "exporter/diagnosis/shared_readings.h"
#include "exporter/health/facts.h"
#include "exporter/health/recovery_checks.h"

namespace warden::health {

// Builds the daemon's response to a DaemonQuery. `view` must be fresh, and `sources.monitor` set.
Json ShareReadings(const Sources& sources, const etcd::ClusterView& view);
// Fetches ShareReadings() from the daemon, or returns kNotFound if none is running. It is called on
// another thread.
using DaemonQuery = std::function<Result<Json>(const Deadline&)>;

// Not thread-safe.
class Checkup {
 public:
  // Starts querying the daemon. No metrics are read after the deadline. `config` and `clock` must
  // outlive the object. `files` must live even longer, because a hung read is left running.
  Checkup(const config::ClusterConfig& config, const DaemonQuery& query_daemon, Files& files,
          const Clock& clock, const Deadline& deadline);

  // Starts reading these endpoints' metrics once per second. Call it before querying the members,
  // so that both run concurrently.
  void Begin(const std::vector<config::Endpoint>& endpoints);
  void IncludePeerCertificates() { monitor_->WatchPeerCertificates(); }
  // Waits for the daemon and the metrics, and returns the verdict. Sources that could not be used
  // are listed in Verdict::unchecked. Call it once.
  diagnosis::Verdict Finish(const etcd::ClusterView& view);
  // Valid after Finish().
  DaemonState daemon_state() const { return daemon_state_; }

 private:
  void ReadRepeatedly(const config::Endpoint& endpoint);
  diagnosis::Trends AwaitOwnReadings(const etcd::ClusterView& view);
  Result<diagnosis::SharedReadings> AwaitDaemon(const etcd::ClusterView& view);
  DaemonState ClassifyDaemonState(const Status& response) const;
  void ConfirmRevisionGaps(const etcd::ClusterView& view, std::optional<std::uint64_t> cluster_id,
                           diagnosis::RevisionGaps& gaps) const;
  Result<std::vector<std::uint64_t>> ReadMismatched(const etcd::ClusterView& view) const;
  Result<std::optional<diagnosis::DataLoss>> ReadLoss(const diagnosis::Evidence& evidence) const;

  const config::ClusterConfig& config_;
  Files& files_;
  const Clock& clock_;
  const Deadline deadline_;
  const Nanoseconds metrics_timeout_;
  TaskPool pool_;
  const std::shared_ptr<collector::Monitor> monitor_;
  std::future<Result<Json>> daemon_;
  DaemonState daemon_state_ = DaemonState::kUnknown;
  std::atomic<bool> is_observed_ = false;
  std::set<std::string> begun_;
  std::vector<std::jthread> readers_;
};

}  // namespace warden::health
