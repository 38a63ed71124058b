// Asks members for the hash of their keys (HashKV). The versions of etcd differ in these points:
// - Below 3.6, an answer does not name the revision that was hashed.
// - For the revision of its last compaction, 3.5.5 to 3.5.9 answers with a hash that it remembers
//   from before that compaction. It never remembers the hash of the newest revision.
// - Up to 3.4.26 and 3.5.9, a member refuses the revision of its last compaction. Cluster::HashKv
//   hides this difference, because it needs another call over the same connection.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "exporter/etcd/cluster.h"

namespace warden::etcd {

struct HashQuestion {
  const config::Endpoint& endpoint;
  std::int64_t revision = 0;    // 0: the newest
  std::int64_t compacted = -1;  // the member has compacted at least up to here
};
// As Cluster::HashKv. If the answer is older than the compaction, asks for the newest revision, and
// returns that answer if this is the wanted revision.
RpcOutcome<KvHash> AskForHash(Cluster& cluster, const HashQuestion& question,
                              const Deadline& deadline);

// The revision that was hashed. Below 3.6, an answer for the newest revision (KvHash::revision is
// 0) may be for one shortly before.
std::int64_t HashedRevision(const KvHash& answer);

// By hashed revision and compaction: only hashes of the same group can be compared.
using HashGroups = std::map<std::pair<std::int64_t, std::int64_t>, std::vector<KvHash>>;
HashGroups GroupHashes(std::span<const KvHash> answers);

}  // namespace warden::etcd
