// What was found about one thing, for people. The diagnosis, the status page, `doctor`, the checks
// before and after a restore, and drills all report findings.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/cause.h"
#include "exporter/base/clock.h"
#include "exporter/base/remedy.h"

namespace warden {

enum class Severity {  // the worst last
  kOk,
  kNote,        // is as it may be, and worth knowing
  kNotChecked,  // cannot be told
  kWarning,     // works today
  kUnknown,     // should have been told, and was not
  kError,       // does not work
};
std::string_view SeverityName(Severity severity);  // "ok", "note", "not checked", ...

// Identifies a member by its id. Only an endpoint that no member is known for is identified by its
// label, which is then its URL.
class MemberKey {
 public:
  MemberKey(std::uint64_t id, std::string_view label) : id_(id), url_(id == 0 ? label : "") {}
  friend bool operator==(const MemberKey&, const MemberKey&) = default;

 private:
  std::uint64_t id_;
  std::string url_;
};

struct Finding {
  Cause cause = Cause::kNone;
  Severity severity = Severity::kOk;
  std::string subject = {};                // "endpoint https://10.0.0.11:2379", "space", "leader"
  std::string found = {};                  // in one line
  Remedy advice = {};                      // what to do about it, in one line
  std::string alert = {};                  // of alerts/, whose runbook tells what to do
  std::string cluster = {};                // as configured
  std::vector<std::string> problems = {};  // one by one, where there can be several
  Nanoseconds took{};                      // how long it took to find out
  bool may_pass_later = false;             // by itself, as when a member starts
  // The member that the diagnosis names; 0 and empty if it names none.
  std::uint64_t member_id = 0;
  std::string member = {};
  std::string peer = {};               // the other end of a link
  bool is_of_member = false;           // false: it is about the cluster, even if it names a member
  std::optional<WallTime> since = {};  // only a daemon knows when a finding began
  bool blocks_installation = false;    // an error here stops `init`
  std::string destination = {};        // of a finding about copies

  MemberKey key() const { return {member_id, member}; }
  bool ok() const { return severity < Severity::kUnknown; }
  friend bool operator==(const Finding&, const Finding&) = default;
};
using Findings = std::vector<Finding>;
Severity WorstOf(const Findings& findings);  // kOk of none
bool AllOk(const Findings& findings);
// "alarms: 1 is left", of the first that is not ok; empty: all are.
std::string FirstProblem(const Findings& findings);

}  // namespace warden
