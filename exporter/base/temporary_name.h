// The name by which a TemporaryDirectory is recognized.
#pragma once

#include <string_view>

namespace warden {

inline constexpr std::string_view kTemporaryDirectoryPrefix = "etcd-warden-temporary-";

}  // namespace warden
