// The individual checks that Diagnose() runs, grouped by source file, and their shared state.
// Internal to this module.
//
// A check reads Context::members and reports a Finding with Context::Add(). The finding's `alert`
// selects an entry in alert_table.h, and its `cause` one in cause_table.h.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/diagnosis/diagnose.h"

namespace warden::diagnosis {

// A member's verdict in progress, with the observations that belong to it.
struct ObservedMember {
  MemberVerdict& member;
  const etcd::EndpointView* endpoint_view = nullptr;  // nullptr if no endpoint reaches the member
  const MetricsHistory* readings = nullptr;           // nullptr if its metrics were never requested
  const FailedStatusCall* daemon_call = nullptr;      // set if the daemon's Status call failed
  bool new_connections_fail = false;  // an existing connection works, but new ones fail
  bool is_foreign = false;            // it belongs to another cluster

  // Returns the latest metrics, or nullptr if they are missing or stale.
  const etcd::MemberMetrics* metrics() const {
    return member.figures.is_current ? &*readings->attempt().metrics : nullptr;
  }
  // Whether the member responded and its health check was conclusive.
  bool was_checked() const { return member.works() || member.state == MemberState::kFails; }
  // Whether nothing listens at its address any more, as after an exit. Requires `readings`.
  bool IsGone() const {
    return member.state == MemberState::kUnreachable && !endpoint_view->is_connected &&
           !readings->attempt().was_connected;
  }
};

struct Context {
  const Evidence& evidence;
  Verdict& verdict;
  std::vector<ObservedMember> members;

  const config::LimitsConfig& limits() const { return evidence.limits; }
  // Returns nullptr if the endpoint's metrics were never requested.
  const MetricsHistory* ReadingsOf(const etcd::EndpointView& endpoint) const;

  // Adds a finding about a member, and prefixes its text with the member's name. The severity
  // defaults to warning. Severity::kError also marks the member as unhealthy.
  void Add(const ObservedMember& observed, Finding finding) const;
  // Like Add(), but marks the member as unhealthy at any severity.
  void AddFault(const ObservedMember& observed, Finding finding) const;
  // Adds a finding whose text is a full sentence. `named` is the member that it points to, if any.
  void AddForCluster(Finding finding, const MemberVerdict* named = nullptr) const;

  // Whether the last attempt to read the member's metrics ended at most 3 s before the view began.
  bool IsFresh(const ObservedMember& observed) const;
};

// roster.cc: matches endpoints to member IDs, and sets each member's state. Runs first.
void FindMembers(Context& context);
// Infers the member's state from its peers' metrics. kWorks means only that it is connected.
MemberState InferStateFromPeers(const Context& context, const MemberVerdict& member);
// Whether the member's metrics appear to be served only on loopback, as the local member's are.
// Being unable to read them is then expected, and raises no alert.
bool HasLoopbackMetrics(const Context& context, const ObservedMember& observed);
// visibility.cc: reports the observer's own problems, and makes the members that they hide unknown.
// Runs second, so that no later check blames such a member.
void FindBlindSpots(Context& context);
// member_record.cc: brings each member's record up to date. Runs before the checks that read it.
void UpdateRecords(const Context& context);
// unusual.cc: sets Verdict::unusual from the records.
void RankUnusualFacts(const Context& context);
// failures.cc: reports the most likely cause for each member that is not working.
void ExplainFailures(const Context& context);
// Returns the cause that ExplainFailures() reports for an unreachable member.
Cause CauseOfUnreachable(const Context& context, const ObservedMember& observed);
// links.cc: network partitions between members. Returns a finding if one of this member's peer
// connections is down.
std::optional<Finding> FindPartition(const Context& context, const ObservedMember& observed);
// Whether the member has sent raft messages to any peer, which a frozen raft loop cannot do.
bool SendsRaftMessages(const ObservedMember& observed, const Interval& interval);
// Whether `leader` is the leader, and this member has recently stopped replying to its heartbeats.
bool MissesReplies(const ObservedMember& leader, std::uint64_t member_id);
// Whether `follower` has recently received stream heartbeats from its leader, but not this member.
bool MissesStreamHeartbeats(const ObservedMember& follower, std::uint64_t member_id);
// Whether `peer` is healthy and has evidence that this member takes part in Raft.
bool SeesRaftActivity(const ObservedMember& peer, std::uint64_t member_id);
// Whether the peer's latest samples, all taken after `since`, show that this member is running.
// Both require the peer's metrics.
bool ReceivesRaftMessages(const ObservedMember& peer, std::uint64_t member_id, SteadyTime since);
bool ReceivesStreamHeartbeats(const ObservedMember& follower, std::uint64_t member_id,
                              SteadyTime since);
// Whether the member's process had been up long enough at `time` to connect to its peers.
bool WasRunning(const ObservedMember& observed, WallTime time);
void CheckLinks(const Context& context);
// slow_links.cc: peer latency and lost messages. Returns whether this member, and no other,
// responds slowly to all peers.
bool IsSlowForAllPeers(const Context& context, const ObservedMember& observed);
// Whether the member's record has slow round trips on all of its links, unlike the other records.
bool HasSlowestLinks(const Context& context, const MemberVerdict& member);
void CheckSlowLinks(const Context& context);
// servers.cc: frequent restarts or outages, and servers that share a member ID. Runs after
// CheckCluster().
void CheckServers(const Context& context);
// growth.cc: the time until the database reaches its quota, or nullopt if distant or unknown.
std::optional<Seconds> ForecastByLastHour(const Context& context, const MemberVerdict& member);
std::optional<Seconds> ForecastByLastMinutes(const Context& context, const MemberVerdict& member);
// disks.cc: fsync and commit latency. Returns nullopt unless the disk is known to be slow.
std::optional<Finding> FindSlowDisk(const Context& context, const ObservedMember& observed);
// Whether two of the last syncs or commits were slow, even if most were fast.
bool HasFinishedSlowWrites(const ObservedMember& observed);
// Returns " (mean fsync: m1 2 ms, m2 1.2 s)", or an empty string if no disk is slow.
std::string DescribeSyncTimes(const Context& context);
void CheckDisks(const Context& context);
// load.cc: slow or failing requests, watcher and lease leaks, memory, file descriptors and clocks.
void CheckLoad(const Context& context);
// Whether proposals have failed on the member in this interval, or many requests were slow.
bool HaveClientsSuffered(const Context& context, const Interval& interval);
// storage.cc: alarms, the quota, lag and differences between the databases.
void CheckStorage(const Context& context);
// cluster.cc: the quorum, stalled writes, elections, the membership and versions.
void CountVoters(const Context& context);
void CheckCluster(const Context& context);
// impact.cc: downgrades findings during planned maintenance, and escalates long or multiple
// outages. Runs after the checks above.
void AdjustSeverities(const Context& context);

// For a member whose record has `metrics_time_out`.
inline constexpr const char* kLargeResponseAdvice =
    "its network may be saturated or losing packets, perhaps only large packets, or its CPU or "
    "disk may be too slow; check the loss and the MTU with `ping -M do -s 1472`, the link's load, "
    "the CPU with `top`, and the disk with `iostat -x 1`";

std::string FormatCount(double count);      // "41"
std::string FormatLatency(double seconds);  // "200 ms", "1.2 s"
std::string FormatSize(double bytes);       // "20 MB"

}  // namespace warden::diagnosis
