// Finds stale members: those that etcd lists although they are not in Raft's configuration.
//
// Older versions can leave a former member in the database, for example after `etcdctl snapshot
// restore` of 3.4. That is harmless until etcd 3.6, which takes its member list from there. When
// such a member is removed, 3.6 also deletes it from the v2 store, and every member panics because
// it is missing there. etcd 3.7 has no v2 store.
//
// No API returns Raft's configuration, but the leader sends heartbeats to exactly those members,
// and its metrics count both the successes and the failures. Unlike the WAL, these can be read from
// any host.
#pragma once

#include <cstdint>
#include <string>

#include "exporter/base/env.h"
#include "exporter/upkeep/look.h"

namespace warden::upkeep {

inline constexpr ErrorReason kStaleMember{"stale_member"};

// Whether this version of etcd crashes when a stale member is removed.
bool CrashesOnStaleMember(const std::string& version);

// Fails with kStaleMember, the members' names and the remedy if the cluster has any. This takes ten
// seconds. Any other failure means that it could not be checked.
Status CheckNoStaleMembers(const Look& state, etcd::Cluster& cluster, const Env& env);

// Compares the member list in a database of etcd 3.5, which 3.6 will use, with the cluster's. Pure.
Status CheckStoredMembers(const etcd::MemberList& in_database, const etcd::MemberList& in_cluster);

// Fails only if this member is known to be stale. If that cannot be checked, it prints a note.
Status CheckIsNotStale(std::uint64_t id, const Look& state, etcd::Cluster& cluster, const Env& env);

// Fails with kAborted if a member has exited since `before`, when the removal of a member that
// could be stale was requested.
Status CheckSurvivedRemoval(std::uint64_t id, const Look& before, etcd::Cluster& cluster,
                            const Env& env);

}  // namespace warden::upkeep
