// Makes a snapshot of the data of a member without a quorum, with the writes that are only in its
// log. The member's own etcd applies the log, on a copy and without a network.
#pragma once

#include "exporter/base/files.h"
#include "exporter/machine/preflight.h"

namespace warden::recover {

// Copies a database into a new file, and appends the digest with which a snapshot ends.
Status CopyAsSnapshot(Files& files, const Files::Path& database, const Files::Path& snapshot);

// Checks that the machine has the room and the etcd to apply the log. Uses the empty directory.
Status CheckSalvage(const machine::InstalledEtcd& etcd, const Files::Path& scratch,
                    Milliseconds timeout, const Env& env);

// Returns the snapshot, which is in the empty directory `scratch`. Without `uses_log`, it has only
// what the database has. Entries of the log that no quorum has confirmed are applied, too, because
// the member may have missed the confirmation.
Result<Files::Path> Salvage(const machine::InstalledEtcd& etcd, bool uses_log,
                            const Files::Path& scratch, Milliseconds timeout, const Env& env);

}  // namespace warden::recover
