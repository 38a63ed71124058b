// The fixed checklist that says whether a recovery would work right now, which `status`, `doctor`,
// the status page and the metrics all show. recovery_checks.h fills it in.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "exporter/base/alert_names.h"
#include "exporter/base/clock.h"
#include "exporter/base/finding.h"
#include "exporter/base/json.h"
#include "exporter/collector/problem_text.h"
#include "exporter/metrics/page.h"

namespace warden::health {

// Reports the failed checks that no more specific alert covers.
inline constexpr const char* kRecoveryAlert = alerts::kRecoveryCheckFailed;

enum class CheckId { kBackupsRunning, kData, kOffsite, kKey, kRestore, kControlPlane };
inline constexpr std::size_t kCheckCount = 6;
std::string_view CheckName(CheckId id);   // for JSON and metrics: "backups_running"
std::string_view CheckLabel(CheckId id);  // for people: "backups"

// The states are ordered from best to worst. Each assessment computes them anew.
enum class CheckState {
  kVerified,
  kNotConfigured,  // a deliberate choice, which raises no alert
  kNotChecked,     // there is no evidence either way
  kFailed,         // always raises an alert
};
std::string_view CheckStateName(CheckState state);   // "not_checked"
std::string_view CheckStateLabel(CheckState state);  // "not checked"

struct RecoveryCheck {
  CheckState state = CheckState::kNotChecked;
  std::string text = {};
  std::optional<WallTime> evidence = {};  // when the text was last seen to be true
  Remedy next_step = {};
  // The next two fields apply only to a failed check.
  std::string alert = {};
  Severity severity = Severity::kWarning;
  bool applies = true;  // false for the control plane of a plain etcd, for example
};

struct Recoverability {
  WallTime now{};
  std::array<RecoveryCheck, kCheckCount> checks = {};  // in the order of CheckId
  // The latest state that a destination can restore on its own.
  std::optional<WallTime> recovery_point = {};
  std::optional<Nanoseconds> restore_time = {};  // as measured by the last drill

  // Gives all checks the same result, for a cluster whose backups are unknown or not configured.
  static Recoverability Uniform(const RecoveryCheck& check);
  bool is_uniform() const;

  RecoveryCheck& operator[](CheckId id) { return checks.at(static_cast<std::size_t>(id)); }
  const RecoveryCheck& operator[](CheckId id) const {
    return checks.at(static_cast<std::size_t>(id));
  }
  // The worst state of the checks that apply.
  CheckState state() const;
  std::optional<Nanoseconds> rpo() const;
  // One sentence, such as "Recoverable: RPO 6 s, test restore took 1.7 s."
  std::string Headline() const;
};

inline constexpr std::array<CheckId, kCheckCount> kAllChecks = {
    CheckId::kBackupsRunning, CheckId::kData,        CheckId::kOffsite, CheckId::kKey,
    CheckId::kRestore,        CheckId::kControlPlane};

Json ToJson(const Recoverability& recovery, const CommandPrinter& printer = FormatInvocation);
// `texts` may be null.
void RenderRecoverability(metrics::Page& page, const std::string& cluster,
                          const Recoverability& recovery,
                          collector::ProblemTextCache* texts = nullptr);

}  // namespace warden::health
