// The limit of open files of the process.
#pragma once

#include <cstdint>

namespace warden {

// Raises the soft limit to the hard limit, and returns the limit that holds afterwards.
std::uint64_t RaiseDescriptorLimit();

}  // namespace warden
