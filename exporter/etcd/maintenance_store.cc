#include "exporter/etcd/maintenance_store.h"

#include <fmt/core.h>

#include "exporter/etcd/lock_calls.h"
#include "exporter/etcd/membership.h"

namespace warden::etcd {
namespace {

constexpr Milliseconds kWindowCallTimeout{2'500};

class GrpcMaintenanceStore final : public MaintenanceStore {
 public:
  GrpcMaintenanceStore(const ClusterOptions& options, const Clock& clock)
      : calls_(options, kWindowCallTimeout, clock) {}

  Result<StoredWindow> Read(const Deadline& deadline) override {
    WARDEN_ASSIGN_OR_RETURN(const auto entry, calls_.Read(kMaintenanceKey, deadline));
    if (!entry) return StoredWindow();
    StoredWindow stored{.window = DecodeWindow(entry->value), .lease = entry->lease};
    if (stored.window && stored.lease != 0) return stored;
    return Status(
        Code::kAborted,
        fmt::format("the key {} was not written by this version of etcd-warden", kMaintenanceKey),
        fmt::format("if no member is in maintenance, run `etcdctl del {}`", kMaintenanceKey));
  }

  Result<StoredWindow> Write(const MaintenanceWindow& window, const StoredWindow& previous,
                             const Deadline& deadline) override {
    const LockCalls::Put put{.key = kMaintenanceKey,
                             .value = EncodeWindow(window),
                             .lease = RandomLease(),
                             .instead_of = previous.lease};
    const auto length = std::chrono::ceil<Seconds>(window.until - window.started);
    WARDEN_RETURN_IF_ERROR(calls_.Grant(put.lease, length + kMaintenanceRetention, deadline));
    const auto response = calls_.TryPut(put, deadline);
    // If a response was lost, the retry finds our own key.
    if (response.ok() &&
        (response->done || (response->found && response->found->lease == put.lease)))
      return StoredWindow{.window = window, .lease = put.lease};

    calls_.Revoke(put.lease, {.at = deadline.at + kWindowCallTimeout, .stop = {}})
        .IgnoreError("the lease expires");
    if (!response.ok()) return response.error();
    return Status(Code::kFailedPrecondition, "another command has just changed the window",
                  "try again, or add --wait", kWindowTaken);
  }

  Status Remove(const StoredWindow& stored, const Deadline& deadline) override {
    return calls_.Revoke(stored.lease, deadline);
  }

 private:
  LockCalls calls_;
};

}  // namespace

std::unique_ptr<MaintenanceStore> MakeMaintenanceStore(const ClusterOptions& options,
                                                       const Clock& clock) {
  return std::make_unique<GrpcMaintenanceStore>(options, clock);
}

std::optional<config::Endpoint> FindRefusedWindowRead(const ClusterView& view) {
  std::optional<config::Endpoint> refused;
  for (const auto& [id, each] : StatusByMember(view)) {
    if (!each->read || !each->read->ok() || each->status.value->is_learner) continue;
    if (!each->read->value->was_refused) return std::nullopt;
    if (each->knows_user) refused = each->endpoint;
  }
  return refused;
}

Status RetryRefusedWindowRead(Cluster& cluster, const Deadline& deadline, ClusterView& view) {
  const auto endpoint = FindRefusedWindowRead(view);
  if (!endpoint) return {};
  WARDEN_ASSIGN_OR_RETURN(const auto window, cluster.ReadMaintenance(*endpoint, deadline));
  AttachWindow(window, view);
  return {};
}

}  // namespace warden::etcd
