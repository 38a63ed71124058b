// Suggests a fix for a destination directory that the service cannot use.
#pragma once

#include <cstdint>

#include "exporter/base/files.h"
#include "exporter/base/remedy.h"

namespace warden::doctor {

// Offers no chown command if the files may belong to another host's service, which would lose its
// access to a shared directory.
Remedy AdviseOnDirectoryAccess(Files& files, const Files::Path& directory,
                               std::uint32_t service_user);

}  // namespace warden::doctor
