#include "exporter/base/descriptors.h"

#include <sys/resource.h>

#include <algorithm>

namespace warden {

std::uint64_t RaiseDescriptorLimit() {
  // Some container runtimes allow a billion, and some programs close each possible descriptor.
  constexpr rlim_t kDescriptorLimitMax = 65'536;
  rlimit limit = {};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  const rlim_t before = limit.rlim_cur;
  limit.rlim_cur = std::max(before, std::min(limit.rlim_max, kDescriptorLimitMax));
  return ::setrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : before;
}

}  // namespace warden
