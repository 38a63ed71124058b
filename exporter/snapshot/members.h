// The members of the cluster that a snapshot was taken from.
//
// A database has a list of members in its bucket `members`. etcd before 3.6 writes that list but
// works with another one, so its mistakes have no effect on the cluster and remain. Therefore every
// snapshot is kept with the list that the cluster itself gives, which is preferred.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "exporter/base/clock.h"
#include "exporter/base/json.h"
#include "exporter/etcd/view.h"
#include "exporter/mvcc/contents.h"

namespace warden::snapshot {

// Facts that are not in the file of a snapshot, or not reliably.
struct Origin {
  std::uint64_t cluster_id = 0;   // 0: unknown
  std::string etcd_version;       // of the member that it was taken from; empty: unknown
  std::optional<WallTime> taken;  // when the stream began
  etcd::MemberList members;       // as the cluster listed them then; empty: unknown
  bool has_v2_keys = false;       // the snapshot lacks keys that the cluster had
};

// The note of a snapshot whose cluster has keys of the API v2. A restore plan shows it as a risk.
std::string NoteOnV2Keys();

// How far a list of members can be believed.
struct MembersEvidence {
  bool from_cluster = false;  // given by the cluster; else it is the database's own
  // Why the list may be wrong, as half a sentence. Empty if etcd maintains it well.
  std::string doubt;
};

// Makes `contents.members` the best list that is known: that of `origin`, or else the database's
// own, with every member that votes by raft marked as a voter.
MembersEvidence SettleMembers(const Origin& origin, mvcc::Contents& contents);

// "etcd-1 (8e9e05c52164694d), etcd-2 (91bc3c398fb3c146) (learner)".
std::string DescribeMembers(const etcd::MemberList& members);

// Ids are hex strings.
Json MembersToJson(const etcd::MemberList& members);
// Reads the output of MembersToJson. Returns an empty list if any entry is invalid, since a restore
// from half a list would lose members.
etcd::MemberList MembersFromJson(const ParsedJson& list);

}  // namespace warden::snapshot
