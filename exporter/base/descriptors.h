// Raises the process's limit on open files (RLIMIT_NOFILE).
#pragma once

#include <cstdint>

namespace warden {

// Raises the soft limit toward the hard limit, up to 65,536. Returns the resulting limit.
std::uint64_t RaiseDescriptorLimit();

}  // namespace warden
