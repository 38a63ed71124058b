// The quota of a member: the size of its database at which etcd raises the NOSPACE alarm.
#pragma once

#include <cstdint>
#include <optional>

namespace warden::etcd {

// A quota is a limit, disabled, or unknown. An unknown quota is not etcd's default.
struct Quota {
  std::optional<std::uint64_t> bytes;  // the limit, never 0; unset if disabled or unknown
  bool is_disabled = false;            // etcd runs with a negative --quota-backend-bytes

  // A disabled quota is known although it has no `bytes`.
  bool is_known() const { return bytes.has_value() || is_disabled; }
};

// `reported` is the value in the member's status or in its metrics. `configured` is
// `quota_backend_bytes` of the cluster, and counts only if the member reports nothing.
Quota ResolveQuota(std::optional<std::int64_t> reported, std::optional<std::uint64_t> configured);

}  // namespace warden::etcd
