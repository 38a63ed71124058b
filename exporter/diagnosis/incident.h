// An incident is a group of findings that probably share a cause, together with the alerts that
// report it. incident_log.h builds incidents, and health/incident_store.h stores them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/finding.h"
#include "exporter/base/record.h"

namespace warden::diagnosis {

// One uninterrupted span of a finding, with its worst severity.
struct Event {
  Finding finding;
  WallTime began{};
  std::optional<WallTime> ended = {};  // nullopt while the finding persists

  void ListFields(RecordFields& fields);
};

// The text of a notification.
struct AlertMessage {
  std::string summary;   // the cause with its evidence
  std::string evidence;  // the other findings of the incident
  std::string effect;
  std::string first_step;
  std::vector<std::string> unusual = {};  // see Verdict::ListMostUnusual()

  void ListFields(RecordFields& fields);
};

// An alert that could report the incident. It goes through these states:
//
//   due        it describes the incident's top finding, and may be reported (`is_due`)
//   reported   no other alert covers it, so it is exported (`reported_since`)
//   confirmed  it has been reported for its rule's `for`, so it is assumed to fire
//   cleared    its symptom is gone; it is removed unless that returns within the hold time
//
// An unconfirmed alert is no longer reported once it stops being due. announce.cc decides when an
// alert is due or cleared, and reporting.h when it is reported and confirmed.
struct AlertCandidate {
  // These fields become labels of the alert, so they never change.
  std::string alert;
  bool is_critical = false;
  std::uint64_t member_id = 0;
  std::string member = {};
  std::string address = {};
  std::string cause = {};
  std::string peer = {};
  std::string suspect = {};  // the member that an alert about the whole cluster points to

  bool is_due = false;  // if false, the alert may keep firing but must not start
  WallTime held{};      // when a finding last supported the alert
  AlertMessage message = {};
  Cause subject = Cause::kNone;  // the cause that `message` describes
  WallTime message_updated{};
  bool is_flapping = false;
  bool has_cleared = false;           // the symptom is gone, but the alert still fires
  Cause likely_cause = Cause::kNone;  // exported as the value, so unlike `cause` it can change
  std::optional<WallTime> reported_since = {};  // set while it is exported as a problem
  bool is_confirmed = false;  // reported for long enough that it is assumed to be firing

  MemberKey key() const { return {member_id, member}; }
  // From 1 to 6. Every critical alert outranks every warning.
  int Rank() const;
  void ListFields(RecordFields& fields);
};

// When a confirmed alert was last reported.
struct LastReport {
  int rank = 0;
  WallTime time{};
};

struct Incident {
  std::string id;
  WallTime began{};
  WallTime seen{};                     // the last time with a finding
  std::optional<WallTime> ended = {};  // nullopt while it is ongoing
  bool has_returned = false;           // it ended and was reopened
  Finding worst = {};                  // the finding behind the highest-ranking alert
  int rank = 0;                        // that alert's Rank()
  std::vector<Event> events = {};      // the oldest first
  std::vector<AlertCandidate> alerts = {};
  std::map<std::string_view, LastReport> last_reports = {};  // by AlertDefinition::name; not stored

  void ListFields(RecordFields& fields);
};

}  // namespace warden::diagnosis
