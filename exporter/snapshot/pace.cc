#include "exporter/snapshot/pace.h"

#include <algorithm>
#include <chrono>
#include <limits>

#include "exporter/etcd/quota.h"

namespace warden::snapshot {
namespace {

constexpr Milliseconds kPauseMin{5};
// The longest delay that a stream makes up for, so that it does not hurry after a slow disk.
constexpr Milliseconds kBehindMax{100};
constexpr std::int64_t kDefaultQuota = 2LL << 30;  // of etcd
// One missing answer is normal on a busy member, or while a connection is renewed.
constexpr int kMissesMax = 2;

// The file may grow by a quarter of the room between the used pages and the quota. The limit
// depends on the used pages, because the file keeps the growth of earlier backups.
std::int64_t DatabaseBytesMax(const etcd::MemberStatus& start,
                              std::optional<std::uint64_t> configured_quota) {
  const etcd::Quota resolved = etcd::ResolveQuota(start.quota_bytes, configured_quota);
  if (resolved.is_disabled) return std::numeric_limits<std::int64_t>::max();
  // A wrong guess only changes the speed of a backup, so etcd's default is good enough here.
  const auto quota = static_cast<std::int64_t>(resolved.bytes.value_or(kDefaultQuota));
  const std::int64_t used = std::clamp<std::int64_t>(start.db_in_use_bytes, 0, quota);
  return std::max(start.db_bytes, used + (quota - used) / 4);
}

}  // namespace

std::uint64_t GentleRate(std::uint64_t database_bytes, const SpeedLimit& limit) {
  const auto seconds = static_cast<std::uint64_t>(limit.time_max.count());
  return std::max(limit.bytes_per_second, database_bytes / seconds);
}

Nanoseconds Pace::After(std::size_t bytes, SteadyTime now) {
  const std::chrono::duration<double> needed(static_cast<double>(bytes) /
                                             static_cast<double>(rate_));
  due_ = std::max<SteadyTime>(due_, now - kBehindMax) +
         std::chrono::duration_cast<Nanoseconds>(needed);
  return due_ - now < kPauseMin ? Nanoseconds(0) : due_ - now;
}

HarmCheck::HarmCheck(const etcd::MemberStatus& start, std::optional<std::uint64_t> configured_quota)
    : member_id_(start.member_id), database_bytes_max_(DatabaseBytesMax(start, configured_quota)) {}

std::string_view HarmCheck::Find(const etcd::MemberStatus* now) {
  if (now == nullptr) return ++misses_ < kMissesMax ? "" : "no_status";
  misses_ = 0;
  if (now->member_id != member_id_) return {};  // a load balancer has chosen another member
  if (now->db_bytes > database_bytes_max_) return "quota_near";
  if (waiting_at_ == now->raft_applied_index) return "apply_stuck";
  waiting_at_.reset();
  if (now->raft_applied_index < now->raft_index) waiting_at_ = now->raft_applied_index;
  return {};
}

}  // namespace warden::snapshot
