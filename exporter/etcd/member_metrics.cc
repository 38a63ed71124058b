#include "exporter/etcd/member_metrics.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "exporter/base/number.h"
#include "exporter/base/record_adapters.h"
#include "exporter/base/text.h"

namespace warden::etcd {
namespace {

struct Scalar {
  std::string_view name;
  double MemberMetrics::*field;
  bool is_in_every_version = true;
};

constexpr auto kScalars = std::to_array<Scalar>({
    {"process_start_time_seconds", &MemberMetrics::started},
    {"etcd_server_quota_backend_bytes", &MemberMetrics::quota_bytes},
    {"etcd_server_has_leader", &MemberMetrics::has_leader},
    {"etcd_server_leader_changes_seen_total", &MemberMetrics::leader_changes},
    {"etcd_server_proposals_committed_total", &MemberMetrics::committed},
    {"etcd_server_proposals_applied_total", &MemberMetrics::applied},
    {"etcd_server_proposals_pending", &MemberMetrics::pending},
    {"etcd_server_proposals_failed_total", &MemberMetrics::failed_proposals},
    {"etcd_server_slow_apply_total", &MemberMetrics::slow_requests},
    {"etcd_mvcc_range_total", &MemberMetrics::ranges},
    {"etcd_network_client_grpc_sent_bytes_total", &MemberMetrics::sent_bytes},
    {"etcd_debugging_mvcc_keys_total", &MemberMetrics::keys},
    {"etcd_debugging_mvcc_current_revision", &MemberMetrics::revision},
    {"etcd_debugging_mvcc_compact_revision", &MemberMetrics::compact_revision},
    {"etcd_debugging_mvcc_watcher_total", &MemberMetrics::watchers},
    {"etcd_debugging_mvcc_slow_watcher_total", &MemberMetrics::slow_watchers, false},
    {"etcd_debugging_mvcc_events_total", &MemberMetrics::watch_events, false},
    {"etcd_debugging_lease_granted_total", &MemberMetrics::leases_granted},
    {"etcd_debugging_lease_revoked_total", &MemberMetrics::leases_revoked},
    {"etcd_disk_defrag_inflight", &MemberMetrics::defragmenting, false},
    {"process_cpu_seconds_total", &MemberMetrics::cpu_seconds, false},
    {"process_resident_memory_bytes", &MemberMetrics::resident_bytes},
    {"go_memstats_heap_inuse_bytes", &MemberMetrics::heap_bytes},
    {"go_gc_gomemlimit_bytes", &MemberMetrics::heap_limit_bytes, false},
    {"process_open_fds", &MemberMetrics::open_files},
    {"process_max_fds", &MemberMetrics::files_max},
});

// The same codes as in the alert EtcdGrpcErrors.
constexpr auto kFailureCodes =
    std::to_array<std::string_view>({"Unknown", "FailedPrecondition", "ResourceExhausted",
                                     "Internal", "Unavailable", "DataLoss", "DeadlineExceeded"});

// Limits the peers and methods, so that a response cannot exhaust memory.
constexpr std::size_t kEntriesMax = 100;

// One line of the exposition format. etcd writes no timestamps, and no quotes within the labels
// used here.
struct Sample {
  std::string_view name;
  std::string_view labels;
  double value = 0;

  std::string_view Label(std::string_view key) const {
    for (std::string_view label : Split(labels, ',')) {
      if (!label.starts_with(key) || !label.substr(key.size()).starts_with("=\"")) continue;
      label.remove_prefix(key.size() + 2);
      return label.substr(0, label.find('"'));
    }
    return {};
  }
};

std::optional<Sample> ParseSample(std::string_view line) {
  const std::size_t blank = line.rfind(' ');
  if (line.starts_with('#') || blank == std::string_view::npos) return std::nullopt;
  const std::optional<double> value = ParseNumber<double>(Trim(line.substr(blank + 1)));
  // Larger values do not fit into the integers that they become.
  if (!value || std::abs(*value) > 9e18) return std::nullopt;
  const std::size_t brace = std::min(line.find('{'), blank);
  return Sample{.name = line.substr(0, brace),
                .labels = brace < blank ? line.substr(brace + 1, blank - brace - 1) : "",
                .value = *value};
}

class MemberMetricsParser {
 public:
  explicit MemberMetricsParser(const config::LimitsConfig& limits) : limits_(limits) {}

  void Add(const Sample& sample) {
    const std::string_view name = sample.name;
    if (name.starts_with("grpc_server_handl")) return AddCall(sample);
    if (name.starts_with("etcd_disk_wal_fsync_duration_seconds")) {
      return AddDuration(sample, ToSeconds(limits_.slow_sync), metrics_.syncs);
    }
    if (name.starts_with("etcd_disk_backend_commit_duration_seconds")) {
      return AddDuration(sample, ToSeconds(limits_.slow_commit), metrics_.commits);
    }
    if (name == "etcd_server_id") {
      metrics_.member_id = ParseNumber<std::uint64_t>(sample.Label("server_id"), 16).value_or(0);
    } else if (name == "etcd_network_active_peers") {
      Peer(sample.Label("Remote")).is_active = sample.value > 0;
    } else if (name == "etcd_network_peer_sent_failures_total") {
      Peer(sample.Label("To")).send_failures = sample.value;
    } else if (name == "etcd_network_snapshot_receive_inflights_total") {
      metrics_.receiving_snapshots += sample.value;
    } else if (name == "etcd_network_peer_sent_bytes_total") {
      Peer(sample.Label("To")).sent_bytes = sample.value;
    } else if (name == "etcd_network_peer_received_bytes_total") {
      Peer(sample.Label("From")).received_bytes = sample.value;
    } else if (name.starts_with("etcd_network_peer_round_trip_time_seconds")) {
      AddDuration(sample, ToSeconds(limits_.slow_round_trip), Peer(sample.Label("To")).round_trips);
    } else if (const auto* found = std::ranges::find(kScalars, name, &Scalar::name);
               found != kScalars.end()) {
      metrics_.*found->field = sample.value;
    }
  }

