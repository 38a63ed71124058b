#include "exporter/app/idle_observer.h"

#include "exporter/diagnosis/diagnose.h"

namespace warden::app {
namespace {

constexpr Seconds kIdleInterval{30};
constexpr Seconds kIdleObserveTimeout{5};
constexpr Seconds kBackupRefreshTimeout{1};

void ObserveIfIdle(const ClusterRuntime& cluster, const Clock& clock, const std::stop_token& stop) {
  // Only scrapes that include the backups refresh them, so do it even if the view is recent.
  RefreshBackups(cluster);
  const auto known = cluster.observer->Known();
  if (known && clock.Steady() - known->began < kIdleInterval) return;

  const auto observation =
      cluster.cluster->Observe({.at = clock.Steady() + kIdleObserveTimeout, .stop = stop});
  const etcd::ClusterView& view = observation->Wait();
  if (stop.stop_requested()) return;
  std::optional<std::uint64_t> backed_up;
  const backup::SummaryPtr backups = cluster.disk->LastBackups();
  if (backups && backups->newest_good) backed_up = backups->newest_good->cluster_id;
  cluster.observer->Remember(view, backed_up);

  diagnosis::Evidence evidence{.view = view};
  if (const auto now = cluster.observer->Known()) evidence.cluster_id = now->cluster_id;
  cluster.data_watch->Note(diagnosis::Diagnose(evidence), view);
}

}  // namespace

void StartIdleObserver(ClusterRuntime& cluster, const Clock& clock, const std::stop_token& stop) {
  if (!cluster.disk) return;
  const auto round = [&cluster, &clock](const std::stop_token& own) -> Nanoseconds {
    ObserveIfIdle(cluster, clock, own);
    return kIdleInterval;
  };
  cluster.idle_observer.Start(stop, {.round = round, .first_rest = kIdleInterval});
}

void RefreshBackups(const ClusterRuntime& cluster) {
  if (!cluster.disk) return;
  cluster.disk->Await(cluster.disk->Request(), SystemClock().Steady() + kBackupRefreshTimeout);
}

}  // namespace warden::app
