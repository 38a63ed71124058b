// The result of Diagnose(): the state of each member and of the cluster, with causes. Commands,
// metrics and the status page all take health from this verdict, so that they agree.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "exporter/base/finding.h"
#include "exporter/base/validity.h"
#include "exporter/diagnosis/cause_table.h"
#include "exporter/diagnosis/member_record.h"
#include "exporter/etcd/member_metrics.h"
#include "exporter/etcd/quota.h"
#include "exporter/etcd/view.h"

namespace warden::diagnosis {

enum class MemberState {
  kWorks,        // a read through the member succeeded
  kFails,        // the member responds, but cannot serve reads
  kUnreachable,  // the member does not respond
  kUnknown,      // the check could not be made
};
std::string_view StateName(MemberState state);  // "works", "fails", "unreachable", "unknown"

std::string_view LevelName(Severity severity);  // "critical", "warning", "note", "unknown"

// Key values from a member's latest metrics. Unknown values are etcd::kAbsent.
struct MetricsSummary {
  std::optional<WallTime> read;           // the time of the last reading that succeeded
  bool is_current = false;                // the last attempt succeeded, and is not too old
  double sync_seconds = etcd::kAbsent;    // mean of the latest WAL fsyncs
  double commit_seconds = etcd::kAbsent;  // mean of the latest backend commits
  double started = etcd::kAbsent;         // process start, in Unix time
  double watchers = etcd::kAbsent;
  double leases = etcd::kAbsent;
  double compact_revision = etcd::kAbsent;
  std::optional<Seconds> clock_offset;
};

struct MemberVerdict {
  std::uint64_t id = 0;                      // 0: unknown
  std::string endpoint;                      // the queried URL, or else the client URLs
  std::optional<etcd::Member> listed;        // nullopt: an endpoint that is in no member list
  std::optional<etcd::MemberStatus> status;  // nullopt: it was not received
  std::optional<etcd::ServerCertificate> certificate;
  MemberState state = MemberState::kUnknown;
  bool answers = false;      // it responded, even if with an error
  bool is_hidden = false;    // it listens only on loopback, so its state is inferred from peers
  bool is_obsolete = false;  // a dead endpoint that no member needs
  bool is_leader = false;    // in the newest term
  std::optional<std::uint64_t> lag;  // committed raft entries that the member has not applied
  etcd::Quota quota;
  MetricsSummary figures;
  // `faults` make the member unhealthy, and `warnings` do not. Each text is meant to follow the
  // member's name, such as "has no leader".
  std::vector<std::string> faults;
  std::vector<std::string> warnings;
  std::vector<Remedy> remedies;
  std::optional<Validity> peer_certificate = {};
  // The observer's own problem with this member, or kNone. The state is then kUnknown, or kWorks
  // while an existing connection lasts.
  Cause blind_spot = Cause::kNone;
  bool is_seen_running = false;  // despite the blind spot, such as by a peer
  MemberRecord record = {};

  // A member can work without being healthy: under a NOSPACE alarm, it serves reads but no writes.
  bool works() const { return state == MemberState::kWorks; }
  bool is_down() const { return !works() && state != MemberState::kUnknown; }
  bool is_healthy() const { return works() && faults.empty(); }
  bool is_voter() const { return listed && !listed->is_learner; }
  std::string Host() const;  // the host in its peer URL; empty if unknown
  MemberKey key() const { return {id, endpoint}; }
  std::string Label() const;  // for display only: the name, or else the endpoint or the ID
};

inline constexpr const char* kLatencyNotJudged =
    "latency has not been judged yet, because the daemon needs four minutes of samples";

struct Verdict {
  std::optional<std::uint64_t> cluster_id;
  bool is_kine = false;
  // The members in member list order, followed by endpoints that match no member.
  std::vector<MemberVerdict> members;
  std::uint64_t leader_id = 0;  // the leader reported for the newest term; 0 if none
  std::uint64_t term = 0;       // of this leader
  int voters = 0;               // 0: the member list is unknown
  int voters_answering = 0;
  int voters_working = 0;
  // True if a read through any voting member succeeded, false if all such reads failed, and nullopt
  // if none was conclusive.
  std::optional<bool> has_quorum;
  // Pairs of working members, by ID, that are partitioned from each other.
  std::vector<std::pair<std::uint64_t, std::uint64_t>> partitioned_pairs;
  Findings findings;            // the worst first
  Findings unchecked;           // the sources of evidence that a command could not use
  bool needs_readings = false;  // reading the metrics again could confirm a suspected problem
  std::vector<UnusualFact> unusual = {};  // the most unusual first
  // False while there are too few samples to find slow links, slow requests and occasional stalls.
  bool is_latency_judged = true;

  // The texts of up to three unusual facts, starting with those about the given member.
  std::vector<std::string> ListMostUnusual(std::uint64_t member_id = 0) const;

  // How many more voting members can fail without losing quorum; negative if too few are working.
  // Partitions count: three working members tolerate one failure, but none if m1 cannot reach m2,
  // because both then depend on m3.
  int FailureTolerance() const;
  // False if a voting member listens only on loopback, and its peers do not reveal its state.
  bool IsToleranceKnown() const;
  // nullptr if the cluster has no such member.
  const MemberVerdict* Find(std::uint64_t member_id) const;
  bool Works(std::uint64_t member_id) const;
  bool Has(Cause cause) const;
  // Whether all members are healthy, and data loss is neither found nor unknown.
  bool IsHealthy() const;
};

}  // namespace warden::diagnosis
