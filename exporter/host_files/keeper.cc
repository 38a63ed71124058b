#include "exporter/host_files/keeper.h"

#include "exporter/host_files/protection.h"
#include "exporter/host_files/store.h"

namespace warden::host_files {
namespace {

constexpr Seconds kStoreInterval{10};
constexpr std::chrono::minutes kRecordInterval{1};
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
  const Result<bool> is_new = StoreSealed(cluster_, env_);
  if (is_new.ok() && *is_new) on_stored_();
  if (env_.clock.Steady() < next_record_) return is_new.status();
  next_record_ = env_.clock.Steady() + kRecordInterval;
  const Status recorded = RecordProtection(cluster_, env_);
  return is_new.ok() ? recorded : is_new.status();
}

}  // namespace warden::host_files
