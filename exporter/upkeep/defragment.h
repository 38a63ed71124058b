// Defragments the members of a cluster: one after the other, the leader last and without its
// leadership, and never while another member is away.
//
// etcd does not stop a defragmentation when the caller gives up. So the next member waits until
// this member answers again and has caught up, whatever the call said.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/finding.h"
#include "exporter/base/result.h"
#include "exporter/etcd/cluster.h"
#include "exporter/etcd/upkeep.h"
#include "exporter/upkeep/guard.h"
#include "exporter/upkeep/look.h"
#include "exporter/upkeep/space.h"

namespace warden::upkeep {

struct DefragmentWishes {
  std::vector<std::string> members;  // names or ids; empty: all members
  // Members with a smaller share of free pages are left alone, unless the alarm NOSPACE is raised.
  int free_percent = 20;
  std::set<std::string, std::less<>> ignored;  // names of the guard's checks
};

// What the work needs; all outlive the call.
struct DefragmentContext {
  Env env;
  etcd::Cluster& cluster;
  etcd::Upkeep& upkeep;
  Milliseconds look_timeout{5'000};
  Milliseconds call_timeout{600'000};  // of one defragmentation; the wait continues after it
  Milliseconds pause{500};             // between two looks at a member
  Seconds return_max{3'600};           // for a member to answer again
  // The quota of members that do not tell theirs; nullopt: unknown.
  std::optional<std::uint64_t> quota_bytes = std::nullopt;
  std::function<Finding(const MemberSpace&)> check_room = {};  // as CheckRoomToDefragment
};

// One look at the cluster and at the databases of its members.
struct SpaceLook : Look {
  std::vector<MemberSpace> spaces;
};
// kUnavailable: no member told the member list.
Result<SpaceLook> LookAtSpace(const DefragmentContext& context);

// The wanted members with enough free pages, in the order of the work. kInvalidArgument: a wanted
// member is not in the cluster. kUnavailable: a wanted member does not answer.
Result<std::vector<MemberSpace>> ChooseMembers(const SpaceLook& look,
                                               const DefragmentWishes& wishes);

// Whether the alarm NOSPACE stops all writes anyway, so that the cluster may lose its quorum for a
// while. It must have the quorum now, or the member would never catch up afterwards.
bool MayPause(const SpaceLook& look);

// Fails with all reasons if the member must not be away, apart from the ignored ones. If the
// cluster may pause, its quorum, learners and voters that are down do not count.
Status CheckMayBeAway(const SpaceLook& look, const etcd::Member& member,
                      const DefragmentWishes& wishes);

// Reports the free space on the disk of the member, and fails if it is too small.
Status CheckDisk(const MemberSpace& space, const DefragmentWishes& wishes,
                 const DefragmentContext& context, ProgressSink& progress);

// One member whose database was written anew.
struct Defragmented {
  std::string member;
  std::uint64_t bytes_before = 0;
  std::uint64_t bytes_after = 0;
  Nanoseconds duration{};
};

// Defragments the chosen members. Stops at the first member that must not be away, or that fails;
// `done` has the members before it.
Status Defragment(const DefragmentWishes& wishes, const DefragmentContext& context,
                  std::vector<Defragmented>& done);

// Deletes the history of all keys up to the revision that the cluster has now, but only when `age`
// is over: lagging watches and restores to an earlier moment need the newest history.
Status CompactAfter(Milliseconds age, const DefragmentContext& context);

// The same at once, up to a revision that the cluster had long enough ago.
Status CompactTo(std::int64_t revision, const DefragmentContext& context);

// The newest revision that every member has; 0: no member answers.
std::int64_t SharedRevision(const SpaceLook& look);

// Ends the alarm NOSPACE if it is raised and every file is below its quota. Members before etcd 3.6
// do not tell their quota: `try_write` then writes to etcd, which raises the alarm again if a file
// is too large. kResourceExhausted: the alarm stays.
Status EndNoSpace(const std::function<Status()>& try_write, const DefragmentContext& context);

}  // namespace warden::upkeep