  Result<MemberMetrics> Finish() && {
    if (metrics_.member_id == 0) {
      return Status(Code::kNotFound, "the response has no etcd_server_id metric");
    }
    for (const Scalar& scalar : kScalars) {
      const bool is_missing = scalar.is_in_every_version && std::isnan(metrics_.*scalar.field);
      if (is_missing) metrics_.missing = scalar.name;
    }
    return std::move(metrics_);
  }

 private:
  // Keeps peer 0, under which etcd counts the stream heartbeats that it receives from all peers.
  PeerMetrics& Peer(std::string_view hex) {
    const std::optional<std::uint64_t> id = ParseNumber<std::uint64_t>(hex, 16);
    if (!id) return ignored_peer_;
    const bool fits = metrics_.peers.size() < kEntriesMax || metrics_.peers.contains(*id);
    return fits ? metrics_.peers[*id] : ignored_peer_;
  }

  // The buckets of a histogram come in ascending order, and its count comes last.
  void AddDuration(const Sample& sample, double limit, Durations& durations) {
    if (sample.name.ends_with("_sum")) durations.seconds = sample.value;
    if (sample.name.ends_with("_count")) {
      durations.count = sample.value;
      durations.slow = sample.value - fast_;
      durations.sluggish = sample.value - not_sluggish_;
      durations.stalls = sample.value - unstalled_.value_or(sample.value);
      bound_ = fast_ = not_sluggish_ = 0;
      unstalled_.reset();
    }
    if (sample.Label("le") == "2.048") unstalled_ = sample.value;
    if (!sample.name.ends_with("_bucket") || bound_ >= limit) return;
    const std::optional<double> bound = ParseNumber<double>(sample.Label("le"));
    if (!bound || *bound <= bound_) return;
    fast_ += (sample.value - fast_) * std::min(1.0, (limit - bound_) / (*bound - bound_));
    bound_ = *bound;
    if (bound_ < 0.1) not_sluggish_ = sample.value;
  }

  void AddCall(const Sample& sample) {
    const bool is_total = sample.name == "grpc_server_handled_total";
    if ((is_total && sample.value == 0) || sample.Label("grpc_type") != "unary") return;
    const std::string method = ToSingleLine(sample.Label("grpc_method"), 64);
    if (!is_total) {
      Durations unused;
      const auto called = metrics_.calls.find(method);
      return AddDuration(sample, ToSeconds(limits_.slow_call),
                         called == metrics_.calls.end() ? unused : called->second.durations);
    }
    if (metrics_.calls.size() >= kEntriesMax) return;
    CallMetrics& calls = metrics_.calls[method];
    calls.all += sample.value;
    if (std::ranges::count(kFailureCodes, sample.Label("grpc_code")) > 0) {
      calls.failed += sample.value;
    }
  }

  const config::LimitsConfig& limits_;
  MemberMetrics metrics_;
  PeerMetrics ignored_peer_;
  // While a histogram is parsed: the last bucket bound, and the number of observations up to that
  // bound or the limit, whichever is lower.
  double bound_ = 0;
  double fast_ = 0;
  double not_sluggish_ = 0;  // the observations that took at most 64 ms
  std::optional<double> unstalled_;
};

}  // namespace

Result<MemberMetrics> ParseMemberMetrics(std::string_view text,
                                         const config::LimitsConfig& limits) {
  MemberMetricsParser parser(limits);
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    if (const std::optional<Sample> sample = ParseSample(line)) parser.Add(*sample);
  }
  return std::move(parser).Finish();
}

void Durations::ListFields(RecordFields& fields) {
  fields("count", count);
  fields("seconds", seconds);
  fields("slow", slow);
  fields("sluggish", sluggish);
  fields("stalls", stalls);
}

void PeerMetrics::ListFields(RecordFields& fields) {
  fields("is_active", is_active);
  fields("send_failures", send_failures);
  fields("sent_bytes", sent_bytes);
  fields("received_bytes", received_bytes);
  fields("round_trips", round_trips);
}

void CallMetrics::ListFields(RecordFields& fields) {
  fields("all", all);
  fields("failed", failed);
  fields("durations", durations);
}

void MemberMetrics::ListFields(RecordFields& fields) {
  for (const Scalar& scalar : kScalars) fields(scalar.name, this->*scalar.field, Presence::kAdded);
  fields("member_id", member_id);
  fields("receiving_snapshots", receiving_snapshots);
  fields("syncs", syncs);
  fields("commits", commits);
  fields("peers", ById(peers));
  fields("calls", calls);
  fields("missing", missing);
}

void MetricsReading::ListFields(RecordFields& fields) {
  fields("finished", finished);
  fields("time", time);
  fields("url", url);
  fields("metrics", ValueOrError(metrics));
  fields("is_at_client_port", is_at_client_port);
  fields("was_connected", was_connected);
  fields("has_handshake_failed", has_handshake_failed);
  fields("clock_offset", clock_offset);
  fields("duration", duration, Presence::kAdded);
  fields("has_lookup_failed", has_lookup_failed, Presence::kAdded);
}

}  // namespace warden::etcd
