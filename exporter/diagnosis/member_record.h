// One short record per member of what is unusual about it. It is carried from one diagnosis to the
// next, so it outlasts the member's outages and restarts. Checks read their evidence from it, and
// notifications quote it whether or not a check has named a cause.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/diagnosis/readings.h"

namespace warden::diagnosis {

// The latest value of one quantity, and its usual level. Unknown values are etcd::kAbsent.
struct Measure {
  double value = etcd::kAbsent;
  double usual = etcd::kAbsent;
  SteadyTime measured{};
  SteadyTime was_usual{};  // when the value was last near its usual level

  // Values below `floor` are never unusual.
  void Add(double latest, double floor, SteadyTime now);
  void ListFields(RecordFields& fields);
};

struct MemberRecord {
  // When each unplanned outage or restart within kElectionWindow was noticed, oldest first. An
  // outage counts only if the other members had quorum, so that it is this member's own.
  std::vector<SteadyTime> outages;
  std::vector<SteadyTime> restarts;
  bool is_in_outage = false;
  // Steep growth that ended with an exit. It is kept for as long as the restarts continue.
  std::optional<MemoryGrowth> growth_before_exit;
  // The last read through the member that took longer than limits.slow_round_trip, or failed.
  std::optional<SteadyTime> slow_read;
  std::optional<WallTime> expensive_reads;  // when the check last found them
  // The member responds to requests, but its metrics, which were readable before, time out.
  bool metrics_time_out = false;
  std::string busiest_method;

  Measure lag;
  Measure read_seconds;
  Measure round_trip_seconds;  // of its fastest peer link, so that one slow peer does not count
  Measure sync_seconds;
  Measure commit_seconds;
  Measure cpu_cores;
  Measure resident_bytes;
  Measure watchers;
  Measure events_per_second;
  Measure calls_per_second;  // of `busiest_method`
  Measure logins_per_second;
  Measure sent_bytes_per_second;

  void ListFields(RecordFields& fields);
};

struct UnusualFact {
  std::uint64_t member_id = 0;
  std::string text;        // starts with the member's name
  bool is_shared = false;  // the peers are affected too, so it does not point to this member
  double weight = 0;       // for a measure, the multiple of its floor
};

}  // namespace warden::diagnosis
