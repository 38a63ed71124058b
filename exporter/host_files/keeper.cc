#include "exporter/host_files/keeper.h"

#include "exporter/host_files/store.h"

namespace warden::host_files {
namespace {

constexpr Seconds kStoreInterval{10};
constexpr std::chrono::hours kMaintenanceInterval{1};

}  // namespace

void Keeper::Start(const std::stop_token& stop) {
  if (!cluster_.backup || !cluster_.backup->files) return;
  const auto round = [this](const std::stop_token& /*stop*/) -> Nanoseconds {
    const Status polled = Poll();
    if (std::exchange(logged_, polled.code()) != polled.code() && !polled.ok()) {
      env_.log.Log(LogLevel::kError, "cannot store the control plane files",
                   {{"etcd_cluster", cluster_.name}, {"error", polled}});
    }
    return kStoreInterval;
  };
  thread_.Start(stop, {.round = round});
}

Status Keeper::Poll() {
  if (env_.clock.Steady() >= next_maintenance_) {
    next_maintenance_ = env_.clock.Steady() + kMaintenanceInterval;
    WARDEN_RETURN_IF_ERROR(MaintainVersions(cluster_, env_));
  }
  WARDEN_ASSIGN_OR_RETURN(const bool is_new, StoreSealed(cluster_, env_));
  if (is_new) on_stored_();
  return {};
}

}  // namespace warden::host_files
