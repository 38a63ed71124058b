// Opens and closes the maintenance window of one member.
#pragma once

#include <functional>
#include <optional>

#include "exporter/backup/manifest.h"
#include "exporter/etcd/lock.h"
#include "exporter/etcd/maintenance_store.h"
#include "exporter/upkeep/membership.h"

namespace warden::upkeep {

inline constexpr ErrorReason kWouldCauseDowntime{"means_downtime"};
inline constexpr ErrorReason kCannotSpareMember{"cannot_spare_member"};
inline constexpr ErrorReason kClockDiffers{"clock_differs"};
inline constexpr ErrorReason kNotCaughtUp{"not_caught_up"};
inline constexpr ErrorReason kWindowClosed{"window_closed"};

struct MaintenanceOutcome {
  etcd::Member member = {};
  // The window that was opened or closed, or would be. nullopt: there was none to close.
  std::optional<etcd::MaintenanceWindow> window = {};
};

struct MaintenanceRequest {
  std::function<Result<etcd::Member>(const Look&)> find_member;
  bool is_preview = false;
  bool waits = false;  // retry until MemberContext::timeout

  // Only for StartMaintenance.
  Milliseconds duration{};
  bool allows_unhealthy_members = false;  // other members may be unhealthy while a quorum remains
  // Fails if the member would not come back after a restart.
  std::function<Status(const Look&, const etcd::Member&)> check_restart = [](const auto&...) {
    return Status();
  };
  // Called once the member can be spared, also in a dry run. A failure ends the wait.
  std::function<Status(const Look&)> ensure_backup = [](const Look&) { return Status(); };
  // Called once the window is open, also in a dry run. May block until monitoring has seen it.
  std::function<void(const MaintenanceOutcome&)> announce = [](const MaintenanceOutcome&) {};
};

// Whether the backup is recent, verified and has the cluster's ID. A rebuilt cluster has the same
// ID, so the caller must still compare the data.
bool IsRecentBackup(const backup::Manifest& backup, const Look& state, WallTime now);

// Replaces the window if the member already has one. Otherwise, a failure leaves no window.
// `lock` comes from MakeMemberLock.
Result<MaintenanceOutcome> StartMaintenance(const MaintenanceRequest& request,
                                            const MemberContext& context,
                                            etcd::MaintenanceStore& store, etcd::WorkLock& lock);

// Succeeds once the member has caught up, with or without a window. Never closes the window of
// another member.
Result<MaintenanceOutcome> EndMaintenance(const MaintenanceRequest& request,
                                          const MemberContext& context,
                                          etcd::MaintenanceStore& store);

}  // namespace warden::upkeep
