#include "exporter/diagnosis/cause.h"

#include <array>

namespace warden::diagnosis {

std::string_view CauseName(Cause cause) {
  static constexpr auto kNames = std::to_array<std::string_view>({"no_connection",
                                                                  "handshake_refused",
                                                                  "call_hangs",
                                                                  "not_started",
                                                                  "disk_hangs",
                                                                  "apply_stuck",
                                                                  "defragmenting",
                                                                  "receiving_snapshot",
                                                                  "replication_stuck",
                                                                  "no_leader",
                                                                  "no_quorum",
                                                                  "read_fails",
                                                                  "disk_slow",
                                                                  "link_cut",
                                                                  "link_slow",
                                                                  "peer_certificate_expired",
                                                                  "expensive_requests",
                                                                  "slow_requests",
                                                                  "failing_requests",
                                                                  "watchers_grow",
                                                                  "leases_grow",
                                                                  "memory_low",
                                                                  "descriptors_low",
                                                                  "clock_off",
                                                                  "version_unsafe",
                                                                  "lagging",
                                                                  "data_differs",
                                                                  "size_skew",
                                                                  "alarm_nospace",
                                                                  "alarm_corrupt",
                                                                  "no_compaction",
                                                                  "free_pages",
                                                                  "quota_near",
                                                                  "learner",
                                                                  "role_conflict",
                                                                  "wrong_cluster",
                                                                  "not_listed",
                                                                  "cluster_unreachable",
                                                                  "writes_stall",
                                                                  "no_tolerance",
                                                                  "elections",
                                                                  "split_view",
                                                                  "member_count",
                                                                  "version_change",
                                                                  "kine",
                                                                  "user_refused",
                                                                  "not_covered",
                                                                  "read_unknown",
                                                                  "metrics_unreadable",
                                                                  "quota_unknown"});
  static_assert(kNames.size() == kCauseCount);
  return kNames.at(static_cast<std::size_t>(cause));
}

}  // namespace warden::diagnosis
