// Runs rclone with the arguments and environment that every call needs.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "exporter/offsite/rclone.h"

namespace warden::offsite {

Result<Ended> RunRclone(const std::string& program, const RemoteOptions& options,
                        std::vector<std::string> arguments, Sink sink, const Deadline& deadline,
                        Source input = {});

}  // namespace warden::offsite
