// The values from a member's own /metrics endpoint that the diagnosis uses. The metric names are
// the same from etcd 3.4 to 3.7.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "exporter/base/clock.h"
#include "exporter/base/result.h"
#include "exporter/config/limits_config.h"

namespace warden::etcd {

// The value of a metric that the member does not export. Every comparison with it is false.
inline constexpr double kAbsent = std::numeric_limits<double>::quiet_NaN();

// A histogram of durations, since the start of etcd or between two readings.
struct Durations {
  double count = 0;
  double seconds = 0;
  double slow = 0;      // above the limit; interpolated within a bucket, as Prometheus does
  double sluggish = 0;  // above 64 ms, which is the bound of a bucket
  double stalls = 0;    // above 2.048 s; 0 if the histogram lacks this bucket

  double Mean() const { return count > 0 ? seconds / count : kAbsent; }
  friend Durations operator-(const Durations& now, const Durations& before) {
    return {now.count - before.count, now.seconds - before.seconds, now.slow - before.slow,
            now.sluggish - before.sluggish, now.stalls - before.stalls};
  }

  void ListFields(RecordFields& fields);
};

struct PeerMetrics {
  bool is_active = false;
  double send_failures = 0;
  double sent_bytes = 0;      // includes the heartbeats of the connections themselves
  double received_bytes = 0;  // raft messages only
  Durations round_trips;

  void ListFields(RecordFields& fields);
};

// The calls of one unary gRPC method.
struct CallMetrics {
  double all = 0;
  double failed = 0;
  Durations durations;  // only with --metrics=extensive

  void ListFields(RecordFields& fields);
};

struct MemberMetrics {
  std::uint64_t member_id = 0;
  double started = kAbsent;  // the Unix time at which the process began
  double quota_bytes = kAbsent;
  double has_leader = kAbsent;  // etcd's gauge: 1 or 0
  double leader_changes = kAbsent;
  double committed = kAbsent;
  double applied = kAbsent;
  double pending = kAbsent;
  double failed_proposals = kAbsent;
  double slow_requests = kAbsent;
  double ranges = kAbsent;
  double sent_bytes = kAbsent;
  double keys = kAbsent;
  double revision = kAbsent;
  double compact_revision = kAbsent;
  double watchers = kAbsent;
  double slow_watchers = kAbsent;  // watchers that have not caught up yet
  double watch_events = kAbsent;
  double leases_granted = kAbsent;
  double leases_revoked = kAbsent;
  double defragmenting = kAbsent;
  double receiving_snapshots = 0;
  double cpu_seconds = kAbsent;
  double resident_bytes = kAbsent;
  double heap_bytes = kAbsent;
  double heap_limit_bytes = kAbsent;  // GOMEMLIMIT, from etcd 3.6 on
  double open_files = kAbsent;
  double files_max = kAbsent;
  Durations syncs;                             // of the write-ahead log
  Durations commits;                           // of the database
  std::map<std::uint64_t, PeerMetrics> peers;  // has only the peers that were ever reached
  std::map<std::string, CallMetrics> calls;    // has only the methods that were ever called
  std::string missing;  // the name of a metric that every etcd has, but this member lacks

  PeerMetrics Peer(std::uint64_t id) const {
    return peers.contains(id) ? peers.at(id) : PeerMetrics();
  }
  double Leases() const { return leases_granted - leases_revoked; }
  // The quota in the form of MemberStatus: negative if etcd has none.
  std::optional<std::int64_t> Quota() const {
    if (!(quota_bytes < 0 || quota_bytes >= 1)) return std::nullopt;
    return static_cast<std::int64_t>(quota_bytes);
  }

  void ListFields(RecordFields& fields);
};

// Fails if the text is not etcd's metrics. Malformed lines are skipped.
Result<MemberMetrics> ParseMemberMetrics(std::string_view text,
                                         const config::LimitsConfig& limits = {});

// One attempt to scrape the member at an endpoint.
struct MetricsReading {
  SteadyTime finished{};
  WallTime time{};
  std::string url;  // the URL that was scraped
  Result<MemberMetrics> metrics = Status(Code::kUnknown, "not read");
  bool is_at_client_port = false;
  bool was_connected = false;
  bool has_handshake_failed = false;
  std::optional<Seconds> clock_offset;  // positive if the member's clock is ahead
  Nanoseconds duration{};               // etcd took the sample at some point during this time
  bool has_lookup_failed = false;

  void ListFields(RecordFields& fields);
};

}  // namespace warden::etcd
