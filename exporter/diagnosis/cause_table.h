// The name and the properties of each cause. A cause without a complete row does not compile. The
// rules get a copy of the alert texts through alerts/diagnosis.json.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "exporter/base/cause.h"

namespace warden::diagnosis {

inline constexpr int kUnspecificCauseCode = 1;

// How an alert reports a cause. The defaults are for causes that the alert's name already states.
struct CauseText {
  // The value of etcdwarden_problem. A label would start a new alert whenever the diagnosis becomes
  // more precise. Installed rule files know these numbers, so never change or reuse one.
  int code = kUnspecificCauseCode;
  const char* words = "";
  const char* first_step = "";  // empty if it depends on the alert
};

struct CauseEntry {
  // How it is grouped into incidents.
  enum class Role : std::uint8_t {
    kRoot,
    kSymptom,      // usually the effect of another problem, whose incident it joins
    kIndependent,  // neither causes nor follows from others, so it has its own incident
    kObserver,     // a problem of etcd-warden or its host, which says nothing about etcd
  };
  // The last two are expected of a member in maintenance.
  enum class Course : std::uint8_t {
    kLasting,
    kFollowsRestart,
    kTransient,  // ends by itself, so it does not page although the member serves no reads
  };
  // A support bundle includes the finding's text only if it has just figures and member names.
  // Other texts can quote an error, a log line or key prefixes.
  enum class Text : std::uint8_t { kFigures, kQuotes };
  // Whether `doctor` lists the finding, or reports the subject in a check of its own.
  enum class InDoctor : std::uint8_t { kListed, kOwnCheck };
  // What else can explain it: the log and settings on the member's host, or peer certificates.
  enum class FollowUp : std::uint8_t {
    kNothing,
    kHost,
    kHostAndOwnCertificate,
    kOwnCertificate,
    kAllCertificates,
  };

  constexpr CauseEntry(Cause id, std::string_view label, Role its_role, Course its_course,
                       Text its_text, InDoctor doctor, FollowUp next, CauseText alert_text = {})
      : cause(id),
        name(label),
        role(its_role),
        course(its_course),
        text(its_text),
        in_doctor(doctor),
        follow_up(next),
        alert(alert_text) {}

  bool NeedsHostEvidence() const {
    return follow_up == FollowUp::kHost || follow_up == FollowUp::kHostAndOwnCertificate;
  }
  bool SuspectsOwnCertificate() const {
    return follow_up == FollowUp::kOwnCertificate || follow_up == FollowUp::kHostAndOwnCertificate;
  }

  Cause cause;
  std::string_view name;  // the value of the label `cause`, and the stored form
  Role role;
  Course course;
  Text text;
  InDoctor in_doctor;
  FollowUp follow_up;
  CauseText alert;
};

std::span<const CauseEntry> CauseTable();
const CauseEntry& EntryOf(Cause cause);

inline std::string_view CauseName(Cause cause) {
  return EntryOf(cause).name;
}
inline const char* FirstStepFor(Cause cause) {
  return EntryOf(cause).alert.first_step;
}
inline bool IsObserverCause(Cause cause) {
  return EntryOf(cause).role == CauseEntry::Role::kObserver;
}

}  // namespace warden::diagnosis
