// The state that is kept between diagnoses: each member's recent metrics, the last hour of
// findings, elections and samples, and the incidents. Copyable, and not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "exporter/diagnosis/incident_log.h"
#include "exporter/diagnosis/readings.h"
#include "exporter/diagnosis/revision_gaps.h"
#include "exporter/diagnosis/verdict.h"

namespace warden::diagnosis {

inline constexpr Seconds kHistorySpan{3600};

struct Election {
  SteadyTime at{};
  WallTime time{};
  std::uint64_t loser_id = 0;  // the previous leader, which may have been re-elected
  std::string winner;

  void ListFields(RecordFields& fields);
};

// A member's metrics over 30 seconds. Unknown values are etcd::kAbsent.
struct Sample {
  WallTime time{};
  float sync_seconds = 0;  // the highest
  float lag = 0;           // the highest
  float db_bytes = 0;
  float in_use_bytes = 0;
  bool is_leader = false;

  void ListFields(RecordFields& fields);
};

// The history on the status page. Each list is ordered oldest first.
struct Timeline {
  std::deque<Event> events;
  std::deque<Election> elections;
  std::map<std::uint64_t, std::deque<Sample>> samples;  // by member ID
};

struct Trends {
  std::map<std::string, MetricsHistory> readings;       // by endpoint URL
  std::map<std::uint64_t, Validity> peer_certificates;  // by member ID
  std::map<std::string, SteadyTime> working_since;      // first of the successful reads, by URL
  std::map<std::string, SteadyTime> silent_since;       // first view without a response, by URL
  // By member ID: when its unplanned outage started, and when it was last seen in maintenance.
  std::map<std::uint64_t, WallTime> down_since;
  std::map<std::uint64_t, SteadyTime> last_maintenance;
  std::map<std::uint64_t, MemberRecord> records;  // by member ID
  RevisionGaps revision_gaps;
  Timeline timeline;
  IncidentLog incidents;
  std::optional<SteadyTime> first_observed;

  // Records the verdict in the timeline and the incident log, and drops timeline entries older than
  // an hour. Views that arrive out of order are ignored.
  void Add(const Verdict& verdict, const etcd::ClusterView& view);
  // Appends a command's own readings to those from the daemon.
  void AddReadingsOf(const Trends& other);
  // Sets Finding::since to when each finding first appeared, if that is known.
  void SetStartTimes(Findings& findings) const;
  std::optional<WallTime> FindStartTime(const Finding& finding) const;
  // The start of the member's outage, however its cause has changed since.
  std::optional<WallTime> DownSince(std::uint64_t member_id) const;

 private:
  void AddOutages(const Verdict& verdict, const etcd::ClusterView& view);
  void AddElection(const Verdict& verdict, const etcd::ClusterView& view);

  SteadyTime newest_{};
  std::optional<std::uint64_t> cluster_id_;
  std::uint64_t leader_id_ = 0;
  std::uint64_t term_ = 0;
};

}  // namespace warden::diagnosis
