// How one cluster and its backups are: what the status page shows and `doctor` reports. Plain
// values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/archive/activity.h"
#include "exporter/archive/standing.h"
#include "exporter/backup/jobs.h"
#include "exporter/base/clock.h"
#include "exporter/base/finding.h"
#include "exporter/diagnosis/trends.h"
#include "exporter/drill/receipt.h"
#include "exporter/drill/render.h"
#include "exporter/etcd/quota.h"
#include "exporter/etcd/view.h"
#include "exporter/health/recoverability.h"
#include "exporter/offsite/render.h"

namespace warden::health {

// How a cluster of etcd is, the worst first.
enum class State {
  kDown,      // nobody answers, or there is no quorum as seen from here
  kDegraded,  // it works, and something is wrong with it
  kUnknown,   // a member could not be checked, and nothing else is wrong
  kOk,
};
std::string_view StateName(State state);  // "down", "degraded", "unknown", "ok"

// What a finding here is about.
inline constexpr std::string_view kEtcd = "etcd";
inline constexpr std::string_view kBackups = "backups";

// An entry of the roster, with what only the page and `doctor` show.
struct Member : diagnosis::MemberVerdict {
  std::string name;                           // empty: unknown, or never started
  std::string role;                           // "leader", "follower", "learner"; empty: unknown
  std::optional<WallTime> certificate_until;  // the earliest of its chain
  std::deque<diagnosis::Sample> samples;      // of the last hour; only a daemon has them
};

// The last comparison of the members' data.
struct Consistency {
  Seconds interval{0};
  std::optional<WallTime> finished;  // nullopt: none yet
  int compared = 0;
  int mismatched = 0;
};

struct Backups {
  std::string unreadable;  // why the catalogue cannot be read; empty: it was
  backup::SummaryPtr stored = backup::Summarize({});
  WallTime at{};  // of these facts; it decides which holds are in force
  std::size_t damaged = 0;
  // By the newest good backup, or by a run that found nothing changed since.
  std::optional<WallTime> saved;
  std::optional<WallTime> saved_elsewhere;  // a newer one, as another warden's record in etcd says
  std::optional<Seconds> objective;
  std::optional<WallTime> next_run;  // nullopt: there is no schedule
  std::uint64_t stored_bytes = 0;
  std::optional<std::uint64_t> free_bytes;
  std::vector<offsite::DestinationSubject> destinations;
  std::optional<archive::Standing> archive;  // nullopt: there is no continuous archive
  // By the destination: the newest time that can be restored from there alone.
  std::map<std::string, std::optional<WallTime>> archive_copied;
  std::vector<backup::Job> jobs;  // newest first: those that wait or run, and the last that ended
  std::string drills_unreadable;
  std::vector<drill::DrillReceipt> drills;  // newest first
  std::optional<drill::DrillPlan> drill_plan;

  const std::vector<backup::Brief>& backups() const { return stored->backups; }  // newest first
  std::size_t CountQuarantined() const;
  // The names of the destinations that have the backup.
  std::vector<std::string> CopiesOf(const std::string& id) const;
  const drill::DrillReceipt* LastDrill() const;  // nullptr: there was none
};

struct Cluster {
  std::string name;  // as configured
  State state = State::kUnknown;
  Findings findings;  // the worst first
  std::optional<std::uint64_t> id;
  std::vector<Member> members;
  std::optional<WallTime> listed;  // when the member list was fetched; nullopt: none is known
  int voters = 0;
  int voters_reachable = 0;
  int voters_working = 0;
  std::optional<bool> quorum_read;
  bool is_kine = false;
  std::vector<std::string> alarms;
  std::optional<WallTime> client_certificate_until;
  std::optional<WallTime> ca_until;
  std::optional<Consistency> consistency;  // nullopt: it is not configured
  std::deque<diagnosis::Event> events;     // of the last hour; only a daemon has them
  std::deque<diagnosis::Election> elections;
  std::vector<diagnosis::Incident> incidents = {};     // the oldest first; only a daemon has them
  std::optional<Backups> backups;                      // nullopt: no section `backup`
  std::optional<archive::RecentChanges> changes = {};  // only a daemon with an archive has them
  std::optional<etcd::MaintenanceWindow> maintenance = {};
  std::optional<Recoverability> recovery = {};
  std::vector<std::string> unusual = {};  // the most unusual facts about the members
  bool is_latency_judged = true;

  // Whether something is wrong with it that belongs to the subject.
  bool NeedsAttention(std::string_view subject) const;
  // Whether it has a note that an alert reports if it lasts.
  bool HasNotes() const;
  const Member* Leader() const;
};

// The backups that alerts have asked for during the incident, the newest first.
std::vector<const backup::Brief*> ListBackupsFor(const Cluster& cluster,
                                                 const diagnosis::Incident& incident);

}  // namespace warden::health
