// Reads a member's identity from a data directory, and looks for its data in other directories.
#pragma once

#include <string>

#include "exporter/machine/etcd_setup.h"

namespace warden::machine {

// Reads only the small buckets, so it is fast for any database. Verifies nothing.
StoredMember ReadStoredMember(Files& files, const Files::Path& data_dir,
                              const std::optional<Files::Path>& wal_dir);

// If the data directory has no keys, returns another one with keys of this member, or else an empty
// string. It looks only where etcd's log or a package's default points, so a directory that was
// renamed on purpose does not count.
std::string FindOtherDataDir(Files& files, const InstalledEtcd& etcd, const EtcdLog& log);

// If --wal-dir has no WAL but the default place does, returns that place.
std::string FindOtherWalDir(Files& files, const InstalledEtcd& etcd);

}  // namespace warden::machine
