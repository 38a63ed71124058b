// Decides whether a replacement host's cluster continues the history in an earlier host's copies.
// IDs and revisions cannot show that, because an emptied cluster reuses both.
#pragma once

#include <string>
#include <vector>

#include "exporter/offsite/round.h"

namespace warden::offsite {

// backup::DigestLastWrites of a snapshot file, or "" without keys.
Result<std::string> DigestLastWrites(Files& files, const Files::Path& snapshot,
                                     std::int64_t revision, const DigestKeys& keys);

// Returns the unclaimed copies that retention may take over, because a local backup has the same
// last writes as the newest of them. A restore is not enough, since it can abandon later writes.
Result<Names> FindInheritedCopies(const Round& round, const backup::Summary& local);

// The IDs that later restores gave this cluster, according to the authenticated descriptions.
ClusterIds ListLaterIds(const DestinationRecords& records, std::uint64_t cluster_id);

// Records data loss if this host's first backup is behind the copies of an earlier host.
Status CompareWithEarlierHost(const Round& round, const backup::Summary& local, CopyState& state);

}  // namespace warden::offsite
