#include "exporter/etcd/maintenance.h"

#include <fmt/core.h>

#include <algorithm>

#include "exporter/base/record_store.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/etcd/membership.h"

namespace warden::etcd {
namespace {

// Raft terms and indexes only go backward in a restore, which can keep all IDs.
bool PredatesRestore(const MaintenanceWindow& window, const ClusterView& view) {
  const auto responses = StatusByMember(view, window.cluster_id);
  return !responses.empty() && std::ranges::none_of(responses, [&](const auto& response) {
    const MemberStatus& status = *response.second->status.value;
    return status.cluster_id == window.cluster_id && status.raft_term >= window.raft_term &&
           status.raft_index >= window.raft_index;
  });
}

}  // namespace

void MaintenanceWindow::ListFields(RecordFields& fields) {
  fields("member_id", HexId{member_id});
  fields("member", member);
  fields("started", started);
  fields("until", until);
  fields("cluster_id", HexId{cluster_id});
  fields("raft_term", raft_term);
  fields("raft_index", raft_index);
}

std::string DescribeWindow(const MaintenanceWindow& window, WallTime now) {
  if (!window.IsOpen(now)) {
    return fmt::format("the maintenance window of {} expired {}", window.member,
                       Relative(window.until, now));
  }
  return fmt::format("{} is in maintenance until {} ({} left)", window.member,
                     Absolute(window.until), Span(window.until - now));
}

std::string EncodeWindow(const MaintenanceWindow& window) {
  return FormatRecord(WriteRecord(window));
}

std::optional<MaintenanceWindow> DecodeWindow(const std::string& value) {
  constexpr std::size_t kBytesMax = 4096;
  if (value.size() > kBytesMax) return std::nullopt;
  auto window = ParseRecord<MaintenanceWindow>(value).IgnoreError("alerts then fire as usual");
  if (!window || window->started < WallTime() || window->until < window->started ||
      window->until - window->started > kMaintenanceMax) {
    return std::nullopt;
  }
  window->member = ToSingleLine(window->member);
  return window;
}

void AttachWindow(const std::optional<MaintenanceWindow>& window, ClusterView& view) {
  view.maintenance.reset();
  if (!window || window->until < view.started - kMaintenanceRetention) return;
  // A wrong clock must not extend a window.
  if (window->started > view.started + kMaintenanceSkewMax) return;
  if (PredatesRestore(*window, view)) return;
  const auto members = AgreedMembers(view, window->cluster_id);
  if (members && std::ranges::count(*members, window->member_id, &Member::id) == 0) return;
  view.maintenance = window;
}

}  // namespace warden::etcd
