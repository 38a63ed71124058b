// Lets a simulation handle the calls to a destination in its own process. Starting rclone would
// take most of its time, and rclone cannot read a simulated disk.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/offsite/rclone.h"

namespace warden::offsite {

using RcloneOverride = std::function<Result<Ended>(const std::vector<std::string>& arguments,
                                                   const Sink& output, std::string_view input)>;

// Empty outside of tests. Change it only while no other thread uses a destination.
inline RcloneOverride& RcloneOverrideForTests() {
  static RcloneOverride function;
  return function;
}

}  // namespace warden::offsite
