// Keeps the history that one cluster's diagnosis needs, and reads the members' metrics for it.
//
// The metrics are read in the background, and only while the cluster is being observed. So a scrape
// never waits for them, and an etcd-warden that is not scraped puts no load on etcd.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "exporter/base/mutex.h"
#include "exporter/base/task_pool.h"
#include "exporter/config/config.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/etcd/cluster.h"

namespace warden::collector {

// Thread-safe. Tasks in the pool keep the monitor alive, so it must be owned by a shared_ptr.
class Monitor : public std::enable_shared_from_this<Monitor> {
 public:
  // Without a pool, nothing is read in the background. `clock` must outlive the pool.
  Monitor(const config::ClusterConfig& config, std::shared_ptr<etcd::Cluster> cluster,
          const Clock& clock, TaskPool* pool);

  // Starts the readings that are due. Call it when an observation begins. If the observation is
  // slow, all metrics are read twice more, so that its verdict can report the cause.
  void Follow(const std::shared_ptr<etcd::Observation>& observation) WARDEN_EXCLUDES(mutex_);
  // From now on, also reads the peer certificates of healthy members. etcd logs each check as a
  // rejected connection, so `status` does not ask for this. Follow implies it.
  void WatchPeerCertificates() WARDEN_EXCLUDES(mutex_);
  // Reads the endpoint's metrics and records the reading. Blocks.
  etcd::MetricsPage Read(const config::Endpoint& endpoint, const Deadline& deadline)
      WARDEN_EXCLUDES(mutex_);
  // Waits for the running readings of endpoints that have no current reading.
  void AwaitFirstReadings(SteadyTime until) WARDEN_EXCLUDES(mutex_);
  // Waits for all running readings of metrics and peer certificates.
  void AwaitReadings(SteadyTime until) WARDEN_EXCLUDES(mutex_);
  bool NeedsAnotherReading(const config::Endpoint& endpoint) const WARDEN_EXCLUDES(mutex_);

  // Diagnoses the evidence together with the history, and records the verdict in the history.
  diagnosis::Verdict Diagnose(diagnosis::Evidence evidence) WARDEN_EXCLUDES(mutex_);

  diagnosis::Trends history() const WARDEN_EXCLUDES(mutex_);
  diagnosis::Timeline timeline() const WARDEN_EXCLUDES(mutex_);
  std::vector<diagnosis::Incident> incidents() const WARDEN_EXCLUDES(mutex_);
  Nanoseconds ObservedFor() const WARDEN_EXCLUDES(mutex_);
  std::uint64_t CountIncidentChanges() const WARDEN_EXCLUDES(mutex_);
  void RestoreIncidents(std::vector<diagnosis::Incident> earlier) WARDEN_EXCLUDES(mutex_);
  // The configured endpoints, or those of the last view.
  std::vector<config::Endpoint> endpoints() const WARDEN_EXCLUDES(mutex_);
  // Starts with the history of another monitor of the same cluster.
  void Inherit(const Monitor& predecessor) WARDEN_EXCLUDES(mutex_);

 private:
  // Reads the metrics of each endpoint whose last reading began at least `age` ago.
  void StartReadings(Nanoseconds age) WARDEN_REQUIRES(mutex_);
  void StartReading(const config::Endpoint& endpoint) WARDEN_REQUIRES(mutex_);
  void StartCertificateChecks(const diagnosis::Verdict& verdict) WARDEN_REQUIRES(mutex_);
  void ReadPeerCertificate(std::uint64_t member_id, const config::Endpoint& peer,
                           const std::stop_token& stop) WARDEN_EXCLUDES(mutex_);
  void ReadEarlyIfSlow(const std::weak_ptr<etcd::Observation>& observation) WARDEN_EXCLUDES(mutex_);
  bool IsPortClosed(const config::Endpoint& endpoint, const etcd::MetricsReading& reading,
                    const std::stop_token& stop) const;
  void ReadAgainSoon() WARDEN_REQUIRES(mutex_);

  const config::MemberMetricsConfig settings_;
  const config::LimitsConfig limits_;
  const std::shared_ptr<etcd::Cluster> cluster_;
  const Clock& clock_;
  TaskPool* const pool_;

  mutable Mutex mutex_;
  CondVar finished_;
  diagnosis::Trends history_ WARDEN_GUARDED_BY(mutex_);
  std::vector<config::Endpoint> endpoints_ WARDEN_GUARDED_BY(mutex_);
  std::map<std::string, SteadyTime> last_started_
      WARDEN_GUARDED_BY(mutex_);  // the last reading, by URL
  std::set<std::string> running_ WARDEN_GUARDED_BY(mutex_);
  bool watches_peers_ WARDEN_GUARDED_BY(mutex_) = false;
  // Whether a call of ReadEarlyIfSlow() is scheduled, and whether another round of readings is.
  bool is_watching_ WARDEN_GUARDED_BY(mutex_) = false;
  bool will_read_again_ WARDEN_GUARDED_BY(mutex_) = false;
  std::weak_ptr<etcd::Observation> newest_ WARDEN_GUARDED_BY(mutex_);
  std::vector<diagnosis::MemberState> states_ WARDEN_GUARDED_BY(mutex_);  // in the last verdict
};

}  // namespace warden::collector
