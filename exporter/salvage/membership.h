// The members and the version of the original cluster. The scratch etcd has its own members, so it
// cannot apply the entries that change these.
#pragma once

#include "exporter/datadir/buckets.h"
#include "exporter/mvcc/contents.h"
#include "exporter/salvage/wal.h"

namespace warden::salvage {

// Returns `contents` with the members, cluster version, index and term after the entries.
Result<mvcc::Contents> ApplyMembershipChanges(mvcc::Contents contents, const Wal& wal,
                                              WalEntries entries);

// Returns the edits that store these fields, and the storage version, in a database.
datadir::BucketEdits MembershipEdits(const mvcc::Contents& contents);

}  // namespace warden::salvage
