#include "exporter/keys/room.h"

#include <fmt/core.h>

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/etcd/quota.h"

namespace warden::keys {
namespace {

// What a key takes in the database besides its name and its value.
constexpr std::uint64_t kBytesPerKey = 100;
// Smaller restores do not matter to a database whose quota is unknown.
constexpr std::uint64_t kWorthARemark = 1 << 20;

// With the space that stays empty in the pages.
std::uint64_t SpaceFor(const std::vector<Difference>& differences) {
  std::uint64_t bytes = 0;
  for (const Difference& each : differences) bytes += each.bytes() + kBytesPerKey;
  return bytes + bytes / 4;
}

}  // namespace

Room FindRoom(const etcd::ClusterView& view, std::optional<std::uint64_t> configured_quota,
              const std::vector<Difference>& differences) {
  // During the alarm, a long wait for watchers only prolongs the outage.
  const Invocation defragment{"defragment", {"--compact-after", IsFull(view) ? "5s" : "5m"}};
  if (IsFull(view)) {
    return {Status(Code::kResourceExhausted,
                   "the NOSPACE alarm is active, so etcd is rejecting writes",
                   {"free space first with ", defragment})};
  }
  if (differences.empty()) return {};
  const std::uint64_t needed = SpaceFor(differences);
  std::optional<std::uint64_t> largest_unknown;  // database without a known quota
  for (const etcd::EndpointView& endpoint : view.endpoints) {
    if (!endpoint.status.value) continue;
    const etcd::MemberStatus& status = *endpoint.status.value;
    const auto size = static_cast<std::uint64_t>(std::max<std::int64_t>(status.db_bytes, 0));
    const auto free = static_cast<std::uint64_t>(
        std::max<std::int64_t>(status.db_bytes - status.db_in_use_bytes, 0));
    const etcd::Quota quota = etcd::ResolveQuota(status.quota_bytes, configured_quota);
    if (!quota.is_known()) {
      largest_unknown = std::max(largest_unknown.value_or(0), size);
    } else if (quota.bytes && size + needed - std::min(needed, free) >= *quota.bytes) {
      return {Status(
          Code::kResourceExhausted,
          fmt::format("the keys need about {}, and the database of {} has {} of its quota of {}",
                      FormatBytes(needed), endpoint.endpoint.url, FormatBytes(size),
                      FormatBytes(*quota.bytes)),
          {"select fewer keys, or free space first with ", defragment})};
    }
  }
  if (!largest_unknown || needed < kWorthARemark) return {};
  return {
      .remark =
          "the keys need about " + FormatBytes(needed) + ", and the database has " +
          FormatBytes(*largest_unknown) +
          "; its quota is unknown (etcd's default is 2.1 GB), and a full database rejects writes"};
}

bool IsFull(const etcd::ClusterView& view) {
  return std::ranges::any_of(view.endpoints, [](const etcd::EndpointView& endpoint) {
    return endpoint.status.value &&
           std::ranges::any_of(endpoint.status.value->alarms, [](const etcd::Alarm& alarm) {
             return alarm.type == etcd::AlarmType::kNoSpace;
           });
  });
}

}  // namespace warden::keys
