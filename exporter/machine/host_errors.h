// Finds files and limits on this host that would keep etcd from starting.
#pragma once

#include <vector>

#include "exporter/machine/installed.h"

namespace warden::machine {

// Succeeds if the directory's file system is writable, or if that is unknown.
Status CheckNotReadOnly(const Files::Path& directory);

// Checks that etcd's user can write the database and the WAL.
Status CheckDataAccess(const InstalledEtcd& etcd);

// Also checks the binary, the TLS files and the unit's memory limit. What cannot be read is no
// error.
std::vector<Status> FindHostErrors(Files& files, const InstalledEtcd& etcd);

}  // namespace warden::machine
