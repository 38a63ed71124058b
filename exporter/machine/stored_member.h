// Reads a member's identity from a data directory, and looks for its data in other directories.
#pragma once

#include <string>

#include "exporter/machine/etcd_setup.h"

namespace warden::machine {

// Reads only the small buckets, so it is fast for any database. Verifies nothing.
StoredMember ReadStoredMember(Files& files, const Files::Path& data_dir,
                              const std::optional<Files::Path>& wal_dir);

// Returns another directory with this member's keys if the configured one has none, or if it is
// named after the member and has a shorter history. It looks only where the running etcd, its log,
// an earlier name or a package's default points, so a directory that was renamed on purpose does
// not count. Returns an empty string if there is none.
std::string FindOtherDataDir(Files& files, const InstalledEtcd& installed, const EtcdLog& log);

// If the configured place has no WAL, returns the default one or the running etcd's, if that has.
std::string FindOtherWalDir(Files& files, const InstalledEtcd& installed);

}  // namespace warden::machine
